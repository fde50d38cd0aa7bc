package config

import (
	"encoding"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/spokedns/spokedns/internal/secret"

	"github.com/spokedns/spokedns/internal/setting"
)

// YAML returns the configuration as an equivalent file, in which defaults are included and secrets are replaced by Redacted. Empty
// settings are omitted if they are empty by default, and so are those that the program chooses by itself.
func (f *File) YAML() (string, error) {
	stated := *f
	stated.Views = slices.Clone(f.Views)
	for i, v := range stated.Views {
		if v.HasDefaultAddresses { // as a setting, it would delete the records that the default keeps
			stated.Views[i].Addresses = nil
		}
	}
	out, err := yaml.MarshalWithOptions(encode(reflect.ValueOf(&stated)), yaml.IndentSequence(true))
	return string(out), err
}

// Rule returns the n-th rule of a view as YAML, without secrets. n begins at 1. It returns "" if the rule does not exist.
func (f *File) Rule(view string, n int) string {
	i := slices.IndexFunc(f.Views, func(v View) bool { return v.Name == view })
	if i < 0 || n < 1 || n > len(f.Views[i].Rules) {
		return ""
	}
	rule := f.Views[i].Rules[n-1]
	out, err := yaml.MarshalWithOptions(encode(reflect.ValueOf(rule)), yaml.IndentSequence(true))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}

// encode converts a value for the YAML library. The decoder reads the result as the same value, except for secrets.
func encode(v reflect.Value) any {
	if s, ok := v.Interface().(Section); ok {
		if s.Settings == nil {
			return nil
		}
		return yaml.MapSlice{{Key: s.Kind, Value: encode(reflect.ValueOf(s.Settings))}}
	}
	if m, ok := v.Interface().(encoding.TextMarshaler); ok {
		text, err := m.MarshalText()
		if err == nil {
			return string(text)
		}
	}
	if d, ok := v.Interface().(time.Duration); ok {
		return shortDuration(d)
	}

	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return nil
		}
		return encode(v.Elem())
	case reflect.Struct:
		out := yaml.MapSlice{}
		for _, f := range Fields(v.Type()) {
			field := v.FieldByIndex(f.Index)
			if item, ok := encodeField(f, field); ok {
				out = append(out, yaml.MapItem{Key: f.Name, Value: item})
			}
		}
		return out
	case reflect.Slice:
		out := make([]any, v.Len())
		for i := range out {
			out[i] = encode(v.Index(i))
		}
		return out
	case reflect.Map:
		out := yaml.MapSlice{}
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		for _, k := range keys {
			out = append(out, yaml.MapItem{Key: k.String(), Value: encode(v.MapIndex(k))})
		}
		return out
	case reflect.String:
		return secret.Shown("", v.String())
	}
	return v.Interface()
}

// encodeField encodes one setting. It returns false if the setting can be omitted.
func encodeField(f Field, v reflect.Value) (any, bool) {
	if f.Automatic {
		return encode(v), v.Interface() != setting.Automatic
	}
	isStruct := v.Kind() == reflect.Struct && !setting.IsText(v.Type())
	if v.IsZero() && f.Default == "" && !isStruct {
		return nil, false
	}
	if f.Secret || v.Type() == reflect.TypeFor[string]() {
		return secret.Shown(f.Name, v.String()), true
	}
	item := encode(v)
	if m, ok := item.(yaml.MapSlice); ok && len(m) == 0 && isStruct {
		return nil, false // all settings in it are omitted
	}
	return item, true
}

// shortDuration formats a duration without the zero units of time.Duration.String: "5m", not "5m0s".
func shortDuration(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
