package audit

import "testing"

func TestAReferenceIsNoSecret(t *testing.T) {
	for _, c := range []struct {
		name, value string
		secret      bool
	}{
		{"c.yaml", "Authorization: Bearer ${env:TOKEN}", false},
		{"c.yaml", `Authorization: "Basic ${CREDENTIALS}"`, false},
		{"c.yaml", "Authorization: Api-Token {{ .Values.token }}", false},
		{"run.sh", `curl -H "Authorization: Bearer $TOKEN" https://example.com`, false},
		{"AUTHORIZATION", "Bearer $(TOKEN)", false},
		{"oidc.config", "clientSecret: $oidc.id.clientSecret", false},
		{"run.py", "password = os.environ['DB_PASSWORD']", false},
		{"run.py", `password = os.environ.get("DB_PASSWORD")`, false},
		{"run.py", `password = os.getenv("DB_PASSWORD", "")`, false},
		{"run.rb", `password = ENV.fetch("DB_PASSWORD")`, false},
		{"run.js", `const password = process.env["DB_PASSWORD"];`, false},
		{"DB_PASSWORD", "vault:secret/data/db#password", false},
		{"DB_PASSWORD", "<path:secret/data/db#password>", false},
		{"DB_PASSWORD", "db-password@azurekeyvault", false},
		{"c.yaml", "Authorization: Bearer x7Kq2mZp9wLt4Rv8", true},
		{"run.py", `password = os.getenv("DB_PASSWORD", "x7Kq2mZp9w")`, true},
		{"run.py", "os.environ['DB_PASSWORD'] = 'x7Kq2mZp9w'", true},
		{"run.py", "password = os.environ['DB_PASSWORD']\ntoken = 'x7Kq2mZp9w'", true},
		{"DB_PASSWORD", "x7Kq2mZp9w ${SUFFIX}", true},
	} {
		if got := holdsLiteralSecret(c.name, c.value); got != c.secret {
			t.Errorf("%s=%s: secret is %v", c.name, c.value, got)
		}
	}
}
