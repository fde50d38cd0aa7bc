package dialect

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/program/yamltext"
)

// helmTarget is the HelmChartConfig for the chart that installs CoreDNS. There is one for each chart, so it also contains
// values of users. Ours are between marker lines.
type helmTarget struct {
	dialect         *Dialect
	namespace, name string
}

const valuesKey = "spec.valuesContent"

func (t *helmTarget) ref() Ref {
	return Ref{GroupVersionKind: helmChartConfigKind(), Namespace: t.namespace, Name: t.name}
}

func (t *helmTarget) rights() []Right { return []Right{ownChartConfig(t.namespace, t.name)} }

func (t *helmTarget) serves(zone string) bool { return t.dialect.Cluster.servesZone(zone) }

func (t *helmTarget) forwarded() []string {
	return ourZones(t.dialect.Cluster.Corefile, t.dialect.Cluster.Site)
}

func (t *helmTarget) plan(want []corefile.Forward) (targetChange, error) {
	s := &t.dialect.Cluster
	// The chart will render the same blocks in another format.
	text, err := corefile.Edit(s.Corefile, want, s.Site)
	if err != nil {
		return targetChange{}, err
	}
	p := targetChange{candidate: &Candidate{Corefile: text, Process: s.Process, Site: s.Site, Derived: true}}
	if p.findings, err = t.dialect.checkCorefile(text, s.Process, want, s.Site); err != nil {
		return targetChange{}, err
	}

	existing := t.dialect.facts.HelmChartConfig
	before := ""
	if existing != nil {
		p.owners = owners(t.ref(), existing, "f:spec", "f:valuesContent")
		before, _, _ = unstructured.NestedString(existing.Object, "spec", "valuesContent")
	}
	after, copied, err := t.values(before, want)
	if err != nil {
		return targetChange{}, inFile(err, t.ref().String()+" "+valuesKey)
	}
	if copied {
		p.warnings = append(p.warnings, t.ref().String()+": a list of servers in values replaces the chart's, "+
			"so its servers are copied beside ours; copy later changes of the chart's servers manually")
	}
	if after == before {
		return p, nil
	}

	e := Edit{Ref: t.ref(), Key: valuesKey, How: Update}
	if before != "" {
		e.Before = []byte(before)
	}
	if after != "" {
		e.After = []byte(after)
	}
	switch {
	case existing == nil:
		e.How = Apply
		e.Object = t.ref().newObject()
	case after == "" && onlyWrittenByUs(existing):
		e.How = Delete
		e.ResourceVersion = existing.GetResourceVersion()
	default:
		e.ResourceVersion = existing.GetResourceVersion()
		e.Object = existing.DeepCopy()
		if len(want) == 0 {
			unstructured.RemoveNestedField(e.Object.Object, "metadata", "annotations", createdAnnotation)
		}
	}
	if e.Object != nil {
		err = unstructured.SetNestedField(e.Object.Object, after, "spec", "valuesContent")
	}
	p.edits = []Edit{e}
	return p, err
}

// values adds our section to the text, or replaces it. copied reports whether the chart's own servers had to be copied
// into it.
func (t *helmTarget) values(before string, want []corefile.Forward) (after string, copied bool, err error) {
	old, found, err := findSection(before)
	if err != nil {
		return "", false, err
	}
	userText := before
	if found {
		userText = before[:old.start] + before[old.end:]
	}
	if len(want) == 0 {
		return userText, false, nil
	}

	theirServers, userValues, err := userServers(userText)
	if err != nil {
		return "", false, err
	}
	servers, err := t.ownServers(want, theirServers)
	if err != nil {
		return "", false, err
	}

	chart := old.chart
	if theirServers != nil {
		chart = ""
		after, err = insertServers(userText, servers)
	} else {
		copied = !old.hasChart
		if copied {
			chart, err = t.copyOfChartServers()
		}
		after = appendSection(userText, "servers:\n"+servers+valuesChart+"\n"+chart)
	}
	if err != nil {
		return "", false, err
	}
	return after, copied, proveValues(after, userValues, theirServers, servers, chart)
}

// ownServers returns our server blocks as values, or an error if users have already configured one of the zones.
func (t *helmTarget) ownServers(want []corefile.Forward, users []any) (string, error) {
	text, err := corefile.Edit(nil, want, t.dialect.Cluster.Site)
	if err != nil {
		return "", err
	}
	ours, err := chartServers(text, t.serviceHasTCP())
	if err != nil {
		return "", err
	}

	usersZones := zonesOfServers(users)
	for _, s := range ours {
		for _, z := range s.Zones {
			if usersZones[z.Zone] {
				return "", &corefile.Fault{Reason: corefile.UserZone, Ours: true,
					Text: fmt.Sprintf(
						"zone %q is already in servers that corednsconfig did not create: delete the server, or remove the zone from the DNSForwarding",
						z.Zone,
					)}
			}
		}
	}
	return marshalServers(ours)
}

// zonesOfServers returns the zones of servers in values, in lower case and without a trailing dot.
func zonesOfServers(servers []any) map[string]bool {
	names := map[string]bool{}
	for _, item := range servers {
		server, _ := item.(map[string]any)
		zones, _ := server["zones"].([]any)
		for _, z := range zones {
			zone, _ := z.(map[string]any)
			name, _ := zone["zone"].(string)
			names[strings.ToLower(strings.TrimSuffix(name, "."))] = true
		}
	}
	return names
}

// serviceHasTCP reports whether the Service has a port for DNS over TCP.
func (t *helmTarget) serviceHasTCP() bool {
	return slices.ContainsFunc(t.dialect.facts.Service().Spec.Ports, func(p corev1.ServicePort) bool {
		return p.Port == 53 && p.Protocol == corev1.ProtocolTCP
	})
}

// copyOfChartServers returns the chart's own servers as values, from the rendered Corefile.
func (t *helmTarget) copyOfChartServers() (string, error) {
	if port := t.dialect.Cluster.Site.Port; port != 53 {
		return "", &corefile.Fault{Reason: corefile.Unproven, Text: fmt.Sprintf(
			"CoreDNS listens on port %d, and it is unknown how the values map port 53 of the Service to it; "+
				"write the chart's servers into %s yourself",
			port, t.ref(),
		)}
	}
	plain, err := corefile.Edit(t.dialect.Cluster.Corefile, nil, t.dialect.Cluster.Site)
	if err != nil {
		return "", err
	}
	servers, err := chartServers(plain, t.serviceHasTCP())
	if err != nil {
		return "", &corefile.Fault{
			Reason: corefile.Unproven,
			Text:   t.dialect.Cluster.Source.String() + " cannot be put into values: " + err.Error(),
		}
	}
	return marshalServers(servers)
}

// userServers returns the servers in the users' values, or nil, and all of these values.
func userServers(userText string) ([]any, map[string]any, error) {
	all := map[string]any{}
	if err := yamltext.Unmarshal([]byte(userText), &all); err != nil {
		return nil, nil, &corefile.Fault{Reason: corefile.Syntax, Text: "must be a YAML mapping: " + err.Error()}
	}
	value, ok := all["servers"]
	if !ok {
		return nil, all, nil
	}
	list, ok := value.([]any)
	if !ok || len(list) == 0 {
		return nil, nil, &corefile.Fault{Reason: corefile.Syntax, Text: "servers: must be a list with at least one server"}
	}
	return list, all, nil
}

// insertServers adds our section before the first server in the users' list.
func insertServers(userText, text string) (string, error) {
	offset := 0
	for l := range strings.SplitAfterSeq(userText, "\n") {
		offset += len(l)
		withoutComment, _, _ := strings.Cut(l, "#")
		isTopLevelKey := strings.HasPrefix(l, "servers:") && strings.TrimSpace(withoutComment) == "servers:"
		if !isTopLevelKey {
			continue
		}
		for item := range strings.SplitAfterSeq(userText[offset:], "\n") {
			trimmed := strings.TrimLeft(item, " ")
			if strings.HasPrefix(trimmed, "-") {
				indent := item[:len(item)-len(trimmed)]
				return userText[:offset] + indented(valuesBegin+"\n"+text+valuesEnd+"\n", indent) + userText[offset:], nil
			}
		}
	}
	return "", &corefile.Fault{
		Reason: corefile.Syntax,
		Text:   "servers: must be a block list: a line \"servers:\" and below it lines that start with \"-\"",
	}
}

func appendSection(userText, body string) string {
	begin := valuesBegin
	if userText != "" && !strings.HasSuffix(userText, "\n") {
		userText += "\n"
		begin += newlineAdded
	}
	return userText + begin + "\n" + body + valuesEnd + "\n"
}

// proveValues parses the new text. It must contain our servers, those of the chart and of the users, and all other values
// unchanged.
func proveValues(after string, values map[string]any, users []any, ours, chart string) error {
	var intended []any
	for _, text := range []string{ours, chart} {
		var servers []any
		if err := yamltext.Unmarshal([]byte(text), &servers); err != nil {
			return &corefile.Fault{Reason: corefile.Altered, Ours: true, Text: "the chart's servers in our section: " + err.Error()}
		}
		intended = append(intended, servers...)
	}

	var got map[string]any
	if err := yamltext.Unmarshal([]byte(after), &got); err != nil {
		return unproven(err.Error())
	}
	if !reflect.DeepEqual(got["servers"], any(append(intended, users...))) {
		return unproven("the servers are not the ones intended")
	}

	delete(got, "servers")
	for key, value := range values {
		if key != "servers" && !reflect.DeepEqual(got[key], value) {
			return unproven("the value of " + key + " would change")
		}
		delete(got, key)
	}
	if len(got) > 0 {
		return unproven("there would be more values than before")
	}
	return nil
}

func unproven(why string) error {
	return &corefile.Fault{Reason: corefile.Unproven, Text: "the edit is not made, because the rest of the file might change with it: " + why}
}
