package config

import (
	"reflect"
	"strings"

	"github.com/spokedns/spokedns/internal/secret"
)

// Field describes one setting of a struct, according to its tags. Decoding, printing and the reference in docs/configuration.md all use it.
type Field struct {
	Name    string // the YAML key
	Help    string // description for users
	Default string // default value; empty if that is the zero value
	Index   []int  // for reflect.Value.FieldByIndex
	Type    reflect.Type
	Secret  bool // never printed

	Automatic bool // the default is setting.Automatic
}

// Fields returns the settings of a struct type in order, including those of inlined structs. Fields without a yaml tag are not settings.
func Fields(t reflect.Type) []Field {
	var out []Field
	for i := range t.NumField() {
		f := t.Field(i)
		name, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if strings.Contains(options, "inline") {
			for _, sub := range Fields(f.Type) {
				sub.Index = append([]int{i}, sub.Index...)
				out = append(out, sub)
			}
			continue
		}
		if name == "" || name == "-" || !f.IsExported() {
			continue
		}
		_, automatic := f.Tag.Lookup("automatic")
		out = append(out, Field{
			Name:    name,
			Help:    f.Tag.Get("help"),
			Default: f.Tag.Get("default"),
			Index:   f.Index,
			Type:    f.Type,
			Secret:  f.Type.Kind() == reflect.String && secret.Named(name),

			Automatic: automatic,
		})
	}
	return out
}

func fieldNames(fields []Field) (names []string) {
	for _, f := range fields {
		names = append(names, f.Name)
	}
	return names
}
