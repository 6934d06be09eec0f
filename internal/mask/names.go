package mask

import (
	"path"
	"slices"
	"strings"
)

// oneOf returns the set of words in a text.
func oneOf(text string) map[string]bool {
	words := map[string]bool{}
	for w := range strings.FieldsSeq(text) {
		words[w] = true
	}
	return words
}

var (
	// Words that suggest a secret as the last word of a name, "dbPassword", "CLIENT_SECRET", "access-token", or
	// anywhere in the name of an environment variable.
	secretWords = oneOf("password passwords passwd passphrase passcode pass pwd secret token credential credentials creds authorization psk restuserkey " +
		"pw bindpw rootpw authtok masterauth mnemonic passwort kennwort senha passe wachtwoord parola")
	// keyWords are words before "key" that suggest a secret: "apiKey". Other keys (of a map, a label, a topology, a
	// table) are names.
	keyWords = oneOf("api access private secret encryption encrypt decryption signing sign auth master shared account storage license licence certificate ssh tls ssl rsa aes hmac jwt session cookie " +
		"admin root app application service security deploy webhook client server host unseal preshared integration secretaccess")
	// secretSecrets are words before "secret" that suggest a secret value: "clientSecret". Others are names of Secrets:
	// "tlsSecret", "existingSecret".
	secretSecrets = oneOf("client app application cookie jwt shared webhook api consumer session hmac oauth oidc signing master access encryption token hash rpc cluster key super my the user admin " +
		"db database account bot id saml hook")
	// secretPairs are pairs of last words that suggest a secret, such as in unseal_keys_b64 and keys_base64.
	// capitalPairs only do so in environment variables: NEO4J_AUTH.
	secretPairs  = oneOf("pass-phrase pass-word pass-code basic-auth erlang-cookie etcdctl-user snmp-community trap-community keys-b keys-hex keys-base")
	capitalPairs = oneOf("rediscli-auth redis-auth j-auth secret-id")
	// passWords end like a password but are not. Others are: storepass, sshpass, requirepass.
	passWords = oneOf("pass compass encompass bypass surpass trespass overpass underpass multipass subpass")
	// versions are last words that distinguish several versions of a secret: passwordOld.
	versions = oneOf("old new current previous backup prod production staging dev value plain admin primary secondary txt")
	// plainKeys are words before KEY that do not suggest a secret in environment variables. Every other key there does:
	// API_KEY, but also STRIPE_KEY.
	plainKeys = oneOf("public pub partition sort primary foreign cache label topology config object row group registry watch")
	// aboutSecrets are last words of names that describe a secret but are not the secret itself: PASSWORD_FILE,
	// tokenTTL.
	aboutSecrets = oneOf("file files path dir directory name names namespace ref refs ttl type types length len size min max count limit url uri endpoint endpoints host port expiration expiry expires " +
		"seconds timeout duration interval age period issuer audience audiences enabled disabled required enable disable allowed format policy algorithm alg provider hash prefix suffix header mount " +
		"volume version rotation reset source store backend mode class review reviews manager operator controller cleaner")
	// plainNames are complete names, in lower case and without separators, that look like secrets but are not: fields
	// in the API of Kubernetes and of popular custom resources.
	plainNames = oneOf("nextpagetoken pagetoken continuetoken initialclustertoken etcdinitialclustertoken oldpwd")
)

// joined are endings of compound words: clientsecret, dbpwd. For some of them, only certain first words count.
var joined = []struct {
	end string
	of  map[string]bool
}{{"secret", secretSecrets}, {"key", keyWords}, {"token", nil}, {"pwd", nil}, {"credentials", nil}, {"creds", nil}, {"pw", oneOf("admin root db user")}}

// SecretName reports whether the name of a field, variable, flag or parameter suggests that its value is secret:
//
//   - its last word is password, passwd, passphrase, pass, pwd, token, credentials or similar;
//   - its last word is secret, either alone or after a word that shows that it is not the name of a Secret (client, cookie, webhook and so on);
//   - its last word is key, and the word before it shows that the key gives access (api, access, private, secret, encryption, signing and so on);
//   - it is in capitals, like an environment variable, and any of its words is one of the above, unless the last word only describes the
//     secret (_FILE, _NAME, _TTL); or its last word is KEY, and the word before it is not PUBLIC, PARTITION or similar.
func SecretName(name string) bool {
	if len(name) < 3 || len(name) > maxName {
		return false
	}
	var room [8]string
	words := wordsOf(name, room[:0])
	if len(words) == 0 {
		return false
	}
	for len(words) > 1 && versions[words[len(words)-1]] {
		words = words[:len(words)-1]
	}
	n := len(words)
	last, before, pair := words[n-1], "", ""
	for _, j := range joined {
		if of, ok := strings.CutSuffix(last, j.end); ok && of != "" && (j.of == nil || j.of[of]) {
			words = append(words[:n-1], of, j.end)
			last, n = j.end, n+1
		}
	}
	if n > 1 {
		before = words[n-2]
		pair = before + "-" + last
	}
	capitals := !strings.ContainsAny(name, lower)
	switch {
	case last == "pass" && n == 1 && name != "pass": // of a test, or a way in the mountains
		return false
	case strings.HasSuffix(last, "password"), strings.HasSuffix(last, "passwd"), strings.HasSuffix(last, "passphrase"), strings.HasSuffix(last, "pass") && !passWords[last]: // PGPASSWORD
		return true
	case name == "COOKIE", name == "SALT", secretPairs[pair], capitals && capitalPairs[pair]:
		return true
	case capitals && n > 1 && (last == "pat" || last == "salt" || last == "cookie" && before != "use"): // a personal access token; AUTH_SALT of WordPress
		return true
	case n > 2 && last == "base" && before == "key" && words[n-3] == "secret": // of Rails
		return true
	case last == "key" && n > 1 && capitals:
		return !plainKeys[before]
	case last == "key", last == "keys" && n > 1 && capitals:
		return keyWords[before]
	case last == "secret" && n > 1 && !capitals:
		return secretSecrets[before]
	case secretWords[last]:
		return !plainNames[strings.Join(words, "")]
	case last == "data" && n > 2 && before == "key": // client-key-data
		return keyWords[words[n-3]]
	case !capitals || n == 1 || aboutSecrets[last]:
		return false
	}
	return slices.ContainsFunc(words, func(w string) bool { return secretWords[w] })
}

// SecretKey reports whether the name of an etcd key suggests that its value is secret. It examines the last segment,
// "/config/db/password", and all before it, "/app/tokens/live/stripe", unless the last one shows that the value only
// describes the secret, "/app/password/length".
func SecretKey(key string) bool {
	key = strings.Trim(key, "/")
	parents := key[:strings.LastIndexByte(key, '/')+1]
	name := key[len(parents):]

	if SecretName(name) {
		return true
	}
	if _, last := lastWords(name); aboutSecrets[last] {
		return false
	}

	for parent := range strings.SplitSeq(parents, "/") {
		if SecretName(parent) || holdsSecrets(parent) {
			return true
		}
	}
	return false
}

// SecretAt reports whether the whole value of a key is secret because of the key's name. An address is not, unless the
// last segment of the key says so.
func SecretAt(key string, value []byte) bool {
	if !SecretKey(key) {
		return false
	}
	if len(value) > maxName {
		return true
	}

	name := path.Base(key)
	namesSecret := SecretName(name) || holdsSecrets(name)
	isAddress := !namesSecret && onlyAddresses(key, string(value))

	return !isAddress && !plainValue(string(value))
}

// secretVariable is like SecretName for the variables of containers, where KEY and PASS alone also suggest a secret.
func secretVariable(name string) bool { return SecretName(name) || name == "KEY" || name == "PASS" }

// secretPath reports whether a patch (RFC 6902) sets a secret at this path: "/data/password", or anything in the
// stringData of a Secret.
func secretPath(path string) bool {
	return strings.HasPrefix(path, "/stringData") || path != "" && path[0] == '/' && SecretName(path[strings.LastIndexByte(path, '/')+1:])
}

// maxName is the maximum length of the names that are examined, in bytes.
const maxName = 100

// wordsOf splits a name at capitals and at everything that is not a letter: "DB_PASSWORD2" and "dbPassword" both give
// db and password.
func wordsOf(name string, out []string) []string {
	lower := strings.ToLower(name)
	if len(lower) != len(name) {
		return out
	}
	for i := 0; i < len(name); {
		from := i
		if i = inCapitals.after(name, i, len(name)); i-from > 1 && i < len(name) && inSmall[name[i]] {
			i-- // the last of several capitals begins the next word: clientAPIKey
		} else {
			i = inSmall.after(name, i, len(name))
		}
		if i > from {
			out = append(out, lower[from:i])
		} else {
			i++
		}
	}
	return out
}

// lastWords returns the last two words of a name, or empty strings.
func lastWords(name string) (before, last string) {
	var room [8]string
	for _, w := range wordsOf(name, room[:0]) {
		before, last = last, w
	}
	return before, last
}

// holdsSecrets reports whether a list or map with this name contains secrets, whatever the names inside are: passwords,
// apiKeys, credentials, secret.
func holdsSecrets(name string) bool {
	if len(name) < 5 || len(name) > maxName || strings.IndexByte("sStT", name[len(name)-1]) < 0 {
		return false
	}
	switch before, last := lastWords(name); last {
	case "passwords", "passwds", "passphrases", "tokens", "credentials", "creds", "apikeys":
		return true
	case "secrets", "secret": // and no imagePullSecrets
		return before == "" || last == "secrets" && (before == "additional" || before == "client")
	case "keys":
		return keyWords[before] && before != "ssh" && before != "host"
	}
	return false
}

// holdsOne reports whether a map with this name contains a single secret, in any of its fields: password: {current: x,
// previous: y}. The fields may also say where the secret is kept.
func holdsOne(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc([]string{"password", "passwd", "passphrase", "pwd", "token", "secret"}, func(end string) bool { return strings.HasSuffix(name, end) }) && SecretName(name)
}

// byOwner reports whether a map with this name, for which holdsSecrets is true, contains one secret for each of its
// keys.
func byOwner(name string) bool {
	name = strings.ToLower(name)
	return !strings.HasSuffix(name, "credentials") && !strings.HasSuffix(name, "creds") && !strings.HasPrefix(name, "secret")
}

var (
	// isValue are names of fields whose value belongs to the name in another field, or to the name of the map.
	isValue = oneOf("value default defaultValue val plainText plaintext clearText stringValue inline literal")
	// besideSecrets are last words of names that are not secret in a map of secrets, in addition to aboutSecrets.
	besideSecrets = oneOf("id kind description comment label labels title items item optional from annotations metadata external created updated status state index used total properties uid aud selector " +
		"template encoding property resource resources verbs secrets of pattern")
	// owners are further such words, unless the map's keys are the owners of the secrets: passwords: {server: x}.
	// manageOwners are words in aboutSecrets that can be such owners.
	owners       = oneOf("user username login email owner role roles scope scopes driver engine region realm domain group groups context tenant database environment env server address")
	manageOwners = oneOf("host controller operator manager provider")
)

// besideSecret reports whether a field in a map of secrets is not a secret itself. owned means that byOwner is true for
// the map. value may be empty if it is not known.
func besideSecret(name, value string, owned bool) bool {
	if SecretName(name) {
		return false
	}
	switch _, last := lastWords(name); {
	case last == "key": // in a Secret, or the secret itself
		return SecretName(value) || strings.IndexByte(value, '.') > 0
	case last == "secret": // the name of one
		return true
	case owned:
		return !manageOwners[last] && (aboutSecrets[last] || besideSecrets[last])
	default:
		return aboutSecrets[last] || besideSecrets[last] || owners[last]
	}
}

// nameOfSecret reports whether a value can be the name of a Secret, which a list called secrets may contain.
func nameOfSecret(v string) bool {
	return only(v, lower+digits+"-.") && (len(v) < 12 || strings.IndexByte(v, '-') > 0 || !strings.ContainsAny(v, digits))
}

// plainValues are values that are never secret, in lower case: switches, empty values, placeholders, and masks of other
// programs.
var plainValues = oneOf("true false yes no on off null nil none ~ {} [] () unset string redacted [redacted] ? %s %v %q ... write | …")

// keyFiles are the extensions of files with keys and certificates.
var keyFiles = oneOf(".key .pem .crt .p12 .pfx .jks")

// plainValue reports whether a value cannot be secret, whatever its name is: it is empty, a switch, a small number, a
// path, a reference to something stored elsewhere, or another program's mask.
func plainValue(v string) bool {
	v = strings.TrimRight(strings.TrimSpace(v), ` \`)
	if v == "" || len(v) <= 12 && plainValues[strings.ToLower(v)] {
		return true
	}
	if isPlaceholder(v) {
		return true
	}
	switch last := v[len(v)-1]; v[0] {
	case '$':
		if variable(v) {
			return true
		}
	case '<':
		if last == '>' && only(v[1:len(v)-1], lower+"-_ ") { // <your password>
			return true
		}
		if name, rest, ok := strings.Cut(v[1:], ">"); ok && (rest == "" || blanks[rest[0]]) { // what kubectl describes, and this package
			return strings.HasPrefix(name, "masked, ") || strings.HasPrefix(name, "set ") || slices.Contains([]string{"none", "nil", "unset", "no value", "redacted", "unknown"}, name)
		}
	case '*':
		return only(v, "*")
	case '{':
		return strings.HasPrefix(v, "{{") && strings.HasSuffix(v, "}}") && !defaults(v)
	case '/':
		if strings.Count(v, "/") > 1 && only(v, lower+digits+"./_-") {
			return true
		}
	}
	size, ok := strings.CutSuffix(v, " bytes") // as kubectl describes it
	return len(v) <= 5 && only(v, digits+".-smhd") || ok && only(size, digits) || keyFile(v)
}

// placeholders stand for a value in advice and usage texts.
var placeholders = oneOf("NAME USER PASSWORD TOKEN FILE VALUE")

// isPlaceholder reports whether a value is such as NAME:PASSWORD, also at the end of a sentence.
func isPlaceholder(v string) bool {
	first, second, isPair := strings.Cut(strings.TrimSuffix(v, "."), ":")
	return placeholders[first] && (!isPair || placeholders[second])
}

// variable reports whether a value that begins with a dollar sign refers to something else: $(NAME), $(command),
// ${NAME}, ${{ secrets.NAME }}, $NAME, $password.
func variable(v string) bool {
	switch {
	case len(v) < 2:
		return false
	case v[1] == '(':
		return strings.IndexByte(v, ')') > 0 && !strings.HasPrefix(v, "$(echo ") && !strings.HasPrefix(v, "$(printf ")
	case strings.HasPrefix(v, "${{"):
		return strings.HasSuffix(v, "}}")
	case v[1] != '{':
		return only(v[1:], upper+"_"+digits) || only(v[1:], lower+"_") && (SecretName(v[1:]) || strings.Contains(v, "_"))
	}
	depth := 0
	for i := range len(v) {
		switch v[i] {
		case '{':
			depth++
		case '}':
			if depth--; depth == 0 {
				return i == len(v)-1 && !defaults(v)
			}
		}
	}
	return false
}

// defaults reports whether a reference to a variable, ${NAME:-x}, or a template, {{ .Values.x | default "y" }},
// contains a value itself.
func defaults(v string) bool {
	if v[0] == '{' {
		_, after, _ := strings.Cut(v, "default ")
		after = strings.TrimLeft(after, `\ `)
		return len(after) > 1 && quotes[after[0]] && after[1] != after[0] && after[1] != '\\'
	}
	v = v[2 : len(v)-1]
	i := strings.IndexAny(v, ":-=")
	if i < 1 {
		return false
	}
	name, rest := v[:i], strings.TrimLeft(v[i:], ":")
	if strings.ToUpper(name) != name && (v[i] != ':' || only(name, lower) && !SecretName(name)) { // ${db-password}, ${env:NAME}, ${file:/a/b}
		return false
	}
	return rest != "" && rest[0] != '?' && !plainValue(strings.Trim(rest, `-=+"'\`))
}

// keyFile reports whether a value is the name of a file with a key or a certificate. A password may have the same
// ending, so without a path it must consist of words.
func keyFile(v string) bool {
	if len(v) < 5 || !keyFiles[v[len(v)-4:]] || strings.IndexByte(v, ' ') >= 0 {
		return false
	}
	name := v[:len(v)-4]
	if strings.IndexByte("/.~$", v[0]) >= 0 && strings.IndexByte(v, '/') >= 0 {
		return !slices.ContainsFunc(strings.Split(name, "/"), random)
	}
	return only(name, lower+"-_./")
}

// uncommented returns a value without the comment after it.
func uncommented(v string) string {
	if i := strings.Index(v, "# "); i > 0 && (blanks[v[i-1]] || keyFile(v[:i])) {
		return v[:i]
	}
	return v
}

// opaque reports whether a word is more likely a credential than language. "Bearer authentication" is language.
func opaque(s string) bool {
	return len(s) >= 16 || len(s) >= 8 && strings.ContainsAny(s, digits)
}

// random reports whether a word is neither language nor a name: lower-case letters, capitals and digits alternate in
// it.
func random(w string) bool {
	return len(w) >= 8 && !strings.ContainsAny(w, "%&") && !only(w, digits+"abcdef") && changes(w) > 4
}

// changes counts how often lower-case letters, capitals, digits and signs alternate in a word. It returns 0 for words
// with the signs of names, dates and addresses.
func changes(w string) int {
	if strings.ContainsAny(w, "-./:_,=@()[]{}<>") || !strings.ContainsAny(w, digits) {
		return 0
	}
	n := 0
	var last [3]bool
	for i := range len(w) {
		if kind := [3]bool{inSmall[w[i]], inCapitals[w[i]], inDigits[w[i]]}; i == 0 || kind != last {
			n, last = n+1, kind
		}
	}
	return n
}
