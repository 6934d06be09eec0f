package list

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"fathom/views/filter"
)

// takesUnit reports whether the word after a condition belongs to its value, as in "mem>300 Mi" and "age<1h 30m".
func (p *Pane) takesUnit(t filter.Term, word string) bool {
	t.Value += word
	c := p.columnFor(t)
	if c == nil || isDigit(word[0]) && (!c.ages || isDigit(t.Value[len(t.Value)-len(word)-1])) {
		return false
	}
	if _, err := c.limit(t.Value); err != nil {
		return false
	}
	counts := c.Alphabet != "" && !strings.Contains(c.Alphabet, "m") // "restarts>1 db" looks for db
	return !counts || word == "%"
}

// hint says how to write a filter that has found nothing, if it looks like a condition on a column that it is not.
func (p *Pane) hint() string {
	for _, m := range filter.AlmostTerm.FindAllStringSubmatch(p.Expr.String(), -1) {
		isTerm := slices.ContainsFunc(p.Expr.Terms, func(t filter.Term) bool { return t.Key == m[1] && t.Value != "" })
		if !isTerm && p.columnFor(filter.Term{Key: m[1]}) != nil {
			return fmt.Sprintf("to filter on that column, use /%s=VALUE", m[1])
		}
	}
	for _, t := range p.Expr.Terms {
		if strings.Contains(t.Value, ",") {
			return fmt.Sprintf("to match any of several values, use /%s=%s", t.Key, strings.ReplaceAll(t.Value, ",", "|"))
		}
	}
	return ""
}

// Doubt says what may be wrong with a filter that was accepted, or returns "".
func (p *Pane) Doubt() string {
	switch {
	case p.lacking != "":
		return fmt.Sprintf("no %s. Columns: %s", p.lacking, strings.Join(p.columnNames(), ", "))
	case p.Shown.Len() == 0 && p.Shown.Total > 0:
		return p.hint()
	}
	return ""
}

// limit is what a condition compares with. "5m" is both an amount and an age; the cell decides.
type limit struct {
	amount, seconds float64
	isAmount, isAge bool
}

var (
	amountShape = regexp.MustCompile(`^([-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?)(.*)$`)
	sizeUnit    = regexp.MustCompile(`^([kmgtpe])(i?)b?$`)
	sizeTitle   = regexp.MustCompile(`^(MEM|CAPACITY|SIZE|STORAGE)`)
	commaNumber = regexp.MustCompile(`^\d+,\d+\pL*%?$`)
	agePart     = regexp.MustCompile(`^(\d+\.?\d*|\.\d+)(?i:(s)(?:ec(?:ond)?s?)?|(m)in(?:ute)?s?|(?-i:(m))|(h)(?:(?:ou)?rs?)?|(d)(?:ays?)?|(w)(?:eeks?)?|(y)(?:ears?)?)`)
	ageUnits    = map[string]float64{"s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400, "y": 365 * 86400}
)

// fewestMistaken is from where on a number of cores is more likely one of millicores, as k9s shows them.
const fewestMistaken = 100

// limit reads a value as people write it for the column: 300mi is 300Mi, and 300M of CPU is 300m. It refuses a number
// that would mean something else than it seems to.
func (c *Column) limit(value string) (l limit, err error) {
	value = strings.Trim(value, `"`)
	if commaNumber.MatchString(value) {
		return l, fmt.Errorf("write %s or %s, without a comma", strings.Replace(value, ",", ".", 1), strings.Replace(value, ",", "", 1))
	}
	cores, size := c.unit() > 1, strings.HasSuffix(c.Key, "Bytes") || sizeTitle.MatchString(c.Title)
	if !cores && !size {
		l.seconds, l.isAge = typedAge(value)
	}
	m := amountShape.FindStringSubmatch(value)
	if c.ages || m == nil {
		m = []string{"", "", "?"}
	}
	n, _ := strconv.ParseFloat(m[1], 64)
	example, unit := "5, 80% or 1.5Gi", strings.ToLower(m[2])
	u := sizeUnit.FindStringSubmatch(unit)
	l.amount = n
	switch {
	case c.ages:
		example = "90s, 15m, 2h or 3d"
	case cores && unit == "" && n >= fewestMistaken:
		return l, fmt.Errorf("missing unit: use %sm or %scores", value, value)
	case cores:
		if example = "250m or 1.5"; unit == "m" {
			l.amount /= 1000
		}
		l.isAmount = slices.Contains([]string{"", "m", "core", "cores"}, unit)
	case size && unit == "" && n > 0 && n < 1<<20 && strings.HasPrefix(c.Title, "MEM"):
		return l, fmt.Errorf("missing unit: use a value such as %sMi", value)
	case u != nil && (size || m[2] != "m"):
		suffix := strings.ToUpper(u[1]) + u[2]
		if suffix == "K" {
			suffix = "k"
		}
		q, err := apiresource.ParseQuantity("1" + suffix)
		l.amount, l.isAmount = n*q.AsApproximateFloat64(), err == nil
	case size:
		example, l.isAmount = "500Mi or 1.5Gi", slices.Contains([]string{"", "b", "bytes"}, unit)
	case m[1] != "":
		l.amount, l.isAmount = amount(value, false)
	}
	if !l.isAmount && !l.isAge {
		return l, fmt.Errorf("%q is not a number; use a value such as %s", value, example)
	}
	return l, nil
}

// typedAge reads an age such as 90s, 1.5h, 1h30m or 2days, in seconds. A capital M could be months, and is none.
func typedAge(s string) (seconds float64, ok bool) {
	before := 0.0
	for s != "" {
		m := agePart.FindStringSubmatch(s)
		if m == nil {
			return 0, false
		}
		n, _ := strconv.ParseFloat(m[1], 64)
		unit := ageUnits[strings.ToLower(strings.Join(m[2:], ""))]
		if ok && unit >= before {
			return 0, false
		}
		seconds, before, ok, s = seconds+n*unit, unit, true, s[len(m[0]):]
	}
	return seconds, ok
}
