package list

// LinesUsed implements pane.Measurer.
func (p *Pane) LinesUsed() int {
	const header = 1

	lines := header + p.Shown.Len()
	return p.top + lines + WholeLines(lines)
}

// HasDeclaredOrder reports whether the rows on screen are sorted as the view declares, also in a merged list.
func (p *Pane) HasDeclaredOrder() bool {
	if p.into != nil {
		return p.into.HasDeclaredOrder()
	}

	return p.sort == p.decl.Sort && p.desc == p.decl.Desc
}
