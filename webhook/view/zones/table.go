package zones

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
)

// Table has the zones as of the last synchronization.
type Table struct {
	Rows []TableRow
	Note string // why zones may be missing
}

// TableRow says where a zone is configured, what its state is, and why it is not updated.
type TableRow struct{ View, Zone, State, From, Reason string }

// Write writes the table as text.
func (t Table) Write(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "VIEW\tZONE\tSTATE\tFROM\tREASON")
	for _, r := range t.Rows {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", r.View, r.Zone, r.State, r.From, r.Reason)
	}
	if t.Note != "" {
		fmt.Fprintf(table, "\n%s\n", t.Note)
	}
	return table.Flush()
}

// Table returns the present Table.
func (z *Lister) Table() (t Table) {
	memberships := z.Zoning().Of
	zones := slices.SortedFunc(maps.Keys(memberships), byViewAndName(z.Views.All))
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
		t.Rows = append(t.Rows, TableRow{zone.View.Name, zone.Zone, state, membership.source(), reason})
	}
	if findZones := z.Found; findZones != nil { // nil if all zones are in the configuration
		if _, err := findZones(); err != nil {
			t.Note = "the list of zones cannot be read: " + err.Error()
		}
	}
	return t
}
