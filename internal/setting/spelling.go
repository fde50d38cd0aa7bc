package setting

import (
	"errors"
	"regexp"
)

// Spelling returns the path of a setting as the user wrote it, if the configuration was generated from something else, such as the values
// of a chart. The nil Spelling leaves all paths as they are.
type Spelling func(path string) string

// Of returns a path as the user wrote it.
func (s Spelling) Of(path string) string {
	if s == nil {
		return path
	}
	return s(path)
}

var pathInView = regexp.MustCompile(`\bviews\[\d+\](\.\w+|\[\d+\])*`)

// Apply returns an error in which each *Error, also a joined one, names settings as the user wrote them. Its Field stays the same.
func (s Spelling) Apply(err error) error {
	if s == nil {
		return err
	}
	switch e := err.(type) { //nolint:errorlint // the tree is rebuilt node by node
	case *Error:
		spelled := *e
		spelled.Want = pathInView.ReplaceAllStringFunc(e.Want, s)
		if written := s(e.Field); written != e.Field {
			spelled.Written = written
		}
		return &spelled
	case interface{ Unwrap() []error }:
		return errors.Join(s.ApplyAll(e.Unwrap())...)
	}
	return err
}

// ApplyAll is Apply for each of some errors.
func (s Spelling) ApplyAll(errs []error) (spelled []error) {
	for _, err := range errs {
		spelled = append(spelled, s.Apply(err))
	}
	return spelled
}
