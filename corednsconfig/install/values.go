package install

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Place contains the values of the placeholders for one cluster.
type Place struct {
	ClusterName, ClusterNamespace   string
	Environment                     string
	ProviderName, ProviderNamespace string
}

// placeholders returns the values by placeholder.
func (p Place) placeholders() map[string]string {
	return map[string]string{
		"<cluster.name>": p.ClusterName, "<cluster.namespace>": p.ClusterNamespace, "<environment>": p.Environment,
		"<provider.name>": p.ProviderName, "<provider.namespace>": p.ProviderNamespace,
	}
}

// placeholderPattern also matches unknown placeholders, so that they are reported.
func placeholderPattern() *regexp.Regexp { return regexp.MustCompile(`<[A-Za-z][A-Za-z0-9._-]*>`) }

// ValuesError is an error in the values.
type ValuesError struct {
	// Path of the value: "values.externalDNS.extraArgs[1]".
	Path string
	// Problem describes the error, and what is valid.
	Problem string
}

func (e *ValuesError) Error() string { return e.Path + ": " + e.Problem }

// Values parses the values of an install from JSON, and replaces the placeholders. Only strings are replaced, after
// parsing, so a replacement cannot change the structure. Keys are not changed. The returned error joins a [ValuesError]
// for each problem.
func Values(raw []byte, place Place) (map[string]any, error) {
	values := map[string]any{}
	if len(bytes.TrimSpace(raw)) > 0 {
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		if err := d.Decode(&values); err != nil {
			return nil, &ValuesError{"values", "must be an object: " + err.Error()}
		}
		if _, err := d.Token(); !errors.Is(err, io.EOF) {
			return nil, &ValuesError{"values", "must be one object with nothing after it"}
		}
	}
	s := substitution{replacements: place.placeholders(), pattern: placeholderPattern()}
	out, _ := s.value("values", values).(map[string]any)
	if len(s.errs) > 0 {
		return nil, errors.Join(s.errs...)
	}
	return out, nil
}

type substitution struct {
	replacements map[string]string
	pattern      *regexp.Regexp
	errs         []error
}

func (s *substitution) value(path string, v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for _, key := range slices.Sorted(maps.Keys(v)) {
			out[key] = s.value(path+"."+key, v[key])
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i := range v {
			out[i] = s.value(fmt.Sprintf("%s[%d]", path, i), v[i])
		}
		return out
	case string:
		return s.text(path, v)
	case json.Number:
		return s.number(path, v)
	}
	return v
}

func (s *substitution) text(path, text string) string {
	return s.pattern.ReplaceAllStringFunc(text, func(word string) string {
		value, known := s.replacements[word]
		switch {
		case !known:
			s.addError(path, "%s is no placeholder: must be one of %s", word, strings.Join(slices.Sorted(maps.Keys(s.replacements)), ", "))
		case value == "":
			s.addError(path, "placeholder %s has no value in this cluster", word)
		case len(validation.IsDNS1123Subdomain(value)) > 0:
			s.addError(
				path,
				"placeholder %s has the value %q in this cluster: must be lower-case letters, digits, hyphens and dots, as in a domain name",
				word, value,
			)
		}
		return value
	})
}

// number returns integers as int64, because a template would print a large float64 as 1e+06.
func (s *substitution) number(path string, n json.Number) any {
	if whole, err := n.Int64(); err == nil {
		return whole
	}
	f, err := n.Float64()
	if err != nil {
		s.addError(path, "%s: must be a number of at most 64 bits", n)
	}
	return f
}

func (s *substitution) addError(path, format string, args ...any) {
	s.errs = append(s.errs, &ValuesError{path, fmt.Sprintf(format, args...)})
}
