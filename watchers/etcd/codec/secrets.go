package codec

// Secrets returns what [Decode] masks in a value. Reveal is ignored.
func Secrets(key string, value []byte, o Options) (secrets []string) {
	o.Reveal, o.ManagedFields = "", true
	o.tag = func(content string) string {
		if content != "" {
			secrets = append(secrets, content)
		}
		return "REDACTED"
	}

	Decode(key, value, o)
	return secrets
}
