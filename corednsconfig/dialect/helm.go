package dialect

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/internal/yamltext"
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
	clusterDNS := &t.dialect.Cluster
	// This edited Corefile is only checked, and never written. The chart will render the same blocks from the values, in another format.
	text, err := corefile.Edit(clusterDNS.Corefile, want, clusterDNS.Site)
	if err != nil {
		return targetChange{}, err
	}
	change := targetChange{candidate: &Candidate{Corefile: text, Process: clusterDNS.Process, Site: clusterDNS.Site, Derived: true}}
	if change.findings, err = t.dialect.checkCorefile(text, clusterDNS.Process, want, clusterDNS.Site); err != nil {
		return targetChange{}, err
	}

	existing := t.dialect.facts.HelmChartConfig
	before := ""
	if existing != nil {
		change.owners = owners(t.ref(), existing, "f:spec", "f:valuesContent") // the field's other writers, by its path in managedFields
		before, _, _ = unstructured.NestedString(existing.Object, "spec", "valuesContent")
	}
	after, copied, err := t.values(before, want)
	if err != nil {
		return targetChange{}, inFile(err, t.ref().String()+" "+valuesKey)
	}
	if copied {
		change.warnings = append(change.warnings, t.ref().String()+": a list of servers in values replaces the chart's, "+
			"so its servers are copied beside ours; copy later changes of the chart's servers manually")
	}
	if after == before {
		return change, nil
	}

	e, err := t.editFor(before, after, want)
	change.edits = []Edit{e}
	return change, err
}

// editFor returns the edit that changes the values from before to after. It creates, deletes or updates the HelmChartConfig.
func (t *helmTarget) editFor(before, after string, want []corefile.Forward) (Edit, error) {
	e := Edit{Ref: t.ref(), Key: valuesKey}
	if before != "" {
		e.Before = []byte(before)
	}
	if after != "" {
		e.After = []byte(after)
	}

	existing := t.dialect.facts.HelmChartConfig
	switch {
	case existing == nil:
		e.How = Apply
		e.Object = t.ref().newObject()
	case after == "" && onlyWrittenByUs(existing):
		e.How = Delete
		e.ResourceVersion = existing.GetResourceVersion()
		return e, nil
	default:
		e.How = Update
		e.ResourceVersion = existing.GetResourceVersion()
		e.Object = existing.DeepCopy()
		if len(want) == 0 { // the object is left to its other writers
			unstructured.RemoveNestedField(e.Object.Object, "metadata", "annotations", createdAnnotation)
		}
	}
	return e, unstructured.SetNestedField(e.Object.Object, after, "spec", "valuesContent")
}

// values adds our section to the text, replaces it, or removes it if want is empty. copied reports whether this call has copied the
// chart's default servers into it.
func (t *helmTarget) values(before string, want []corefile.Forward) (after string, copied bool, err error) {
	oldSection, found, err := findSection(before)
	if err != nil {
		return "", false, err
	}
	userText := before
	if found {
		userText = before[:oldSection.start] + before[oldSection.end:]
	}
	if len(want) == 0 {
		return userText, false, nil
	}

	user, err := parseUserValues(userText)
	if err != nil {
		return "", false, err
	}
	ourServers, err := t.ownServers(want, user.servers)
	if err != nil {
		return "", false, err
	}

	// If the users have a list of servers, ours are added to it.
	if user.servers != nil {
		if after, err = insertServers(userText, ourServers); err != nil {
			return "", false, err
		}
		const noDefaultServers = ""
		return after, false, verifyValues(after, user, ourServers, noDefaultServers)
	}

	// Otherwise, our list replaces the chart's, so it must repeat the default servers. They are copied once, and users may edit the copy.
	defaultServers := oldSection.defaultServers
	if !oldSection.hasDefaultServers {
		if defaultServers, err = t.copyOfChartServers(); err != nil {
			return "", false, err
		}
		copied = true
	}
	after = appendSection(userText, "servers:\n"+ourServers+defaultsMarker+"\n"+defaultServers)
	return after, copied, verifyValues(after, user, ourServers, defaultServers)
}

// ownServers returns our server blocks as values, or an error if users have already configured one of the zones.
func (t *helmTarget) ownServers(want []corefile.Forward, userServers []any) (string, error) {
	text, err := corefile.Edit(nil, want, t.dialect.Cluster.Site) // an empty Corefile with only our blocks added
	if err != nil {
		return "", err
	}
	ours, err := chartServers(text, t.serviceHasTCP())
	if err != nil {
		return "", err
	}

	usersZones := zonesOfServers(userServers)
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

// zonesOfServers returns the zones of servers in values, in lower case and without a trailing dot. A server has the form
// {zones: [{zone: example.org}]}. Other forms are no error here, and match none of our zones.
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
	withoutOurBlocks, err := corefile.Edit(t.dialect.Cluster.Corefile, nil, t.dialect.Cluster.Site)
	if err != nil {
		return "", err
	}
	servers, err := chartServers(withoutOurBlocks, t.serviceHasTCP())
	if err != nil {
		return "", &corefile.Fault{
			Reason: corefile.Unproven,
			Text:   t.dialect.Cluster.Source.String() + " cannot be put into values: " + err.Error(),
		}
	}
	return marshalServers(servers)
}

// userValues are the values outside our section.
type userValues struct {
	all     map[string]any
	servers []any // nil if the users have no list of servers
}

func parseUserValues(userText string) (userValues, error) {
	all := map[string]any{}
	if err := yamltext.Unmarshal([]byte(userText), &all); err != nil {
		return userValues{}, &corefile.Fault{Reason: corefile.Syntax, Text: "must be a YAML mapping: " + err.Error()}
	}
	value, ok := all["servers"]
	if !ok {
		return userValues{all: all}, nil
	}
	servers, ok := value.([]any)
	if !ok || len(servers) == 0 {
		return userValues{}, &corefile.Fault{Reason: corefile.Syntax, Text: "servers: must be a list with at least one server"}
	}
	return userValues{all: all, servers: servers}, nil
}

// insertServers adds our section before the first server in the users' list.
func insertServers(userText, ourServers string) (string, error) {
	head, list := cutAfterServersKey(userText)
	for line := range strings.Lines(list) {
		trimmed := strings.TrimLeft(line, " ")
		if strings.HasPrefix(trimmed, "-") { // the first server shows how the list is indented
			indent := strings.TrimSuffix(line, trimmed)
			return head + indented(beginMarker+"\n"+ourServers+endMarker+"\n", indent) + list, nil
		}
	}
	return "", &corefile.Fault{
		Reason: corefile.Syntax,
		Text:   "servers: must be a block list: a line \"servers:\" and below it lines that start with \"-\"",
	}
}

// cutAfterServersKey splits the text after the top-level line "servers:". Without such a line, rest is empty.
func cutAfterServersKey(text string) (head, rest string) {
	offset := 0
	for line := range strings.Lines(text) {
		offset += len(line)
		withoutComment, _, _ := strings.Cut(line, "#")
		if strings.HasPrefix(line, "servers:") && strings.TrimSpace(withoutComment) == "servers:" {
			break
		}
	}
	return text[:offset], text[offset:]
}

func appendSection(userText, body string) string {
	begin := beginMarker
	if userText != "" && !strings.HasSuffix(userText, "\n") {
		userText += "\n"
		begin += newlineAdded // so that the newline is removed with the section
	}
	return userText + begin + "\n" + body + endMarker + "\n"
}

// verifyValues parses the new text. It must contain our servers, those of the chart and of the users, and all other values
// unchanged.
func verifyValues(after string, user userValues, ourServers, defaultServers string) error {
	var intended []any
	for _, text := range []string{ourServers, defaultServers} {
		var servers []any
		if err := yamltext.Unmarshal([]byte(text), &servers); err != nil {
			return &corefile.Fault{Reason: corefile.Altered, Ours: true, Text: "the chart's servers in our section: " + err.Error()}
		}
		intended = append(intended, servers...)
	}
	intended = append(intended, user.servers...)

	var got map[string]any
	if err := yamltext.Unmarshal([]byte(after), &got); err != nil {
		return unproven(err.Error())
	}
	if !reflect.DeepEqual(got["servers"], intended) {
		return unproven("the servers are not the ones intended")
	}

	// Each compared key is deleted from got, so that only new keys remain.
	delete(got, "servers")
	for key, value := range user.all {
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
