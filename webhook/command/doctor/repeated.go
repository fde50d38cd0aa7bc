package doctor

import "slices"

// viewHost is a name in a view. Without a view, it stands for all views.
type viewHost struct{ view, host string }

// markExplained records that a warning of the report says why these names are not published as requested.
func (r *report) markExplained(hosts ...string) {
	for _, host := range hosts {
		r.explained = append(r.explained, viewHost{r.view, host})
	}
}

// withoutRepeated removes the leader's warnings about names whose cause the report has, so that one cause has one line.
func (r *report) withoutRepeated(leader []result) []result {
	explained := map[viewHost]bool{}
	for _, name := range r.explained {
		explained[name] = true
	}
	return slices.DeleteFunc(leader, func(c result) bool {
		isNew := func(host string) bool { return !explained[viewHost{c.View, host}] && !explained[viewHost{host: host}] }
		return c.Status == warning && len(c.Hosts) > 0 && !slices.ContainsFunc(c.Hosts, isNew)
	})
}
