package list

import "time"

// unattendedAfter leaves time to read what is on screen.
const unattendedAfter = 2 * time.Minute

// scrollBackIfUnattended keeps the cursor from taking the screen along to the rows of [Spec.Over].
func (p *Pane) scrollBackIfUnattended() (changed bool) {
	if p.decl.Over == nil {
		return false
	}

	now := p.Env.Now()
	if now.Sub(p.moved) < unattendedAfter || now.Sub(p.visited) < unattendedAfter {
		return false
	}

	return p.Table.ScrollBack(func(i int) bool { return p.decl.Over(p.Shown.Row(i)) })
}
