package dialect

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// openshiftTarget is the list of servers in the DNS "default" of OpenShift. The list is a single value in the API, so the
// whole object is replaced under resourceVersion.
type openshiftTarget struct {
	dialect *Dialect
	dns     *unstructured.Unstructured
}

// serverPrefix is the prefix of our servers' names. Names have at most 15 characters (RFC 6335 §5.1), which leaves 6 for a
// digest.
const serverPrefix = "spokedns-"

func (t *openshiftTarget) ref() Ref {
	return Ref{GroupVersionKind: dnsKind(), Name: t.dns.GetName()}
}

func (t *openshiftTarget) rights() []Right { return []Right{updateDNS(t.dns.GetName())} }

func (t *openshiftTarget) serves(zone string) bool { return t.dialect.Cluster.servesZone(zone) }

func (t *openshiftTarget) forwarded() (zones []string) {
	servers, _ := t.servers() // plan reports the error
	for _, item := range servers {
		if server := parseListedServer(item); server.isOurs() {
			zones = append(zones, server.zones...)
		}
	}
	return zones
}

// listedServer is an item of spec.servers.
type listedServer struct {
	name   string
	zones  []string
	fields map[string]any // the whole item
}

// parseListedServer reads an item of spec.servers. Fields that are missing or have another type remain empty.
func parseListedServer(item any) listedServer {
	fields, _ := item.(map[string]any)
	name, _, _ := unstructured.NestedString(fields, "name")
	zones, _, _ := unstructured.NestedStringSlice(fields, "zones")
	return listedServer{name: name, zones: zones, fields: fields}
}

func (s listedServer) isOurs() bool { return strings.HasPrefix(s.name, serverPrefix) }

func (t *openshiftTarget) plan(want []corefile.Forward) (targetChange, error) {
	var change targetChange
	want, change.warnings = withoutLog(want, t.ref())
	normalized, err := corefile.Settle(want)
	if err != nil {
		return targetChange{}, err
	}
	existing, err := t.servers()
	if err != nil {
		return targetChange{}, err
	}

	candidate, found, err := t.candidate(existing, want)
	if err != nil {
		return targetChange{}, err
	}
	change.candidate = candidate
	change.doubts = found.doubts
	change.warnings = append(change.warnings, found.warnings...)
	change.owners = owners(t.ref(), t.dns, "f:spec", "f:servers")

	next, err := mergeServers(existing, normalized)
	if err != nil {
		return targetChange{}, inFile(err, t.ref().String()+" spec.servers")
	}
	if change.edits, err = t.editsFor(existing, next); err != nil {
		return targetChange{}, err
	}
	return change, nil
}

// editsFor returns the edit that replaces the list of servers, or none if the lists are equal.
func (t *openshiftTarget) editsFor(existing, next []any) ([]Edit, error) {
	var err error
	e := Edit{Ref: t.ref(), Key: "spec.servers", ResourceVersion: t.dns.GetResourceVersion(), How: Update}
	if e.Before, err = asYAML(existing); err != nil {
		return nil, err
	}
	if e.After, err = asYAML(next); err != nil {
		return nil, err
	}
	if bytes.Equal(e.Before, e.After) {
		return nil, nil
	}

	e.Object = t.dns.DeepCopy()
	if len(next) == 0 {
		unstructured.RemoveNestedField(e.Object.Object, "spec", "servers")
	} else if err = unstructured.SetNestedSlice(e.Object.Object, next, "spec", "servers"); err != nil {
		return nil, err
	}
	return []Edit{e}, nil
}

func (t *openshiftTarget) servers() ([]any, error) {
	servers, _, err := unstructured.NestedSlice(t.dns.Object, "spec", "servers")
	if err != nil {
		return nil, &corefile.Fault{File: t.ref().String(), Reason: corefile.Syntax, Text: "spec.servers: " + err.Error()}
	}
	return servers, nil
}

// mergeServers replaces our servers in the list. An unchanged server keeps the fields that the API server has added.
func mergeServers(existing []any, want []corefile.Forward) ([]any, error) {
	var userServers []any
	oursByName := map[string]map[string]any{}
	for _, item := range existing {
		if server := parseListedServer(item); server.isOurs() {
			oursByName[server.name] = server.fields
		} else {
			userServers = append(userServers, item)
		}
	}
	if err := checkZonesAreFree(userServers, want); err != nil {
		return nil, err
	}

	next := userServers
	for _, f := range want {
		server := openshiftServer(f)
		if old, ok := oursByName[server["name"].(string)]; ok && hasSettings(old, server) {
			server = old
		}
		next = append(next, server)
	}
	return next, nil
}

// checkZonesAreFree returns an error if a server of the users has one of the zones in want.
func checkZonesAreFree(userServers []any, want []corefile.Forward) error {
	serverByZone := map[string]string{}
	for _, item := range userServers {
		server := parseListedServer(item)
		for _, zone := range server.zones {
			serverByZone[strings.ToLower(strings.TrimSuffix(zone, "."))] = server.name
		}
	}
	for _, f := range want {
		for _, zone := range f.Zones {
			if name, taken := serverByZone[zone]; taken {
				text := fmt.Sprintf("zone %q is already served by server %q, which corednsconfig did not create: delete the server, or remove the "+
					"zone from the DNSForwarding", zone, name)
				return &corefile.Fault{Reason: corefile.UserZone, Ours: true, Text: text}
			}
		}
	}
	return nil
}

func openshiftServer(f corefile.Forward) map[string]any {
	sum := sha256.Sum256([]byte(strings.Join(f.Zones, " ")))
	var zones, upstreams []any
	for _, z := range f.Zones {
		zones = append(zones, z)
	}
	for _, u := range f.Upstreams {
		upstreams = append(upstreams, upstreamText(u))
	}
	return map[string]any{
		"name":          serverPrefix + hex.EncodeToString(sum[:3]), // 6 characters, see serverPrefix
		"zones":         zones,
		"forwardPlugin": map[string]any{"upstreams": upstreams, "policy": "Sequential"},
	}
}

// hasSettings reports whether a server has all specified settings. It may have more.
func hasSettings(server, wanted map[string]any) bool {
	for _, path := range [][]string{{"zones"}, {"forwardPlugin", "upstreams"}} {
		a, _, _ := unstructured.NestedStringSlice(server, path...)
		b, _, _ := unstructured.NestedStringSlice(wanted, path...)
		if !slices.Equal(a, b) {
			return false
		}
	}
	policy, _, _ := unstructured.NestedString(server, "forwardPlugin", "policy")
	return policy == "Sequential"
}

// candidate returns an approximation of the operator's future Corefile, and checks it: the blocks that the operator has rendered
// for our existing servers are replaced by blocks for want.
func (t *openshiftTarget) candidate(servers []any, want []corefile.Forward) (*Candidate, findings, error) {
	s := &t.dialect.Cluster
	text, err := corefile.Edit(t.corefileWithoutOurs(servers), want, s.Site)
	if err != nil {
		return nil, findings{}, err
	}
	found, err := t.dialect.checkCorefile(text, s.Process, want, s.Site)
	return &Candidate{Corefile: text, Process: s.Process, Site: s.Site, Derived: true}, found, err
}

// corefileWithoutOurs returns the existing Corefile without the blocks for our servers in the list.
func (t *openshiftTarget) corefileWithoutOurs(servers []any) []byte {
	isOurZone := map[string]bool{}
	for _, item := range servers {
		server := parseListedServer(item)
		for _, zone := range server.zones {
			isOurZone[zone] = server.isOurs()
		}
	}

	text := t.dialect.Cluster.Corefile
	// From the end, so that a removal does not move the blocks that are still to be removed.
	for _, b := range slices.Backward(t.dialect.Cluster.file.Blocks()) {
		isOurs := len(b.Keys) > 0 && isOurZone[b.Keys[0].Zone]
		hasPosition := b.End > 0 // an imported block, for example, has none
		if isOurs && hasPosition {
			text = slices.Concat(text[:b.Start], text[b.End:])
		}
	}
	return text
}

// asYAML returns a list as YAML for a diff, or nil if it is empty.
func asYAML(list []any) ([]byte, error) {
	if len(list) == 0 {
		return nil, nil
	}
	return yaml.Marshal(list)
}
