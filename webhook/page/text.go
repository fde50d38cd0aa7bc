package page

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Text writes the state of the name for a terminal. The first line is the answer, and the next is what to do.
func (e Explanation) Text(w io.Writer) error {
	var b strings.Builder
	a := e.answer()
	b.WriteString(oneLine(e.Host+": "+a.state) + "\n")
	if a.toDo != "" {
		b.WriteString("  " + oneLine(a.toDo) + "\n")
	}
	for _, warning := range e.warnings() {
		b.WriteString("  warning: " + oneLine(warning) + "\n")
	}
	for _, caveat := range e.caveats() {
		b.WriteString("  " + oneLine(caveat) + "\n")
	}
	if !e.Asked.IsZero() {
		b.WriteString("  as requested by external-dns at " + zones.Stamp(e.Asked) + "\n")
	}
	for _, n := range e.Views {
		fmt.Fprintf(&b, "\nview %s, zone %s: %s\n", Plain(n.View), Plain(n.Zone), n.State.Text())
		if n.Why == a.why {
			n.Why = ""
		}
		n.Why, n.Hints = e.why(n), e.hints(n)
		for _, f := range facts(n) {
			if f.name == "records" && e.FromDNSNames && n.RecordsUnknown { // they may be those of another team
				continue
			}
			head := f.name
			for _, line := range f.lines {
				fmt.Fprintf(&b, "  %-9s %s\n", head, oneLine(line))
				head = ""
			}
		}
	}
	for _, name := range e.WithoutZone {
		fmt.Fprintf(&b, "\nview %s has no zone for this name: see its zones or domainFilter. With zonesFrom, create a DNSZone "+
			"(in the chart: publicDNS.zones or internalDNS.zones)\n", Plain(name))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func oneLine(text string) string { return Plain(strings.ReplaceAll(text, "\n", "; ")) }

// fact is a labelled group of lines.
type fact struct {
	name  string
	lines []string
}

// facts describes the state of a name in a view.
func facts(n status.Name) []fact {
	var situation, why, shared, objects, changes []string
	if showsSituation(n.Situation) {
		situation = []string{n.Situation.Text(n.Until)}
	}
	if n.Why != "" {
		why = []string{n.Why}
	}
	why = append(why, n.Hints...)
	for _, p := range n.Parts {
		shared = append(shared, p.Cluster+": "+part(p))
	}
	for _, c := range n.Claims {
		objects = append(objects, Kubectl(c))
	}
	for _, c := range n.History {
		changes = append(changes, zones.Stamp(c.Time)+" "+changed(c))
	}
	return []fact{
		{"why", why},
		{"situation", situation},
		{"records", recordLines(n)},
		{"instead", wildcardLines(n)},
		{"shared by", shared},
		{"owner", ownerLines(n)},
		{"answers", answerLines(n)},
		{"decided", decisionLines(n)},
		{"objects", objects},
		{"changes", changes},
	}
}

// showsSituation reports whether a situation says more than the reason of a name does.
func showsSituation(s status.Situation) bool { return s != "" && s != status.NeedsCorrection }

func recordLines(n status.Name) (lines []string) {
	if n.RecordsUnknown {
		return []string{"unknown, because the zone is not read now"}
	}
	if len(n.Records) == 0 {
		return []string{"nothing"}
	}
	for _, r := range n.Records {
		lines = append(lines, record(r))
	}
	return lines
}

func wildcardLines(n status.Name) []string {
	if n.Wildcard == nil {
		return nil
	}
	return []string{n.Wildcard.String()}
}

// ownerLines returns the owner of a name, or that of each record if they differ.
func ownerLines(n status.Name) (lines []string) {
	if !hasSeveralOwners(n) {
		if n.Owner == "" {
			return nil
		}
		return []string{owner(n.Owner, n.Object)}
	}
	for _, r := range n.Records {
		lines = append(lines, strings.TrimSpace(r.Type+" "+r.SetID)+": "+owner(r.Owner, r.Object))
	}
	return lines
}

func hasSeveralOwners(n status.Name) bool {
	return slices.ContainsFunc(n.Records, func(r status.Record) bool {
		return r.Owner != n.Records[0].Owner || r.Object != n.Records[0].Object
	})
}

func owner(id, object string) string {
	switch {
	case id == "":
		return "no owner"
	case object == "":
		return id
	}
	return id + ", for " + object
}

func answerLines(n status.Name) (lines []string) {
	for _, a := range n.Answers {
		for _, r := range a.Records {
			lines = append(lines, a.Server+": "+record(r))
		}
		if a.Problem != "" {
			lines = append(lines, a.Server+": "+a.Problem)
		} else if len(a.Records) == 0 {
			lines = append(lines, a.Server+": nothing")
		}
	}
	return lines
}

func decisionLines(n status.Name) []string {
	if n.Decision == "" {
		return nil
	}
	lines := []string{n.Decision + ", since " + zones.Stamp(n.Since)}
	if n.RuleText != "" {
		for line := range strings.SplitSeq(n.RuleText, "\n") {
			lines = append(lines, "  "+line)
		}
	}
	return lines
}

func record(r status.Record) string {
	separator := " "
	if slices.ContainsFunc(r.Values, func(value string) bool { return strings.Contains(value, " ") }) {
		separator = " | "
	}
	return r.Type + " " + strings.Join(r.Values, separator) + ", " + settings(r)
}

// settings describes the TTL, the set identifier and the properties of a record.
func settings(r status.Record) string {
	parts := []string{fmt.Sprintf("TTL %d", r.TTL)}
	if r.SetID != "" {
		parts = append(parts, "set "+r.SetID)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Properties)) {
		parts = append(parts, name+"="+r.Properties[name])
	}
	return strings.Join(parts, ", ")
}

// part describes the records of a cluster for a shared name, and whether they are in the answer.
func part(p status.Part) string {
	var parts []string
	for _, r := range p.Records {
		parts = append(parts, record(r))
	}
	if p.Priority > 0 {
		parts = append(parts, fmt.Sprintf("priority %d", p.Priority))
	}
	switch {
	case p.Away:
		parts = append(parts, "not in the answer: the cluster lacks its address, object, pods or heartbeat")
	case !p.Answered:
		parts = append(parts, "not answered now")
	}
	return strings.Join(parts, "; ")
}

// changed describes a change of a record.
func changed(c history.Change) string {
	s := c.Op + " " + c.Type
	if len(c.Old) > 0 {
		s += " " + strings.Join(c.Old, " ")
	}
	if len(c.Old) > 0 && len(c.New) > 0 {
		s += " →"
	}
	if len(c.New) > 0 {
		s += " " + strings.Join(c.New, " ")
	}
	if c.Why != "" {
		s += ": " + c.Why
	}
	return s
}

// Plain replaces non-printable characters, so that a text cannot contain terminal escape sequences.
func Plain(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return unicode.ReplacementChar
	}, s)
}

// Kubectl returns the command that shows an object. Names from the API server need no quotes.
func Kubectl(r claim.Ref) string {
	kind := r.Kind
	switch kind {
	case "crd": // the name of a DNSEndpoint in external-dns's --source
		kind = "dnsendpoint"
	case "gateway", "virtualservice":
		kind += "s.networking.istio.io" // the Gateway API has a gateway, too
	case "ingressroute", "ingressroutetcp", "ingressrouteudp":
		kind += "s.traefik.io"
	case "route":
		kind += "s.route.openshift.io"
	}
	command := "kubectl"
	if r.Namespace != "" {
		command += " -n " + r.Namespace
	}
	return command + " get " + kind + " " + r.Name + " -o yaml"
}
