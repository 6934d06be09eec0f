package dumpfile

import (
	"fmt"
	"slices"
	"strings"

	"fathom/internal/coverage"
	"fathom/internal/figure"
)

// maxExposures is how many exposed passwords get a warning of their own.
const maxExposures = 10

// Warnings names the secrets that are, or may be, readable in the archive. It quotes none.
func (r Result) Warnings() (warnings []string) {
	if slices.ContainsFunc(r.Gaps, func(gap coverage.Gap) bool { return gap.Resource == secretsResource }) {
		warnings = append(warnings, "some or all Secrets could not be read, so copies of their values in objects and logs may not be masked")
	}

	for i, exposure := range r.Masked.Exposures {
		if i == maxExposures {
			return append(warnings, figure.IsAre(len(r.Masked.Exposures)-i, "more password")+" in names, labels or images")
		}
		warnings = append(warnings, fmt.Sprintf("a password from %s also appears in %s; names, labels and images are not masked",
			exposure.Source, exposure.Place))
	}

	return warnings
}

// DescribeMasking says what was masked and what to review, in one line each.
func (r Result) DescribeMasking(o Options) string {
	masked := []string{
		figure.Plural(r.Masked.SecretValues, "Secret value"),
		figure.Plural(r.Masked.Recognised, "field") + " with credentials or hashes",
		figure.Count(r.Masked.Suspected) + " with copies, likely secrets or binary data",
	}
	review := []string{"names", "labels", "images", "addresses", "event and status messages"}

	if o.Strict {
		masked = append(masked, figure.Count(r.Masked.Strict)+" more for --strict")
	}
	if r.Logs > 0 {
		masked = append(masked, "parts of "+figure.Plural(r.Masked.LogLines, "log line"))
		review = append(review, figure.Plural(r.Logs, "log"))
	}

	text := "Masked " + strings.Join(masked, "; ") + ".\nReview before sharing: " + strings.Join(review, ", ")
	if !o.Strict {
		text += "; also ConfigMaps, environment values, arguments, annotations and custom resources, which --strict masks"
	}
	if o.Selection != "" {
		text += ". Values of Secrets in other namespaces were not searched for"
	}

	return text + "."
}
