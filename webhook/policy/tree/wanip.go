package tree

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// WANIP selects the public addresses of a site, which can change.
type WANIP struct {
	Namespace string   `yaml:"namespace" help:"namespace of the ConfigMap; default: the webhook's own"`
	Name      string   `yaml:"name" default:"spokedns-wan-ip" help:"name of the ConfigMap"`
	Plain     bool     `yaml:"plain" help:"also accept a ConfigMap without ipcontroller's checksum, with the IPv4 address as current_ip and its time as detected_at"`
	Families  []string `yaml:"families" help:"ipv4, ipv6 or both; default: those that ipcontroller detects"`
	Detect    *Detect  `yaml:"detect" help:"detect the IPv4 address from this pod while the ConfigMap has no valid one; {} for the defaults. Only where this pod's own traffic leaves the site by that address"`
}

// Detect defines how the webhook detects a site's address itself.
type Detect struct {
	Sources []string `yaml:"sources" help:"services to query, as PROVIDER[/NAME]=URL; default: those of ipcontroller"`
	Need    int      `yaml:"need" default:"3" help:"number of providers that have to agree"`
}

// The address families of a WANIP.
const (
	familyIPv4 = "ipv4"
	familyIPv6 = "ipv6"
)

func (w *WANIP) traits() Traits {
	text := "the site's address"
	if len(w.Families) == 1 {
		text += " of " + w.Families[0]
	}
	return Traits{
		Text: text + " in ConfigMap " + strings.TrimPrefix(w.Namespace+"/"+w.Name, "/"), IsRead: true,
		lacksIPv6: len(w.Families) > 0 && !slices.Contains(w.Families, familyIPv6),
		whySingle: "has no effect with wanIP, unless the target is in first or all, because a site has only one address",
	}
}

func (w *WANIP) validate(v validation) {
	for _, f := range []struct{ field, value string }{{"namespace", w.Namespace}, {"name", w.Name}} {
		name, err := backend.Name(f.value)
		isValid := err == nil && name == f.value
		if f.value != "" && !isValid {
			v.Add(v.path+"."+f.field, f.value, "must be a Kubernetes object name: lower-case letters, digits, \"-\" and \".\"")
		}
	}
	for i, f := range w.Families {
		if f != familyIPv4 && f != familyIPv6 {
			v.Add(fmt.Sprintf("%s.families[%d]", v.path, i), f, "must be ipv4 or ipv6")
		}
	}
}

func (*WANIP) derive(n *Node, q query) Value { return n.valueOfSource(q) }
