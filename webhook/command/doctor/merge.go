package doctor

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// maxZones is the number of zones of a view whose passed and skipped checks have lines of their own.
const maxZones = 5

// clock matches the times in messages, which differ a little between zones with the same fault.
var clock = regexp.MustCompile(`\d\d:\d\d:\d\d`)

// merged returns one result for each cause. A cause that several zones or views have gets their number.
func merged(checks []result) (all []result) {
	zonesOf := map[string]map[string]bool{}
	for _, c := range checks {
		if zonesOf[c.View] == nil {
			zonesOf[c.View] = map[string]bool{}
		}
		if c.Zone != "" {
			zonesOf[c.View][c.Zone] = true
		}
	}

	var places [][]string // for each of all
	indexOf := map[string]int{}
	for _, c := range checks {
		cause := clock.ReplaceAllString(strings.ReplaceAll(c.Message, cmp.Or(c.Zone, "\x00"), ""), "")
		switch isProblem := c.Status == warning || c.Status == failed; {
		case isProblem:
		case c.Zone != "" && len(zonesOf[c.View]) > maxZones:
			cause = c.View // the first zone is an example
		default:
			cause = c.View + c.Zone + c.Message
		}
		key := fmt.Sprint(c.Status, c.Check, cause)
		i, isKnown := indexOf[key]
		if !isKnown {
			i, indexOf[key] = len(all), len(all)
			all, places = append(all, c), append(places, nil)
		}
		places[i] = append(places[i], c.View+" "+c.Zone)
		all[i].AddAlerts(c.Alerts...)
		all[i].Hosts = slices.Concat(all[i].Hosts, c.Hosts)
	}
	for i := range all {
		if n := len(slices.Compact(slices.Sorted(slices.Values(places[i])))); n > 1 {
			unit := "zones"
			if all[i].Zone == "" {
				unit = "views"
			}
			all[i].Message = fmt.Sprintf("in %d %s, such as this: %s", n, unit, all[i].Message)
		}
	}
	return all
}
