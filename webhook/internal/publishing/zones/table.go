package zones

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
)

// WriteTable writes a table of the zones as of the last synchronization: where each zone is configured, its state, and why it is not
// updated.
func (z *Lister) WriteTable(w io.Writer) error {
	zoning := z.Zoning()
	zones := slices.SortedFunc(maps.Keys(zoning.Of), byViewAndName(z.Views.All))
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "VIEW\tZONE\tSTATE\tFROM\tREASON")
	for _, zone := range zones {
		m := zoning.Of[zone]
		state, reason := m.state(), m.Waits
		if since, why := z.Trouble(zone); since != "" && state == zonePublished {
			state, reason = since, why
		} else if excluded := zone.excludedServers(); len(excluded) > 0 && state == zonePublished {
			state = "degraded since " + Stamp(excluded[0].Since)
			reason = fmt.Sprintf("without %s: %v", excluded[0].Server, excluded[0].Err)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", zone.View.Name, zone.Zone, state, m.source(), reason)
	}
	if z.Found != nil {
		if _, err := z.Found(); err != nil {
			fmt.Fprintf(table, "\nthe list of zones cannot be read: %v\n", err)
		}
	}
	return table.Flush()
}
