package watchers

import (
	"reflect"

	"fathom/watchers/feed"
)

// byType are the kinds by the type of their objects.
var byType = func() map[reflect.Type]*kind {
	m := map[reflect.Type]*kind{}
	for _, k := range kinds {
		m[reflect.TypeOf(k.empty())] = k
	}
	return m
}()

// Project makes the row of an object that is decoded already.
func (p *Projector) Project(obj any) (feed.Row, bool) {
	k, ok := byType[reflect.TypeOf(obj)]
	if !ok {
		return nil, false
	}
	return k.row(p, obj.(message)), true
}

// sharing is where the rows that tests make share their strings.
var sharing = NewProjector()

// rowOf is the row of an object.
func rowOf(obj any) feed.Row {
	row, _ := sharing.Project(obj)
	return row
}
