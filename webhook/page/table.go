package page

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/status"
)

// table has a row for each host name of a page, and a column for each view.
type table struct {
	Views []string
	Rows  []row
}

type row struct {
	Host   string
	ByView map[string]*status.Name // without the views that do not have the name
}

func (a All) table() (t table) {
	for _, b := range a.Health.Backends {
		if a.Query.View == "" || a.Query.View == b.View {
			t.Views = append(t.Views, b.View)
		}
	}
	byHost := map[string]map[string]*status.Name{}
	for _, n := range slices.Concat(a.Listing.Names, a.InOtherViews) {
		if !slices.Contains(t.Views, n.View) { // a Source does not have to report its backends
			t.Views = append(t.Views, n.View)
		}
		if byHost[n.Host] == nil {
			byHost[n.Host] = map[string]*status.Name{}
			t.Rows = append(t.Rows, row{n.Host, byHost[n.Host]})
		}
		byHost[n.Host][n.View] = &n
	}
	return t
}

// counts returns the numbers of host names. If the Source does not provide them, a name counts once in each view.
func (a All) counts() status.HostCounts {
	if a.Hosts.All == nil {
		return status.HostCounts{Found: a.Found, Before: a.Before, States: a.States, All: a.Names.All}
	}
	return a.Hosts
}
