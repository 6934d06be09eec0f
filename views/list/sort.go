package list

import (
	"slices"

	"fathom/internal/config/remember"
	"fathom/internal/config/settings"
	"fathom/keymap"
)

// resort performs the intents that change the order or the visible columns, and remembers the result. It returns false for other intents.
func (p *Pane) resort(in keymap.Intent) bool {
	if !p.rearrange(in) {
		return false
	}
	p.remember()
	return true
}

func (p *Pane) remember() {
	p.Env.Memory.SetList(remember.List{View: p.Opened.View, Sort: p.sort, Desc: p.desc, Wide: p.wide})
}

// SortBy sorts by a column. If desc, the largest value is the first.
func (p *Pane) SortBy(key string, desc bool) {
	if p.into != nil {
		p.into.SortBy(key, desc)
		return
	}

	p.sort, p.desc = key, desc
	p.reorder()
	p.remember()
}

// sortAs sorts the rows as the user's configuration says. It returns false if that says nothing, or names a column that the
// list does not have.
func (p *Pane) sortAs(s settings.Sort) bool {
	i := slices.IndexFunc(p.decl.Columns, func(c Column) bool { return c.isCalled(s.By) })
	if i >= 0 {
		p.sort, p.desc = p.decl.Columns[i].Key, s.Desc
	}
	return i >= 0
}

func (p *Pane) reorder() {
	p.Arrange()
	p.resorted = true
	p.requery(false)
}

func (p *Pane) rearrange(in keymap.Intent) bool {
	keys := []string{""}
	for _, c := range p.cols {
		keys = append(keys, c.Key)
	}
	at := max(0, slices.Index(keys, p.sort))
	pick := func(want ...string) {
		for _, k := range want {
			if slices.Contains(keys, k) {
				p.sort, p.desc = k, p.sort == k && !p.desc
				return
			}
		}
	}
	switch in {
	case keymap.SortNext:
		p.sort, p.desc = keys[(at+1)%len(keys)], false
	case keymap.SortPrev:
		p.sort, p.desc = keys[(at+len(keys)-1)%len(keys)], false
	case keymap.SortReverse:
		if p.desc = !p.desc; p.sort == "" && p.decl.Order == nil {
			p.sort = "name"
		}
	case keymap.SortName:
		pick("name")
	case keymap.SortAge:
		key := p.ageColumn()
		p.desc = p.sort == key && !p.desc
		p.sort = key
	case keymap.SortStatus:
		if verdict := p.column("verdict"); verdict != nil && verdict.rules {
			pick("verdict")
		} else {
			pick("status", "state", "phase", "type", "verdict")
		}
		p.desc = false // the worst first, whatever the order was
	case keymap.Wide:
		p.wide = !p.wide
		p.Arrange()
		return true
	default:
		return false
	}
	p.reorder()
	return true
}

// ageColumn returns the key of AGE or of the column that stands for it, such as SINCE, or "". A visible one is preferred.
func (p *Pane) ageColumn() string {
	for _, columns := range [][]Column{p.cols, p.decl.Columns} {
		for _, key := range []string{"createdAt", "lastSeen", "age", "since"} {
			if slices.ContainsFunc(columns, func(c Column) bool { return c.Key == key && !c.Data }) {
				return key
			}
		}
	}

	if i := slices.IndexFunc(p.cols, func(c Column) bool { return c.ages }); i >= 0 {
		return p.cols[i].Key
	}

	return ""
}
