package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/token"

	"github.com/spokedns/spokedns/internal/setting"
)

// Mistake is an invalid setting in a configuration file.
type Mistake struct {
	Setting      *setting.Error
	File         string
	Line, Column int // from 1; 0 if the setting has no position in the file
}

// Error returns, for example, `config.yaml:12:9: views[0].zones[1]: "-": must be a domain name`.
func (m *Mistake) Error() string {
	if m.Line == 0 {
		return m.File + ": " + m.Setting.Error()
	}
	return fmt.Sprintf("%s:%d:%d: %s", m.File, m.Line, m.Column, m.Setting.Error())
}

// Unwrap returns the *setting.Error.
func (m *Mistake) Unwrap() error { return m.Setting }

// Mistakes contains all mistakes of a configuration, in the order of the file.
type Mistakes []*Mistake

// maxShown is the maximum number of mistakes in a message. A file that is not a configuration can have thousands.
const maxShown = 50

// Error has one line for each mistake.
func (m Mistakes) Error() string {
	var lines []string
	for _, one := range m[:min(len(m), maxShown)] {
		lines = append(lines, one.Error())
	}
	if more := len(m) - maxShown; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// Unwrap returns the mistakes.
func (m Mistakes) Unwrap() []error {
	out := make([]error, len(m))
	for i, one := range m {
		out[i] = one
	}
	return out
}

// Explain describes an error for a terminal. It counts the mistakes if there are several.
func Explain(err error) string {
	all, ok := errors.AsType[Mistakes](err)
	switch {
	case !ok:
		return err.Error()
	case len(all) > maxShown:
		return fmt.Sprintf("%v\n%d mistakes, of which these are the first %d", all[:maxShown], len(all), maxShown)
	case len(all) > 1:
		return fmt.Sprintf("%v\n%d mistakes", all, len(all))
	}
	return all.Error()
}

// decodeFailure is a mistake found while decoding.
type decodeFailure struct {
	pos         *token.Position
	field       string
	value, want string
}

// mistakes merges the errors of decoding and validation. It skips validation errors of fields that could not be decoded, because they would
// report the same mistake twice. ofFile spells the settings as they were before the expansion.
func (d *decoder) mistakes(name string, expanded *expansion, ofFile setting.Spelling) error {
	var out Mistakes
	f, inFile := expanded.file, spellingBy(expanded.aliases)
	add := func(pos *token.Position, e *setting.Error) {
		m := &Mistake{Setting: e, File: name}
		if pos != nil {
			m.Line = pos.Line
			m.Column = pos.Column
		}
		out = append(out, m)
	}
	for _, w := range d.failures {
		e := &setting.Error{Field: w.field, Value: w.value, Want: w.want}
		add(w.pos, settingErrors(ofFile.Apply(e))[0])
	}
	for _, e := range settingErrors(errors.Join(expanded.errs...)) {
		if !d.isUndecoded(e.Field) {
			add(d.positionOf(e.Field), settingErrors(ofFile.Apply(e))[0])
		}
	}

	seemsUnreached := d.seeminglyUnreachedRules(f.Views, inFile)
	for _, e := range settingErrors(f.Validate()) {
		if field := inFile.Of(e.Field); !d.isUndecoded(field) && !seemsUnreached[field] {
			add(d.positionOf(field), e)
		}
	}
	if len(out) == 0 {
		return nil
	}
	slices.SortStableFunc(out, func(a, b *Mistake) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return out
}

// isUndecoded reports whether the name of a field is misspelt, or decoding has found a mistake in, above or below it.
func (d *decoder) isUndecoded(field string) bool {
	overlaps := func(w decodeFailure) bool { return within(field, w.field) || within(w.field, field) }
	return slices.ContainsFunc(d.failures, overlaps) || slices.Contains(d.meant, field)
}

// seeminglyUnreachedRules returns the paths of rules that only seem unreachable because the match of an earlier rule could not be decoded.
func (d *decoder) seeminglyUnreachedRules(views []View, inFile setting.Spelling) map[string]bool {
	paths := map[string]bool{}
	for i, v := range views {
		pathOf := func(rule int) string { return inFile.Of(fmt.Sprintf("views[%d].rules[%d]", i, rule)) }
		catchAll := v.CatchAll()
		if catchAll < 0 || !d.isUndecoded(pathOf(catchAll)+".match") {
			continue
		}
		for later := catchAll + 1; later < len(v.Rules); later++ {
			paths[pathOf(later)] = true
		}
	}
	return paths
}

// positionOf returns the position of a field, or of the nearest outer field that has one.
func (d *decoder) positionOf(field string) *token.Position {
	for field != "" {
		if pos := d.places[field]; pos != nil {
			return pos
		}
		endOfOuter := strings.LastIndexAny(field, ".[")
		if endOfOuter < 0 {
			break
		}
		field = field[:endOfOuter]
	}
	return nil
}

// within reports whether a field is equal to outer or below it.
func within(field, outer string) bool {
	rest, ok := strings.CutPrefix(field, outer)
	isAtBoundary := rest == "" || rest[0] == '.' || rest[0] == '['
	return ok && isAtBoundary
}

// settingErrors returns all *setting.Error values in err's tree. Other errors are converted to one without a field.
func settingErrors(err error) []*setting.Error {
	switch e := err.(type) { //nolint:errorlint // the tree is walked node by node
	case nil:
		return nil
	case *setting.Error:
		return []*setting.Error{e}
	case interface{ Unwrap() []error }:
		var out []*setting.Error
		for _, sub := range e.Unwrap() {
			out = append(out, settingErrors(sub)...)
		}
		return out
	}
	if e, ok := errors.AsType[*setting.Error](err); ok {
		return []*setting.Error{e}
	}
	return []*setting.Error{{Want: err.Error()}}
}
