package nameserver

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
)

// knotConf is the configuration of a zone in Knot. It consists of the zone's own section, and of the sections for remotes (other servers)
// and ACLs to which the zone refers by their identifiers. A setting in a section is called an item.
type knotConf struct {
	id              string      // prefix of the identifiers of remotes and ACLs
	zone            string      // "zone[example.org]"
	items           [][2]string // the zone's items: the name, and the values separated by blanks
	sectionCommands [][]string  // commands that create the sections to which the items refer
}

// knotMark is the prefix of the comment in all our zones. It is followed by a hash of the configuration.
const knotMark = "spokedns:"

func knotID(zone string) string {
	sum := sha256.Sum256([]byte(zone))
	return "spokedns-" + hex.EncodeToString(sum[:8])
}

// knotSeed returns the remote from which a zone transfers its initial content.
func knotSeed(id string) string { return id + "-seed" }

// newKnotConf returns the configuration of a zone without a seed; see withSeed.
func newKnotConf(file string, z ZoneConfig, role v1alpha1.Role, key keyfile.Key, p peers) knotConf {
	const notifyPrefix, primaryPrefix = "n", "p" // in the identifiers of remotes
	c := knotConf{id: knotID(z.Zone), zone: "zone[" + z.Zone + "]"}
	acls := c.addACLs(z, role, key, p)
	notify := c.addRemotes(notifyPrefix, p.alsoNotify)
	master := ""
	if role == v1alpha1.Secondary {
		var primaries []string
		for _, r := range p.primaries {
			primaries = append(primaries, r.addr.Addr().String())
		}
		const idSuffix = "told"
		acls = append(acls, c.addACL(idSuffix, "address", primaries, "notify")) // notifications are only accepted from our primaries
		master = c.addRemotes(primaryPrefix, p.primaries)
	}
	signing, policy := knotSigning(z, role)

	c.addItem("file", file)
	c.addItem("acl", strings.Join(acls, " "))
	c.addItem("notify", notify)
	c.addItem("master", master)
	c.addItem("dnssec-signing", signing)
	c.addItem("dnssec-policy", policy)

	sum := sha256.Sum256(fmt.Append(nil, c.items, c.sectionCommands))
	c.addItem("comment", knotMark+hex.EncodeToString(sum[:8]))
	return c
}

// withSeed returns a copy of the configuration in which the zone is a secondary of the seed at an address.
func (c knotConf) withSeed(addr netip.AddrPort, keyName string) knotConf {
	c.items = append(slices.Clone(c.items), [2]string{"master", knotSeed(c.id)})
	remote := "remote[" + knotSeed(c.id) + "]"
	c.sectionCommands = append([][]string{
		{"conf-set", remote},
		{"conf-set", remote + ".address", knotAddr(addr)},
		{"conf-set", remote + ".key", keyName},
	}, c.sectionCommands...)
	return c
}

// addItem adds an item to the zone, unless it has no values.
func (c *knotConf) addItem(name, values string) {
	if values != "" {
		c.items = append(c.items, [2]string{name, values})
	}
}

// set adds a command for another section than the zone.
func (c *knotConf) set(path string, values ...string) {
	c.sectionCommands = append(c.sectionCommands, append([]string{"conf-set", path}, values...))
}

// addRemotes adds a remote for each peer, and returns their identifiers, separated by blanks.
func (c *knotConf) addRemotes(idPrefix string, all []peer) string {
	var ids []string
	for i, r := range all {
		id := fmt.Sprintf("%s-%s%d", c.id, idPrefix, i)
		c.set("remote[" + id + "]")
		c.set("remote["+id+"].address", knotAddr(r.addr))
		if r.key != "" {
			c.set("remote["+id+"].key", r.key)
		}
		ids = append(ids, id)
	}
	return strings.Join(ids, " ")
}

// addACL allows actions to the keys or addresses in values, and returns the ACL's identifier. item is "key" or "address".
func (c *knotConf) addACL(idSuffix, item string, values []string, actions ...string) string {
	id := c.id + "-" + idSuffix
	c.set("acl[" + id + "]")
	c.set("acl["+id+"]."+item, values...)
	c.set("acl["+id+"].action", actions...)
	return id
}

// addACLs adds the ACLs for transfers and updates, and returns their identifiers.
func (c *knotConf) addACLs(z ZoneConfig, role v1alpha1.Role, key keyfile.Key, p peers) (acls []string) {
	if key.Name != "" {
		actions := []string{"transfer"}
		if role == v1alpha1.Primary {
			actions = append(actions, "update")
		}
		acls = append(acls, c.addACL("key", "key", []string{key.Name}, actions...))
	}
	if role == v1alpha1.Primary {
		acls = append(acls, c.allowUpdates(z.UpdateKeys)...)
		if names := transferKeys(z); len(names) > 0 {
			acls = append(acls, c.addACL("readers", "key", names, "transfer"))
		}
	}

	var hosts []string
	for _, a := range p.allowTransfer {
		hosts = append(hosts, a.String())
	}
	if len(hosts) > 0 {
		acls = append(acls, c.addACL("hosts", "address", hosts, "transfer"))
	}
	return acls
}

// knotSigning returns the values of the items dnssec-signing and dnssec-policy.
func knotSigning(z ZoneConfig, role v1alpha1.Role) (signing, policy string) {
	switch {
	case z.DNSSECPolicy == "":
		return "", ""
	case role == v1alpha1.Secondary: // a secondary must not replace the primary's signatures, even if its default template signs
		return "off", ""
	case z.DNSSECPolicy == "default": // Knot uses it if no policy is specified
		return "on", ""
	}
	return "on", z.DNSSECPolicy
}

func knotAddr(a netip.AddrPort) string { return fmt.Sprintf("%s@%d", a.Addr(), a.Port()) }

// same reports whether the existing section of the zone has this configuration. Remotes and ACLs need no comparison, because the item
// "comment" contains their hash.
func (c knotConf) same(section map[string][]string) bool {
	if len(section) != len(c.items) {
		return false
	}
	for _, item := range c.items {
		name, values := item[0], item[1]
		if !slices.Equal(section[name], strings.Fields(values)) {
			return false
		}
	}
	return true
}

// commands returns the commands that replace the existing configuration: the zone's section, which is nil for a new zone, and the remotes
// and ACLs with these identifiers.
func (c knotConf) commands(section map[string][]string, remotes, acls []string) [][]string {
	var out [][]string
	for _, item := range slices.Sorted(maps.Keys(section)) {
		out = append(out, []string{"conf-unset", c.zone + "." + item})
	}
	out = append(out, knotUnsetSections(remotes, acls)...)

	out = append(out, c.sectionCommands...)
	if section == nil {
		out = append(out, []string{"conf-set", c.zone})
	}
	for _, item := range c.items {
		name, values := item[0], item[1]
		out = append(out, append([]string{"conf-set", c.zone + "." + name}, strings.Fields(values)...))
	}
	return out
}

// knotUnsetSections returns the commands that remove remotes and ACLs.
func knotUnsetSections(remotes, acls []string) [][]string {
	var out [][]string
	for _, id := range acls {
		out = append(out, []string{"conf-unset", "acl[" + id + "]"})
	}
	for _, id := range remotes {
		out = append(out, []string{"conf-unset", "remote[" + id + "]"})
	}
	return out
}
