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

// knotConf is the configuration of a zone in Knot, in the order of the commands. The identifiers of all other sections
// begin with id.
type knotConf struct {
	id    string      // prefix of the identifiers
	zone  string      // "zone[example.org]"
	items [][2]string // the zone's items: the name, and the values separated by blanks
	other [][]string  // commands that create the sections to which the items refer
}

// knotMark is the prefix of the comment in all our zones. It is followed by a hash of the configuration.
const knotMark = "spokedns:"

func knotID(zone string) string {
	sum := sha256.Sum256([]byte(zone))
	return "spokedns-" + hex.EncodeToString(sum[:8])
}

// knotSeed returns the remote from which a zone transfers its initial content.
func knotSeed(id string) string { return id + "-seed" }

// newKnotConf returns the final configuration of a zone.
func newKnotConf(file string, z ZoneConfig, role v1alpha1.Role, key keyfile.Key, p peers) knotConf {
	c := knotConf{id: knotID(z.Zone), zone: "zone[" + z.Zone + "]"}
	set := func(args ...string) { c.other = append(c.other, append([]string{"conf-set"}, args...)) }
	remotes := func(kind string, all []peer) string {
		var ids []string
		for i, r := range all {
			id := fmt.Sprintf("%s-%s%d", c.id, kind, i)
			set("remote[" + id + "]")
			set("remote["+id+"].address", knotAddr(r.addr))
			if r.key != "" {
				set("remote["+id+"].key", r.key)
			}
			ids = append(ids, id)
		}
		return strings.Join(ids, " ")
	}
	var acls []string
	allow := func(kind, item string, values []string, actions ...string) {
		id := c.id + "-" + kind
		set("acl[" + id + "]")
		set(append([]string{"acl[" + id + "]." + item}, values...)...)
		set(append([]string{"acl[" + id + "].action"}, actions...)...)
		acls = append(acls, id)
	}
	switch {
	case key.Name == "":
	case role == v1alpha1.Primary:
		allow("key", "key", []string{key.Name}, "transfer", "update")
	default:
		allow("key", "key", []string{key.Name}, "transfer")
	}
	if role == v1alpha1.Primary {
		acls = append(acls, c.allowUpdates(z.UpdateKeys)...)
		if names := transferKeys(z); len(names) > 0 {
			allow("readers", "key", names, "transfer")
		}
	}
	var hosts, primaries []string
	for _, a := range p.allowTransfer {
		hosts = append(hosts, a.String())
	}
	if len(hosts) > 0 {
		allow("hosts", "address", hosts, "transfer")
	}
	notify, master := remotes("n", p.alsoNotify), ""
	if role == v1alpha1.Secondary {
		for _, r := range p.primaries {
			primaries = append(primaries, r.addr.Addr().String())
		}
		allow("told", "address", primaries, "notify") // notifications are only accepted from our primaries
		master = remotes("p", p.primaries)
	}
	var signing, policy string
	switch {
	case z.DNSSECPolicy == "":
	case role == v1alpha1.Secondary: // a secondary must not replace the primary's signatures, even if its default template signs
		signing = "off"
	case z.DNSSECPolicy == "default": // Knot uses it if no policy is specified
		signing = "on"
	default:
		signing, policy = "on", z.DNSSECPolicy
	}
	for _, i := range [][2]string{
		{"file", file}, {"acl", strings.Join(acls, " ")}, {"notify", notify}, {"master", master},
		{"dnssec-signing", signing}, {"dnssec-policy", policy},
	} {
		if i[1] != "" {
			c.items = append(c.items, i)
		}
	}
	sum := sha256.Sum256(fmt.Append(nil, c.items, c.other))
	c.items = append(c.items, [2]string{"comment", knotMark + hex.EncodeToString(sum[:8])})
	return c
}

func knotAddr(a netip.AddrPort) string { return fmt.Sprintf("%s@%d", a.Addr(), a.Port()) }

// same reports whether the zone has this configuration. The comment contains a hash of the other sections.
func (c knotConf) same(section map[string][]string) bool {
	if len(section) != len(c.items) {
		return false
	}
	for _, i := range c.items {
		if !slices.Equal(section[i[0]], strings.Fields(i[1])) {
			return false
		}
	}
	return true
}

// commands returns the commands that replace the existing configuration.
func (c knotConf) commands(section map[string][]string, remotes, acls []string) [][]string {
	out := knotUnset(section, c.zone, remotes, acls)
	out = append(out, c.other...)
	if section == nil {
		out = append(out, []string{"conf-set", c.zone})
	}
	for _, i := range c.items {
		out = append(out, append([]string{"conf-set", c.zone + "." + i[0]}, strings.Fields(i[1])...))
	}
	return out
}

// knotUnset returns the commands that remove a zone's items, and the sections to which they refer.
func knotUnset(section map[string][]string, zone string, remotes, acls []string) [][]string {
	var out [][]string
	for _, item := range slices.Sorted(maps.Keys(section)) {
		out = append(out, []string{"conf-unset", zone + "." + item})
	}
	for _, id := range acls {
		out = append(out, []string{"conf-unset", "acl[" + id + "]"})
	}
	for _, id := range remotes {
		out = append(out, []string{"conf-unset", "remote[" + id + "]"})
	}
	return out
}
