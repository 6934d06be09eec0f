package stored

import (
	"reflect"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/util/jsonpath"

	"fathom/watchers"
	"fathom/watchers/feed"
)

// table gives objects without typed rows the cells that an API server would print. It is not safe for concurrent use.
type table struct {
	of      *resource
	columns []feed.TableColumn
	values  []func(*unstructured.Unstructured) watchers.Cell // of the columns after the name
}

func newTable(r *resource, version string) *table {
	t := &table{of: r, columns: []feed.TableColumn{{Name: "Name", Type: "string", Format: "name"}}}
	if !r.alike {
		version = r.Version
	}
	for _, c := range r.columns[version] {
		t.add(feed.TableColumn{Name: c.Name, Type: c.Type, Format: c.Format, Priority: c.Priority, Description: watchers.DescribesPath + c.JSONPath}, atPath(c.JSONPath, c.Type))
	}
	for _, c := range builtInColumns[r.FullName()] {
		t.add(feed.TableColumn{Name: c.name, Type: c.kind, Priority: c.priority}, func(o *unstructured.Unstructured) watchers.Cell {
			s := c.text(o)
			if n, err := strconv.ParseInt(s, 10, 64); err == nil && c.kind == "integer" {
				return n
			}
			return s
		})
	}
	return t
}

func (t *table) add(c feed.TableColumn, value func(*unstructured.Unstructured) watchers.Cell) {
	t.columns, t.values = append(t.columns, c), append(t.values, value)
}

func (t *table) cells(obj []byte) ([]watchers.Cell, error) {
	o, err := watchers.Unstructured(obj)
	if err != nil {
		return nil, err
	}
	cells := []watchers.Cell{o.GetName()}
	for _, value := range t.values {
		cells = append(cells, value(o))
	}
	return cells, nil
}

// sealed returns the cells of an object that is encrypted.
func (t *table) sealed(kv keyValue) []watchers.Cell {
	_, name := t.of.nameOf(kv.key)
	provider, _ := sealedWith(kv.value)
	return []watchers.Cell{name, "encrypted (" + provider + ")"}
}

// atPath returns the value of a printer column as the API server finds it (apiextensions-apiserver,
// pkg/registry/customresource/tableconvertor): the first match, and nothing if that has another type than the column.
func atPath(path, kind string) func(*unstructured.Unstructured) watchers.Cell {
	p := jsonpath.New(path).AllowMissingKeys(true)
	invalid := p.Parse("{"+path+"}") != nil
	return func(o *unstructured.Unstructured) watchers.Cell {
		if invalid {
			return nil
		}
		found, err := p.FindResults(o.Object)
		if err != nil || len(found) == 0 || len(found[0]) == 0 {
			return nil
		}
		value := found[0][0].Interface()
		whole, isWhole := value.(int64)
		number, isNumber := value.(float64)
		_, isBool := value.(bool)
		_, isText := value.(string)
		var text strings.Builder
		switch {
		case kind == "string" && p.PrintResults(&text, []reflect.Value{reflect.ValueOf(value)}) == nil:
			return text.String()
		case kind == "integer" && isNumber:
			return int64(number)
		case kind == "number" && isWhole:
			return float64(whole)
		case kind == "integer" && isWhole, kind == "number" && isNumber, kind == "boolean" && isBool, kind == "date" && isText:
			return value
		}
		return nil
	}
}
