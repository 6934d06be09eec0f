package logline

import (
	"regexp"
	"strings"
	"sync"
)

// Class is a kind of error that many programs report in their own words.
type Class string

// The classes. An error without one has the empty class.
const (
	Lookup         Class = "lookup"
	Refused        Class = "refused"
	Timeout        Class = "timeout"
	Unavailable    Class = "unavailable" // a server does not work, and the line does not say how
	TLS            Class = "tls"
	Authentication Class = "authentication"
	Forbidden      Class = "forbidden"
	NoSuchFile     Class = "no-such-file"
	Permission     Class = "permission"
	ReadOnly       Class = "read-only"
	AddressInUse   Class = "address-in-use"
	NoSpace        Class = "no-space"
	Configuration  Class = "configuration"
)

// IsConnection reports whether the class means that a server was not reached, or does not work.
func (c Class) IsConnection() bool {
	return c == Lookup || c == Refused || c == Timeout || c == Unavailable
}

// IsRejection reports whether the class means that a server has answered, and one side has not accepted the other.
func (c Class) IsRejection() bool { return c == TLS || c == Authentication || c == Forbidden }

// IsFile reports whether the class is about a path.
func (c Class) IsFile() bool {
	return c == NoSuchFile || c == Permission || c == ReadOnly || c == NoSpace
}

type classRow struct {
	class   Class
	pattern *regexp.Regexp
}

func row(class Class, patterns ...string) classRow {
	return classRow{class, regexp.MustCompile("(?i)" + strings.Join(patterns, "|"))}
}

func httpStatus(codes string) string {
	return `(?:status|code|http(?:/[\d.]+)?|error|returned)\W{1,4}(?:` + codes + `)\b|\b(?:` + codes + `) (?:client|server) error`
}

// classes is in order of precedence, because errors wrap each other: a lookup times out, and a TLS set-up lacks a file.
// testdata/errors has the real output behind it.
var classes = sync.OnceValue(func() []classRow {
	return []classRow{
		row("", `lock wait timeout`, `QueuePool limit`, `statement timeout`), // the server was reached
		row(NoSpace, `no space left`, `\bENOSPC\b`, `disk quota exceeded`, `disk (?:is )?full`),
		row(ReadOnly, `read-?only file ?system`, `\bEROFS\b`),
		row(AddressInUse, `address (?:already )?in use`, `EADDRINUSE`, `port \d+ (?:is|was) already in use`),
		row(Lookup, `no such host`, `lookup \S+(?: on \S+)?: `, `bad address`, `name or service not known`, `name does not resolve`,
			`name ?resolution`, `(?:could not|couldn't|can't|cannot|unable to|failed to) resolve (?:host|address|'|")`,
			`could not be resolved`, `could not translate host name`, `unknown ?(?:\w+ )?(?:server )?host`, `host not found`,
			`\bENOTFOUND\b`, `EAI_AGAIN`, `getaddrinfo`, `gaierror`, `NXDOMAIN`, `UnresolvedAddress`, `no address associated`,
			`no servers could be reached`),
		row(Authentication, `authentication (?:failed|required|error)`, `AuthenticationError`, `\bauth failed`, `access denied for user`,
			`(?:invalid|wrong|incorrect|no|bad) (?:username-)?(?:password|credentials)`, `password mismatch`, `\bNOAUTH\b`, `\bWRONGPASS\b`,
			`\bunauthorized\b`, `login (?:failed|was refused)`, `invalid (?:api key|token)`, `token (?:has |is )?expired`, httpStatus("401")),
		row(Forbidden, `\bforbidden\b`, `permission denied (?:for|to) `, `\bNOPERM\b`, `not authorized`, `no pg_hba.conf entry`,
			`cannot \w+ resource \\*"`, httpStatus("403")),
		row(Permission, `permission denied`, `operation not permitted`, `\bEACCES\b`, `\bEPERM\b`, `AccessDeniedException`,
			`invalid permissions`, `wrong ownership`, `group or world access`, `is not (?:writable|readable)`),
		row(NoSuchFile, `no such file`, `\bENOENT\b`, `NoSuchFileException`, `file ?not ?found`, `nonexistent directory`,
			`(?:file|directory) \S*/\S+ does not exist`),
		row(TLS, `x509`, `\btls: `, `certificate[ _](?:verify|has[ _]expired|problem|signed|is not valid)`, `self[ _-]signed`, `PKIX`,
			`certification path`, `SSL(?:Handshake| ?error| routines|_connect)`, `certificate.* not match`, `not match.* certificate`,
			`unable to (?:verify the first|get local issuer) certificate`, `HTTP response to HTTPS`, `wrong[ _]version[ _]number`,
			`does not support SSL`),
		row(Refused, `connection refused`, `ECONNREFUSED`, `connection to \S+ refused`, `no response$`),
		row(Timeout, `timed out`, `i/o timeout`, `timeout (?:expired|exceeded|of \d+)`, `deadline exceeded`, `ETIMEDOUT`,
			`(?:connect|connection|socket|read) ?timeout(?:$|[.,;)"]| after| while)`, `Timeout(?:Error|Exception)`, `no route to host`, `E(?:HOST|NET)UNREACH`,
			`(?:network|host) is unreachable`),
		row(Unavailable, `(?:cannot|can't|could not|couldn't|unable to|failed to) (?:connect|reach)`, `connection (?:attempt )?(?:failed|reset)`,
			`ECONNRESET`, `bad gateway`, `(?:service|server|is|code =) (?:temporarily )?unavailable`, `unreachable`,
			`too many (?:clients|connections)`, `communications link failure`,
			httpStatus("50[234]")),
		row(Configuration, `(?:unknown|unrecognized|unresolved|invalid|bad|illegal) (?:\S+ )?(?:flag|command|option|directive|parameter|variable|argument|value|config|port|url)`,
			`not defined: -`, `syntax ?error`, `invalid (?:syntax|character|literal)`, `strconv\.`, `NumberFormatException`,
			`(?:yaml|json|toml)\b.{0,30}(?:error|exception|line \d|cannot)`, `(?:yaml|json)\w*(?:error|exception)`,
			`config\w* (?:file )?error`, `contains errors`, `(?:cannot|can't|could not|failed to|unable to|error) pars(?:e|ing)`,
			`unbound variable`, `(?:is|parameter|variable|null or) not (?:set|specified)`, `must be (?:set|specified)`, `is required`,
			`missing (?:required|env)`, `environment variable.* (?:not|missing|empty)`, `resolve placeholder`,
			`(?-i:KeyError: '[A-Z][A-Z\d_]+')`, ` in /\S+\.conf:\d+$`),
	}
})

// classOf returns a line's class, and where the words are that show it.
func classOf(line string) (class Class, at []int) {
	for _, row := range classes() {
		if at := row.pattern.FindStringIndex(line); at != nil {
			return row.class, at
		}
	}

	return "", nil
}
