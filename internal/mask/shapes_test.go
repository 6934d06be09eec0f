package mask

import (
	"strings"
	"testing"
)

// shapes are secrets as people who run clusters write them into ConfigMaps, arguments, annotations and scripts. What is in «» is secret, the rest is
// not, and some of it is there because it looks alike.
var shapes = []string{
	// Patches.
	`{"op":"replace","path":"/data/password","value":"«aHVudGVyMg==»"}`,
	`[{"op":"add","value":"«hunter2»","path":"/spec/clientSecret"},{"op":"add","path":"/spec/replicas","value":"three"}]`,
	`{"path":"/data/password","op":"replace","value":"«aHVudGVyMg==»"}`,
	"- op: replace\n  path: /data/password\n  value: «aHVudGVyMg==»\n- op: add\n  path: /metadata/labels/tier\n  value: gold",
	`[{"op":"add","path":"/stringData/user","value":"«jane»"}]`,
	`kubectl patch x --type json -p '[{"op":"add","path":"/metadata/annotations/example.com~1token","value":"«hunter2»"}]'`,

	`[{"value":"«abc»","description":"d","name":"DB_PASSWORD"},{"value":"abc","description":"d","name":"A"}]`, `{"value":"«abc»","op":"add","path":"/data/password"}`,
	`[{"value":"abc","op":"add"},{"op":"add","path":"/data/password"}]`,

	// Commands.
	"kubectl create secret generic x --from-literal=user=«jane» --from-literal=key=«a» -n shop",
	"kubectl create secret generic x --from-literal user=«jane» --from-literal='a=«b c»' -n shop",
	"kubectl create secret docker-registry x --docker-username=bot --docker-password=«hunter» --docker-email=a@b",
	`["kubectl","create","secret","generic","x","--from-literal=user=«jane»","-n","shop"]`,
	"kubectl create configmap x --from-literal=user=jane",
	"curl --user shop:«hunter» https://h", "curl -s --user=shop:«hunter» https://h", "curl -ushop:«hunter» https://h", `curl --proxy-user "shop:«hun ter»" https://h`, "curl -u shop https://h",
	"docker login -u bot -p «hunter» registry.example", "docker login --username bot --password «hunter» registry.example", "podman login -p «hunter» h", "helm registry login -u a -p «hunter» h",
	"az login --service-principal -u app -p «hunter» --tenant t", "oc login -u jane -p «hunter» https://h:6443",
	"etcdctl --user root:«hunter» get /a", "etcdctl user add root:«hunter»", "etcdctl --user=root:«hunter» get --prefix /a", "etcdctl --user root get /a",
	"mongosh --host db -u admin -p «hunter» --eval 'db.stats()'", "mongodump -p «hunter» --db a", "cqlsh -u a -p «hunter» h",
	"ldapsearch -x -D cn=admin -w «hunter» -s sub -b dc=x", "sqlcmd -S h -U sa -P «hunter» -Q 'select 1'", "sshpass -p «hunter» ssh me@host", "sshpass -p«hunter» ssh me@host",
	"htpasswd -nb admin «hunter»", "htpasswd -b -c /etc/htpasswd admin «hunter»", "smbclient //h/s -U me%«hunter»",
	"openssl req -passin pass:«hunter» -passout file:/x -subj /CN=a", "keytool -list -storepass «changeit» -keypass «changeit» -alias a", "influx -username a -password «hunter» -execute b",
	"vault login «hunter»", "vault operator unseal «hunter»", "rabbitmqctl add_user shop «hunter»", "rabbitmqctl change_password shop «hunter»",
	"mc alias set s3 https://h AKID «hunter»", "aws configure set aws_secret_access_key «hunter»", "echo 'root:«hunter»' | chpasswd", "echo «hunter» | docker login --password-stdin h",
	"mysqladmin -u root password «hunter»", "ipmitool -H h -U a -P «hunter» power status", "redis-cli -h h --pass «hunter» ping",
	`["redis-cli","-a","«hunter»","ping"]`, `{"command":["curl","-u","a:«hunter»","http://h"]}`, `{\"command\":[\"redis-cli\",\"-a\",\"«hunter»\",\"ping\"]}`,
	`["--password","«a,b]c»"]`, "[--password, «hunter»]",
	"command:\n- redis-cli\n- -a\n- «hunter»\n- ping\n", "command: [mysqladmin, ping, -p«hunter»]",
	"mkdir -p /data/a && cp -p a b && ssh -p 2222 host && tar -p x", "ps -u root -p 12345", "nginx -p /etc/nginx",

	"curl -H 'X-Api-Key: «hunter»' h", "curl -H \"Authorization: Token «hunter»\" h", "wget --header='PRIVATE-TOKEN: «hunter»' h", "curl -H 'Accept: text/plain' h",
	"./app --api-key «hunter» --port 80", "./app -db-password «hunter»", "node a.js --db-pass «hunter» \\\n  --port 80", "tailscale up --authkey «hunter»",

	// SQL.
	"CREATE USER shop WITH PASSWORD '«hunter»' CREATEDB;", "ALTER ROLE shop ENCRYPTED PASSWORD '«hunter»';", "alter user shop password '«hunter»'",
	"CREATE USER 'shop'@'%' IDENTIFIED BY '«hunter»';", "ALTER USER shop IDENTIFIED WITH mysql_native_password BY '«hunter»';", "create user shop identified by \"«hunter»\"",
	"CREATE USER shop IDENTIFIED BY «tiger»;", "SET PASSWORD FOR shop = PASSWORD('«hunter»');", "CREATE LOGIN shop WITH PASSWORD = N'«hunter»', CHECK_POLICY = OFF",
	`psql -c \"ALTER USER shop PASSWORD '«hunter»'\"`,
	"ALTER TABLE users ADD COLUMN password text; SELECT password FROM users WHERE name = 'jane'",

	// Keys.
	`{"username":"jack","plugins":{"key-auth":{"key":"«my-secret.one»"}}}`, "plugins:\n  key-auth:\n    key: «auth-one»\n",
	`consumer {"key-auth":{"_meta":{"disable":false},"key":"«auth-two»"},"limit-count":{"key":"seen"}}`,
	"plugins:\n  key-auth:\n    header: apikey\n    key: «auth-three»\n  limit-count:\n    key: seen\n",
	`{"plugins":{"key-auth":{},"limit-count":{"key":"remote_addr"}}}`,
	`{"kty":"RSA","n":"0vx7agoebGcQ","e":"AQAB","d":"«X4cTteJY_gn4»","p":"«83i-7IvMGXoM»","q":"«3dfOR9cuYq-0»","dp":"«G4sPXkc6Ya9y»","dq":"«s9lAH9fggBso»","qi":"«GyM_p6JrXySi»","kid":"a","alg":"RS256"}`,
	`{"keys":[{"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1B","y":"x_FEzRu9m36H","d":"«jpsQnnGQmL-Y»"},{"kid":"b","k":"«AyM1SysPpbyD»","kty":"oct"}],"k":"seen","d":"seen"}`,
	`"{\"kty\":\"oct\",\"k\":\"«AyM1SysPpbyD»\",\"kid\":\"b\"}"`,
	"[Interface]\nPrivateKey = «yAnz5TF»\n[Peer]\nPublicKey = xTIB\nPresharedKey = «FpCyhws»\n",

	// Names.
	"- name: PASS\n  value: «hunter»\n- name: DB_PASS\n  value: «hunter»\n- name: PASSES\n  value: three",
	"export PASS=«hunter»\nDB_PASS=«hunter»\nREDISCLI_AUTH=«hunter»\nNEO4J_AUTH=«neo4j/hunter»\nPASSES=three",
	"RABBITMQ_ERLANG_COOKIE=«hunter»\nGITHUB_PAT=«hunter»\ndb.passwort=«hunter»\nldap_default_authtok = «hunter»\nMNEMONIC=\"«maple river»\"\n",
	"ETCDCTL_USER=«root:hunter»\nFLOWER_BASIC_AUTH=«a:hunter»\nENABLE_AUTH=true",
	"DB_PASSWORD=«${DB_PASSWORD:-hunter}»\nB_PASSWORD=${B_PASSWORD}\nC_PASSWORD=${C_PASSWORD:?not set}\nD_PASSWORD=${env:D_PASSWORD}",
	"password: «${DB_PASSWORD:hunter}»", `password: «{{ .Values.password | default "hunter" }}»`,
	`{"unseal_keys_b64":«["hunter"]»,"unseal_shares":5,"root_token":"«hunter»"}`, "Unseal Key 1: «wO14Gu30sqyN»\nUnseal Key 2: «jf/GmNmJEvSD»\nKey Shares: three",
	"dn: cn=x\nuserPassword:: «aHVudGVy»\nolcRootPW: «hunter»\nsn: x",
	"- name: DB_PASSWORD\n  description: of the database\n  value: «hunter»\n- name: A\n  description: b\n  value: c",
	"metadata:\n  name: db-password\nspec:\n  value: seen",

	// Directives.
	"port 6379\nrequirepass «hunter»\nmasterauth «hunter»\nuser shop on >«hunter» ~* +@all\nmaxmemory 2gb", "sentinel auth-pass mymaster «hunter»\nsentinel monitor mymaster h 6379 2",
	"redis-server --requirepass «hunter» --port 6379", `["redis-server","--requirepass","«hunter»","--port","6379"]`, "CONFIG SET requirepass «hunter»",
	"vrrp_instance a {\n  authentication {\n    auth_type PASS\n    auth_pass «hunter»\n  }\n}", "uri ldap://h\nbindpw «hunter»\nbase dc=x",
	"userlist a\n  user jane insecure-password «hunter»\n  user joe password $6$abc\nlisten stats\n  stats auth admin:«hunter»\n",
	"[OUTPUT]\n    Name  es\n    HTTP_User  shop\n    HTTP_Passwd  «hunter»\n    Shared_Key «hunter»\n    Port 9200",
	"proxy_set_header X-Api-Key «hunter»;\nproxy_set_header Host $host;", "db:5432:*:app:«hunter»\n",
	"FROM a\nENV DB_PASSWORD «hunter»\nENV DB_USER shop", ": PSK \"«hunter»\"\n",
	"secretGenerator:\n- name: db\n  literals:\n  - user=«jane»\n  - a=«b»\nconfigMapGenerator:\n- name: c\n  literals:\n  - user=jane\n",

	// XML, and calls.
	`<property name="password" value="«hunter»"/><property name="url" value="jdbc:x"/>`, `<property value="«hunter»" name="db.password" /><x/>`, `<add key="Password" value="«hunter»" />`,
	`<property name="hibernate.connection.password">«hunter»</property><property name="a">b</property>`, `<entry key="password">«hunter»</entry>`,
	"<property name='password'>\n  <value>«hunter»</value>\n</property>", `"\u003cproperty name=\"password\" value=\"«hunter»\"/\u003e"`,
	"define('DB_PASSWORD', '«hunter»');\ndefine( 'DB_NAME', 'shop' );", `os.getenv("DB_PASSWORD", "«hunter»") or os.getenv("DB_NAME", "shop")`,

	"os.environ['DB_PASSWORD'] = '«hunter»'", "$config[\"password\"] = \"«hunter»\";", "process.env.DB_PASSWORD || '«hunter»'", `c.setPassword("«hunter»"); c.setUser("jane")`,

	// Texts within texts.
	`{"app.yaml":"password: «swordfishG»\nuser: jane\n","a":"b"}`, `{"app.yaml":"password: «swordfishG»"}`, `{"a":"password: «correct horse»\nuser: jane\n"}`, `{"a":"password: «abc»\n"}`,
	`{"a":"password: |\n  «swordfish»\nuser: jane\n"}`, `{"a":"password:\n  «swordfish»\nuser: jane\n"}`, `{"a":"password:\n- «swordfish»\n"}`, `{"a":"user: jane\npassword: «my sword»"},"b":"c"}`,
	`{"a":"{\"b\":\"password: «swordfish»\\nuser: jane\"}","c":"d"}`, `["token: «swordfish»","x"]`, "a: 'password: «swordfish»'\nb: c",

	// What looks plain, and is not.
	`{"name":"DB_PASSWORD","value":"«true # ZqX7nine»"}`, "password: '«true # ZqX7»' # x", "password: true # seen", "tlsPassword: «ZqX7abcd.key»", "tlsKey: server.key\ntls_key: /etc/tls/node-1.key\nssl_key: ./pki/a.pem",
	`password: "«<masked, ZqX7»"`, "password: «<none>ZqX7»", "password: <none>",

	// Commands and manifests as they come.
	"oc create secret generic x --from-literal=a=«abc»", "k create secret generic x --from-literal=a=«abc»", "oc create configmap x --from-literal=a=b",
	"docker login --password-stdin <<< «swordfish»", "docker login -u a --password-stdin <<<\"«swordfish»\"", "docker login --password-stdin <<< '«maple ZqX7stdin»' && docker pull x", "ctr image pull --user me:«abc» x",
	`kubectl patch secret x -p '{"stringData":{"a":"«abc»"}}'`, `kubectl -n a patch secret x -p '{"data":{"a":"«YWJj»"}}'`, `kubectl patch configmap x -p '{"data":{"a":"abc"}}'`,
	"+apiVersion: v1\n+kind: Secret\n+stringData:\n+  a: «abc»\n+type: x", "@@ -1,3 +1,3 @@\n kind: Secret\n data:\n-  a: «YWJj»\n+  a: «YWJk»\n type: x",
	"# kind: Secret\n# stringData:\n#   a: «abc»\n# type: x", "> kind: Secret\n> data:\n>   a: «YWJj»",
	"extraObjects: []\n  # - kind: Secret\n  #   stringData:\n  #     user: «abc»\n  #   type: x\nimage: web", "-kind: Secret\n-stringData:\n-  user: «abc»\n-type: x",
	"-- kind: Secret\n-  stringData:\n-    user: «abc»", "@@ -1,4 +1,3 @@\n kind: Secret\n data:\n-  a: «YWJj»\n type: x", "## kind: Secret\n## stringData:\n##   user: «abc»",
	"// kind: Secret\n// stringData:\n//   user: «abc»", "; kind: Secret\n; stringData:\n;   user: «abc»", "-- kind: Secret\n-- stringData:\n--   user: «abc»\n-- type: x",
	"items:\n- kind: Secret\n  stringData:\n# here\n    user: «abc»\n  type: x\n\n# kind: Secret\n# stringData:\n#   user: «abc»",
	"&Secret{Data:map[string][]byte{},Type:Opaque,StringData:map[string]string{«user: abc,»},Immutable:nil,}", "{Data:map[] StringData:map[«user:abc»] Type:Opaque}",
	"password: {plainText: «abc»}\nuser: {plainText: abc}", "password:\n  inline: «abc»\nuser: x",
	"clientsecret: «abc»\ndbpwd: «abc»\nDBPWD=«abc»\napitoken: «abc»\npasswordOld: «abc»\nsecretValue: «abc»\nOLDPWD=/A\ntlssecret: web\nmonkey: x\nnextpagetoken: x",

	// Names in a map of secrets that are also ones of a key in JSON.
	"passwords: {k: «hunter», q: «hunter»}\nk: seen",

	// Maps of one secret.
	"password: {current: «abc», previous: «abd»}\nuser: {current: abc}", "a:\n  password:\n    current: «abc»\n    previous: «abd»\n  user: abc", `{"password":{"current":"«abc»"},"current":"abc"}`,
	"secret: {secretName: x}\ntoken: {expirationSeconds: 3600, path: token, audience: vault}\npassword: {valueFrom: {secretKeyRef: {name: db, key: admin}}}",
	"password:\n  valueFrom:\n    secretKeyRef:\n      name: db\n      key: admin\nclientSecret:\n  name: db\n  key: admin\na: b", `{"password":{"type":"string","description":"of the user"}}`,

	// Comments.
	"a: b\n# password: «maple ZqX7old lantern»\nc: d", "# password: «ZqXfishy»", "  // password: «fishy»", "a: b # password: «fishy»", "#  - password: «fishy»\n", "# password: the one of the database\n# token: given by the server",

	// YAML.
	"annotations:\n  example.com/db-password: «hunter»\n  example.com/team: shop",
	"? password\n: «hunter»\n? user\n: jane\n", "a:\n  ? \"password\"\n  : \"«hunter»\"\n  ? user\n  : jane\n",

	// Password hashes.
	"jane:«$apr1$r31abcde$9fBcnTSHLuoapBpPOaMNg0»,joe:«{SHA}YLOvi/43NWI8fUpe90m7asGkQTo=»", "jane:«$1$r31abcde$H38aCK8WeiI866Me61XAf/»:19000:0",
	`{"users":["jane:«$2y$05$abcdefghijklmnopqrstuuZ6QNu0NKXZkZHC5hsQUItfxcGamvB8i»"]}`, "users=jane:$«$apr1$$r31abcde$$9fBcnTSHLuoapBpPOaMNg0»",

	// Addresses and tokens.
	"https://api.telegram.org/bot«123456:AAbbcc/sendMessage»", "https://x.webhook.office.com/webhookb2/«0a1b@c/IncomingWebhook/d»",
	"whsec_ is a prefix", "a «whsec_0123456789abcdef0123456789abcdef» b", "a «GOCSPX-0123456789abcdefABCDEF012345» b", "a «sk-0123456789abcdefABCDEF0123456789abcdefABCDEF0123» b",
}

func TestShapes(t *testing.T) {
	for _, s := range shapes {
		in := strings.NewReplacer("«", "", "»", "").Replace(s)
		var want strings.Builder
		for rest := s; rest != ""; {
			before, after, _ := strings.Cut(rest, "«")
			want.WriteString(before)
			if after != "" {
				want.WriteString("#")
				_, after, _ = strings.Cut(after, "»")
			}
			rest = after
		}
		got := Text(in)
		if shown := marks.ReplaceAllString(got, "#"); shown != want.String() {
			t.Errorf("%q\n got %q\nwant %q", in, shown, want.String())
		}
		if again := Text(got); again != got {
			t.Errorf("masked twice: %q\n now %q", got, again)
		}
	}
}

// ordinary are texts that talk of secrets, or look alike, and hold none: configuration, scripts and logs.
var ordinary = []string{
	"Objects are identified by their name; see \"identified by\" above.", "# this config file, the password file, or the access file have no effect",
	"Without --token, the request is anonymous; with --token or --token-file it is not.", "Who has your account on this machine can do what you can. Not masked: a password that nothing marks.",
	"password: ${{ secrets.DB_PASSWORD }}\ntoken: ${{github.token}}", "SERVING_KEY=${SERVING_KEY:-\"${CERT_DIR}/serving.key\"}\nCA_KEY=${CA_KEY:-}",
	"--client-key=$(CLIENT_KEY) --password=$(DB_PASSWORD) --token=${TOKEN}", "args: [--password=$(DB_PASSWORD), --tls-key, /etc/tls/tls.key]", "{user: jane, password: $password}",
	"  --client-key=/etc/kubernetes/pki/apiserver-kubelet-client.key \\\n  --client-key=\"${DIR}/client.key\" \\\n", "private_key = $dir/private/cakey.pem# The private key",
	"echo \"authorization:\"\necho \"  type: webhook\"", "params+=(\"--use-service-account-credentials\")\nparams+=\" --service-account-credentials\"\nparams+=x",
	"TOKEN=$(dd if=/dev/urandom bs=128 count=1 | base64)\nDB_PASSWORD=$(cat /run/secrets/db)", "# masterauth <master-password>\n# If the master is password protected (using the \"requirepass\" configuration\n# directive below)",
	"docker run -p 8080:80 -u 1000:1000 nginx", "kubectl exec -it db -- mysql -u root -p\nkubectl get secret x --from-literal", "redis-cli -h cache -p 6379 info", "curl -fsSu jane https://h:8443/x",
	"echo starting | tee -a /log; echo a:b | cut -d: -f1", "mc alias set", "zip -r a.zip b; openssl x509 -in a.pem -noout -text", "vault status && vault kv get secret/x", "SELECT password, token FROM users",
	"unknown flag --token given; --password is deprecated", "| --s3-secret-key | the key |", "The passed value is identified as an \"ordered map\".",
	"Data\n====\npassword:  27 bytes\n",
	"func TestBearerAuthRoundTripper(t *testing.T)", "<bean name=\"passwordEncoder\"><property name=\"strength\" value=\"ten\"/></bean><a name=\"password\"/><b>seen</b>",
	`{"path":"/etc/config","value":"seen"}`, "httpGet:\n  path: /api/token\n  port: 8080\nenv:\n- name: A\n  value: seen", `{"d":"3","p":"a","k":"v"}`, `getString("password_policy", "strict") + t("name", "value")`,
	"secretGenerator:\n- name: db\n  files:\n  - a.txt\ngeneratorOptions:\n- a=b\n",

	"maxTokens: 4096\ntokens: 512\nusage: {tokens: 1234567, totalTokens: 12}\ntokenExpirationSeconds: 3600", `{"tokens":1234567,"passwords":0,"secrets":[]}`, "tokens:\n  max: 4096\n  used: 1234567\n",
	"spec:\n  secrets:\n  - etcd-certs\n  - grafana-tls\n  imagePullSecrets: [{name: regcred}]\n  secrets2: x", "credentials:\n  source: Secret\n  secretRef:\n    name: aws\n    namespace: crossplane\n    key: credentials",
	"volumes:\n- name: a\n  secret:\n    defaultMode: 420\n    items:\n    - key: username\n      path: my-group/my-username\n    secretName: mysecret\n    optional: false",
	"credentials:\n  description: How to log in\n  properties:\n    user:\n      description: who\n      type: string\n  type: object", "if password == other || token =~ /^a/ { return errors.New(\"token=\" + x) }",
	"affinity: cookie\nsession-cookie-name: route\ncookie: {name: route, path: /}", "arn:aws:logs:*:123456789012:log-group:x", "run --password-stdin --token-ttl 5m --use-service-account-credentials --v=2",
	"docker run -v /root/pki/admin.key:/etc/kubernetes/pki/admin.key:ro nginx", "PGPASSWORD=$PW psql -h db", "the token was changed to another one; password is required", "secret kube-system/bootstrap-token-abcdef was set to immutable",

	`s = strings.ToValidUTF8(s, "\ufffd") + "\u{1}"`, `{"secret":{"description":"It populates a volume. More info: https://h/x#secret","type":"object"}}`, `env = append(env, "ETCDCTL_USER="+user, "x")`,

	// Logs.
	`10.0.0.1 - jane [17/Dec/2026:08:38:25 +0000] "POST /login?next=/token HTTP/1.1" 302 5 "https://shop.example/login" "Mozilla/5.0 (X11; Linux x86_64)"`,
	`2026/12/17 08:38:25 [error] 31#31: *1 connect() failed (111: Connection refused) while connecting to upstream, client: 10.0.0.1, server: _, request: "GET / HTTP/1.1", upstream: "http://10.0.0.2:80/"`,
	`{"level":"warn","ts":"2026-12-17T08:38:25.123Z","caller":"v3rpc/interceptor.go:197","msg":"request stats","start time":"2026-12-17T08:38:24Z","time spent":"101.2ms","remote":"127.0.0.1:43210","response type":"/etcdserverpb.KV/Range","request count":0,"request size":61,"response count":1,"response size":1024,"request content":"key:\"/registry/secrets/shop/db-password\" limit:1 "}`,
	`{"level":"info","msg":"added member","cluster-id":"cdf818194e3a8c32","local-member-id":"8e9e05c52164694d","added-peer-id":"8e9e05c52164694d","added-peer-peer-urls":["https://10.0.0.1:2380"]}`,
	`{"level":"warn","msg":"simple token is not cryptographically signed"}`, `{"level":"info","msg":"auth token provider","type":"simple","ttl":"5m0s"}`,
	`2026-12-17 08:38:25.123 UTC [42] FATAL:  password authentication failed for user "shop"`, `2026-12-17 08:38:25.123 UTC [42] DETAIL:  Connection matched file "/etc/postgresql/pg_hba.conf" line 95: "host all all all scram-sha-256"`,
	`2026-12-17 08:38:25.123 UTC [42] LOG:  listening on IPv4 address "0.0.0.0", port 5432`, `dial tcp 10.0.0.1:5432: connect: connection refused (time: 10:20:30)`,
	"java.lang.IllegalArgumentException: Invalid token: expected }\n\tat com.example.auth.TokenFilter.doFilter(TokenFilter.java:42)\n\tat com.example.PasswordEncoder$Bcrypt.matches(PasswordEncoder.java:17)\nCaused by: java.net.ConnectException: refused",
	`E1217 08:38:25.123456    1234 pod_workers.go:1301] "Error syncing pod, skipping" err="failed to \"StartContainer\" for \"web\" with CreateContainerConfigError: \"secret \\\"db-password\\\" not found\"" pod="shop/web-7d9f8b6c5d-x2x4q" podUID="3f0b7a44-5a0e-4e0c-9a55-0d8a8c1d0c11"`,
	`I1217 08:38:25.123456    1234 reconciler_common.go:251] "operationExecutor.VerifyControllerAttachedVolume started for volume \"kube-api-access-abcde\" (UniqueName: \"kubernetes.io/projected/3f0b7a44-kube-api-access-abcde\")"`,
	`W1217 08:38:25.123456       1 authentication.go:73] Unable to authenticate the request: invalid bearer token, service account token has expired`,
	`MountVolume.SetUp failed for volume "token" : secret "shop-token" not found`, `Normal  Pulled  3m  kubelet  Successfully pulled image "redis:7" in 1.2s (1.2s including waiting)`,
	"1:C 17 Dec 2026 08:38:25.123 # Warning: no config file specified, using the default config. In order to specify a config file use redis-server /path/to/redis.conf",
	`time="2026-12-17T08:38:25Z" level=info msg="token refreshed" key=seen secretName=web-tls`, "--- PASS: TestLogin (0.01s)\nPASS\nok  \tshop/auth\t0.5s",
}
