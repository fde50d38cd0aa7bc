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
	memberships := z.Zoning().Of
	zones := slices.SortedFunc(maps.Keys(memberships), byViewAndName(z.Views.All))
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "VIEW\tZONE\tSTATE\tFROM\tREASON")
	for _, zone := range zones {
		membership := memberships[zone]
		state, reason := membership.state(), membership.Waits
		// A published zone shows its problem instead, if it has one: it cannot be read, or one of its servers is excluded.
		if outage, why := z.Trouble(zone); outage != "" && state == zonePublished {
			state, reason = outage, why
		} else if excluded := zone.excludedServers(); len(excluded) > 0 && state == zonePublished {
			state = "degraded since " + Stamp(excluded[0].Since)
			reason = fmt.Sprintf("without %s: %v", excluded[0].Server, excluded[0].Err)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", zone.View.Name, zone.Zone, state, membership.source(), reason)
	}
	if findZones := z.Found; findZones != nil { // nil if all zones are in the configuration
		if _, err := findZones(); err != nil {
			fmt.Fprintf(table, "\nthe list of zones cannot be read: %v\n", err)
		}
	}
	return table.Flush()
}
