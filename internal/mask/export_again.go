package mask

// An object may repeat a password of one that comes after it. Whoever exports objects therefore holds them back until
// all are masked, and passes them a second time.

// MayRepeatLate is a fast test whether [Exporter.ObjectAgain] may change an object, which is given as JSON.
func (e *Exporter) MayRepeatLate(encoded string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.prepare()

	return e.lateSieve.mayRepeat(encoded, hasEncoding&^hasEscape|hasNonASCII)
}

// ObjectAgain masks what [Exporter.LearnMasked] has learned in an object that [Exporter.Object] has masked before that.
func (e *Exporter) ObjectAgain(object map[string]any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.prepare()

	x := objectExport{Exporter: e, object: object, custom: isCustomResource(object), own: e.late, again: true}
	x.nodes = x.nodes[:0]
	x.collectFields(object, &node{})

	for i := range x.nodes {
		_, isText := x.nodes[i].get().(string)
		x.nodes[i].done = !isText
	}
	x.maskNodes()
}
