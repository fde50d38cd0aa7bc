package preview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/view"
)

// maxDroppedWarnings is for how many names of a view that are published despite a dropped object a plan has a warning each.
const maxDroppedWarnings = 20

// warnings returns what a reviewer must check: names that become public, names that are published although an object with the name is
// dropped, and the warnings about the configuration.
func (p *Plan) warnings() (all []string) {
	for i := range p.Views {
		v := &p.Views[i]
		var public, despite []string
		for j := range v.Names {
			n := &v.Names[j]
			if v.makesPublic(n) {
				public = append(public, n.Host)
			}
			if len(n.Dropped) > 0 && hasAddress(n.After) {
				others := slices.DeleteFunc(slices.Clone(n.Claims), func(object string) bool { return slices.Contains(n.Dropped, object) })
				despite = append(despite, fmt.Sprintf("view %s drops %s, but publishes its name %s for %s",
					v.Name, strings.Join(n.Dropped, ", "), n.Host, cmp.Or(strings.Join(others, ", "), "another object")))
			}
		}
		if len(public) > 0 {
			all = append(all, fmt.Sprintf("%s PUBLIC in view %s: %s",
				Counted(len(public), "name becomes", "names become"), v.Name, strings.Join(public, ", ")))
		}
		if more := len(despite) - maxDroppedWarnings; more > 1 {
			despite = append(despite[:maxDroppedWarnings], fmt.Sprintf("view %s publishes %d more names of objects that it drops", v.Name, more))
		}
		all = append(all, despite...)
	}
	return append(all, p.Warnings...)
}

// makesPublic reports whether the view is public, and a name is new in it or gets its first address.
func (v *View) makesPublic(n *Name) bool {
	return v.Public && (n.Action == Create || n.Action == Change && !hasAddress(n.Before) && hasAddress(n.After))
}

func hasAddress(records []view.Record) bool {
	return slices.ContainsFunc(records, func(r view.Record) bool { return r.Type == "A" || r.Type == "AAAA" || r.Type == "CNAME" })
}
