package report

import (
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"strings"

	"fathom/analysis/audit"
	"fathom/internal/finding"
)

// These types have the fields of SARIF 2.1.0 that a report uses.
type (
	sarifLog struct {
		Schema  string     `json:"$schema"`
		Version string     `json:"version"`
		Runs    []sarifRun `json:"runs"`
	}
	sarifRun struct {
		Tool struct {
			Driver struct {
				Name    string      `json:"name"`
				Version string      `json:"version"`
				Rules   []sarifRule `json:"rules"`
			} `json:"driver"`
		} `json:"tool"`
		Results    []sarifResult `json:"results"`
		Properties sarifProof    `json:"properties"`
	}
	sarifProof struct {
		Cluster  audit.Cluster  `json:"cluster"`
		Who      audit.Who      `json:"who"`
		Requests audit.Requests `json:"requests"`
		Unread   []string       `json:"unread"`
	}
	sarifRule struct {
		ID         string    `json:"id"`
		Short      sarifText `json:"shortDescription"`
		Full       sarifText `json:"fullDescription"`
		Help       sarifText `json:"help"`
		Properties struct {
			Tags []string `json:"tags"`
		} `json:"properties"`
	}
	sarifText struct {
		Text string `json:"text"`
	}
	sarifResult struct {
		RuleID       string             `json:"ruleId"`
		RuleIndex    int                `json:"ruleIndex"`
		Kind         string             `json:"kind"`
		Level        string             `json:"level"`
		Message      sarifText          `json:"message"`
		Locations    [1]sarifLocation   `json:"locations"`
		Fingerprints map[string]string  `json:"partialFingerprints"`
		Suppressions []sarifSuppression `json:"suppressions"`
		Baseline     string             `json:"baselineState,omitempty"`
	}
	sarifLocation struct {
		Physical struct {
			Artifact struct {
				URI string `json:"uri"`
			} `json:"artifactLocation"`
			Region struct {
				StartLine int `json:"startLine"`
			} `json:"region"`
		} `json:"physicalLocation"`
	}
	sarifSuppression struct {
		Kind          string `json:"kind"`
		Justification string `json:"justification"`
	}
)

// plain keeps a text from being read as a link or a placeholder (sections 3.11.5 and 3.11.6).
var plain = strings.NewReplacer(`\`, `\\`, "[", `\[`, "]", `\]`, "{", "{{", "}", "}}")

var levels = map[finding.Severity]string{finding.Info: "note", finding.Warning: "warning", finding.Critical: "error"}

// sarifOf leaves out what passes, because viewers show every result as an alert. What is accepted or of the system is suppressed.
func sarifOf(r *audit.Report) sarifLog {
	run := sarifRun{Results: []sarifResult{}, Properties: sarifProof{r.Cluster, r.Who, r.Requests, r.Unread}}
	driver := &run.Tool.Driver
	driver.Name, driver.Version = "fathom", r.Fathom
	for i, c := range r.Checks {
		rule := sarifRule{ID: c.ID, Short: sarifText{c.Heading()}, Full: sarifText{c.Title}, Help: sarifText{plain.Replace(c.Fix)}}
		rule.Properties.Tags = []string{c.Group}
		if r.Since.IsNewCheck(c.ID) { // baselineState has no value for that
			rule.Properties.Tags = append(rule.Properties.Tags, "new-check")
		}
		driver.Rules = append(driver.Rules, rule)
		for _, x := range c.Results {
			if x.Status != audit.Pass && x.Status != audit.NotApplicable {
				s := sarifResultOf(c, x)
				if s.RuleIndex = i; r.Since != nil {
					s.Baseline = map[bool]string{true: "new", false: "unchanged"}[x.New]
				}
				run.Results = append(run.Results, s)
			}
		}
	}
	return sarifLog{"https://json.schemastore.org/sarif-2.1.0.json", "2.1.0", []sarifRun{run}}
}

func sarifResultOf(c audit.Outcome, x audit.Result) sarifResult {
	key := sha256.Sum256([]byte(c.ID + " " + x.Object + " " + x.Field))
	s := sarifResult{RuleID: c.ID, Kind: "fail", Level: levels[c.Level], Suppressions: []sarifSuppression{},
		Message:      sarifText{plain.Replace(joined(" ", joined(": ", joined(" ", x.Object, parenthesized(x.Field)), detail(x)), parenthesized(before("From ", x.Source))))},
		Fingerprints: map[string]string{"fathom/v1": hex.EncodeToString(key[:16])}}
	// GitHub refuses a file with a result that has no place in a file, so each gets a path that is made up.
	at := &s.Locations[0].Physical
	at.Artifact.URI, at.Region.StartLine = "cluster", 1
	for part := range strings.SplitSeq(x.Object, "/") {
		if strings.Trim(part, ".") != "" {
			at.Artifact.URI += "/" + url.PathEscape(part)
		}
	}
	switch {
	case x.Status == audit.Accepted:
		s.Suppressions = []sarifSuppression{{"external", x.Reason}}
	case x.System:
		s.Suppressions = []sarifSuppression{{"external", "a system component"}}
	}
	if x.Status == audit.Unknown {
		s.Kind, s.Level = "open", "none"
	}
	return s
}
