package doctor

import (
	"fmt"
	"maps"
	"slices"
)

// maxFindings is the number of different problems of one check that get a line.
const maxFindings = 15

// findings has the objects or names that have each problem.
type findings map[string][]string

// add adds a problem, unless it is "".
func (f findings) add(subject, problem string) {
	if problem != "" {
		f[problem] = append(f[problem], subject)
	}
}

// report adds a line for each problem.
func (f findings) report(r *report, s status, check, fix string) {
	for i, problem := range slices.Sorted(maps.Keys(f)) {
		if i == maxFindings {
			r.add(s, check, fmt.Sprintf("%d more lines of this check are not shown", len(f)-i), fix)
			return
		}
		subjects := slices.Compact(slices.Sorted(slices.Values(f[problem])))
		subject := subjects[0]
		if len(subjects) > 1 {
			subject += fmt.Sprintf(" and %d more", len(subjects)-1)
		}
		r.add(s, check, subject+": "+problem, fix)
	}
}
