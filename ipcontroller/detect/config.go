package detect

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/spokedns/spokedns/program/secret"
)

// Config configures the detection of the site's addresses.
type Config struct {
	IPv4        FamilyConfig  `yaml:"ipv4"        embed:"" prefix:"ipv4-"`
	IPv6        FamilyConfig  `yaml:"ipv6"        embed:"" prefix:"ipv6-"`
	Need        int           `yaml:"need"        name:"need"         help:"Providers that have to agree on an address." default:"3"`
	Rounds      int           `yaml:"rounds"      name:"rounds"       help:"Rounds in a row that have to agree before an address changes." default:"2"`
	Canary      time.Duration `yaml:"canary"      name:"canary"       help:"Time from asking one provider whether the address still holds to asking the next one, at least." default:"30s"`
	Audit       time.Duration `yaml:"audit"       name:"audit"        help:"Time from asking all providers to asking them again, when nothing looks different." default:"15m"`
	Confirm     time.Duration `yaml:"confirm"     name:"confirm"      help:"Time from a round that saw another address to the one that confirms it." default:"4s"`
	PerOperator int           `yaml:"perOperator" name:"per-operator" help:"Queries a provider gets in an hour at most." default:"28"`
	Router      string        `yaml:"router"      name:"router"       help:"The site's router, which is queried for its IPv4 address: natpmp://ADDRESS, upnp+http://ADDRESS:PORT/PATH or ssdp://ADDRESS:1900." placeholder:"URL"`
	RouterEvery time.Duration `yaml:"routerEvery" name:"router-every" help:"Time from asking the router to asking it again." default:"1s"`
	CAFile      string        `yaml:"caFile"      name:"ca-file"      help:"Certificate authorities to trust instead of the system's, in PEM." placeholder:"FILE"`
}

// FamilyConfig configures the detection for one address family.
type FamilyConfig struct {
	Mode       string   `yaml:"mode"       name:"mode"        help:"How the address is found: echo (providers outside say it), service (status of a Service), node (ExternalIP of the nodes), interface, prefix (IPv6: prefix and hostID), static, or off. Default: echo for IPv4, off for IPv6." placeholder:"MODE"`
	Sources    []string `yaml:"sources"    name:"sources"     help:"Whom to ask in mode echo and prefix, as PROVIDER[/NAME]=URL. Default: Cloudflare, Google, Cisco, Amazon and ipify." placeholder:"SOURCE"`
	Address    string   `yaml:"address"    name:"address"     help:"The address, in mode static." placeholder:"ADDRESS"`
	Service    string   `yaml:"service"    name:"service"     help:"The Service, in mode service." placeholder:"NAMESPACE/NAME"`
	Interface  string   `yaml:"interface"  name:"interface"   help:"The network interface, in mode interface, and in mode prefix when the prefix is to come from it instead of from outside." placeholder:"NAME"`
	Within     string   `yaml:"within"     name:"within"      help:"Only addresses of the interface in this prefix." placeholder:"PREFIX"`
	PrefixBits int      `yaml:"prefixBits" name:"prefix-bits" help:"Length of the prefix, in mode prefix. Default: 64." placeholder:"BITS"`
	HostID     string   `yaml:"hostID"     name:"host-id"     help:"Lower bits of the address, after the prefix, in mode prefix: ::53" placeholder:"ADDRESS"`
}

// The detection modes.
const (
	ModeEcho      = "echo"
	ModeService   = "service"
	ModeNode      = "node"
	ModeInterface = "interface"
	ModePrefix    = "prefix"
	ModeStatic    = "static"
	ModeOff       = "off"
)

// Cluster provides the addresses for the modes service and node.
type Cluster interface {
	// ServiceAddresses returns the addresses in the status of a Service, of both families.
	ServiceAddresses(ctx context.Context, namespace, name string) ([]netip.Addr, error)
	// NodeAddresses returns the ExternalIP of all nodes, of both families.
	NodeAddresses(ctx context.Context) ([]netip.Addr, error)
}

// settingErrors collects invalid settings.
type settingErrors []error

// add adds an error with the field, its value and what would be valid.
func (w *settingErrors) add(field, value, want string) {
	if value == "" {
		*w = append(*w, fmt.Errorf("%s: %s", field, want))
		return
	}
	*w = append(*w, fmt.Errorf("%s: %q: %s", field, secret.Shown(field, value), want))
}
