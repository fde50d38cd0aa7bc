package controller

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// selection contains the servers of a zone.
type selection struct {
	servers   []*v1alpha1.DNSServer // sorted by name, without those that are being deleted
	forbidden []string              // selected servers that do not allow the zone's namespace
	taken     []string              // messages about servers on which another DNSZone has the name
	all       []v1alpha1.DNSServer  // all DNSServers, selected or not
}

// chooseServers returns the servers that match a zone's selector and allow its namespace. An empty selector matches none, because
// a forgotten line must not publish a zone on all servers.
func chooseServers(z *v1alpha1.DNSZone, servers []v1alpha1.DNSServer) (selection, error) {
	c := selection{all: servers}
	if len(z.Spec.ServerSelector.MatchLabels)+len(z.Spec.ServerSelector.MatchExpressions) == 0 {
		return c, nil
	}
	selector, err := metav1.LabelSelectorAsSelector(&z.Spec.ServerSelector)
	if err != nil {
		return c, fmt.Errorf("spec.serverSelector: %w", err)
	}
	for i := range servers {
		s := &servers[i]
		switch {
		case s.DeletionTimestamp != nil || !selector.Matches(labels.Set(s.Labels)):
			continue
		case !content.Allows(s.Namespace, s.Spec.AllowedNamespaces, z.Namespace):
			c.forbidden = append(c.forbidden, keyOf(s).String())
		default:
			c.servers = append(c.servers, s)
		}
	}
	slices.SortFunc(c.servers, func(a, b *v1alpha1.DNSServer) int { return strings.Compare(keyOf(a).String(), keyOf(b).String()) })
	slices.Sort(c.forbidden)
	return c, nil
}

func (c *selection) has(server types.NamespacedName) bool {
	return slices.ContainsFunc(c.servers, func(s *v1alpha1.DNSServer) bool { return keyOf(s) == server })
}

// admit returns why a zone may not be published, or nil. If an existing zone only adds servers to its selection, admit omits the new
// servers on which another DNSZone has the name. This keeps the other DNSZone from blocking all updates of the existing zone.
// current are the servers that have the zone now. related are the DNSZones with the same name, and those of parent domains.
func (c *selection) admit(z *v1alpha1.DNSZone, current map[types.NamespacedName]*serverState, related []v1alpha1.DNSZone) *content.Fault {
	onlyAddsServers := len(current) > 0
	for name := range current {
		onlyAddsServers = onlyAddsServers && c.has(name)
	}
	var admitted []*v1alpha1.DNSServer
	for _, s := range c.servers {
		sameServer := aliasesOf(s, c.all) // all DNSServers that describe this server
		isOnServer := sameServer.anyName(func(name types.NamespacedName) bool { return current[name] != nil })
		fault := content.Admit(s, content.Claim{DNSZone: z, There: isOnServer}, claimsOn(sameServer, related))
		switch {
		case fault == nil:
			admitted = append(admitted, s)
		case fault.Reason == v1alpha1.ReasonDuplicateZone && !isOnServer && onlyAddsServers:
			c.taken = append(c.taken, fmt.Sprintf("%s: %v", keyOf(s), fault))
		default:
			return fault
		}
	}
	c.servers = admitted
	return nil
}

// omitDuplicateServers removes secondaries that are the same server as a primary of the zone, selected or not. This happens while
// a server changes its role, which needs a second DNSServer. But a server can have a zone in only one role.
func (c *selection) omitDuplicateServers(all []v1alpha1.DNSServer, current map[types.NamespacedName]*serverState) {
	isAlsoPrimary := func(s *v1alpha1.DNSServer) bool {
		for i := range all {
			other := &all[i]
			if other.Spec.Role != v1alpha1.Primary || !isSameServer(s, other) {
				continue
			}
			if current[keyOf(other)] != nil || c.has(keyOf(other)) {
				return true
			}
		}
		return false
	}
	c.servers = slices.DeleteFunc(slices.Clone(c.servers), func(s *v1alpha1.DNSServer) bool {
		return s.Spec.Role == v1alpha1.Secondary && isAlsoPrimary(s)
	})
}

// claimsOn returns the zones that select a server or exist on it. Zones with the same name on different servers are
// independent, for example to publish different answers inside and outside. A zone that is being deleted keeps its servers
// until it is removed from them.
func claimsOn(sameServer aliases, zones []v1alpha1.DNSZone) []content.Claim {
	var all []content.Claim
	for i := range zones {
		z := &zones[i]
		isOnServer := sameServer.anyName(func(name types.NamespacedName) bool { return isOn(z, name) })
		selected, err := chooseServers(z, sameServer)
		selectsServer := err == nil && !content.HasEnded(z) && len(selected.servers) > 0
		if isOnServer || selectsServer {
			all = append(all, content.Claim{DNSZone: z, There: isOnServer})
		}
	}
	return all
}

func keyOf(o metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}
}

// isOn reports whether a zone's status lists a server.
func isOn(z *v1alpha1.DNSZone, server types.NamespacedName) bool {
	name := server.String()
	return slices.ContainsFunc(z.Status.Servers, func(s v1alpha1.ZoneServer) bool { return s.Name == name })
}

// servedOn returns the servers that have served a zone and still have it, according to its status.
func servedOn(z *v1alpha1.DNSZone) []types.NamespacedName {
	var servers []types.NamespacedName
	for i := range z.Status.Servers {
		if s := &z.Status.Servers[i]; s.Serial != 0 {
			servers = append(servers, serverName(s))
		}
	}
	return servers
}

// serverName returns the DNSServer of an entry in a zone's status.
func serverName(s *v1alpha1.ZoneServer) types.NamespacedName {
	namespace, name, _ := strings.Cut(s.Name, "/")
	return types.NamespacedName{Namespace: namespace, Name: name}
}
