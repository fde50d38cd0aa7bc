package finding

import (
	"fmt"
	"maps"
	"slices"
)

// Summary has the objects or names that have each problem.
type Summary map[string][]string

// Add adds a problem, unless it is "".
func (s Summary) Add(subject, problem string) {
	if problem != "" {
		s[problem] = append(s[problem], subject)
	}
}

// Lines returns a line for each problem, with its first subject.
func (s Summary) Lines() (lines []string) {
	for _, problem := range slices.Sorted(maps.Keys(s)) {
		subjects := slices.Compact(slices.Sorted(slices.Values(s[problem])))
		subject := subjects[0]
		if len(subjects) > 1 {
			subject += fmt.Sprintf(" and %d more", len(subjects)-1)
		}
		lines = append(lines, subject+": "+problem)
	}
	return lines
}
