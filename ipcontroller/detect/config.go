package detect

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/spokedns/spokedns/internal/secret"
)

// Config configures the detection of the site's addresses.
type Config struct {
	IPv4        FamilyConfig  `yaml:"ipv4"        embed:"" prefix:"ipv4-"`
	IPv6        FamilyConfig  `yaml:"ipv6"        embed:"" prefix:"ipv6-"`
	Need        int           `yaml:"need"        name:"need"         help:"Number of providers that must agree on an address." default:"3"`
	Rounds      int           `yaml:"rounds"      name:"rounds"       help:"Consecutive rounds that must agree before an address changes." default:"2"`
	Canary      time.Duration `yaml:"canary"      name:"canary"       help:"Minimum interval between checks of the address with a single provider." default:"30s"`
	Audit       time.Duration `yaml:"audit"       name:"audit"        help:"Interval between queries to all providers while the address is unchanged." default:"15m"`
	Confirm     time.Duration `yaml:"confirm"     name:"confirm"      help:"Delay before the round that confirms a new address." default:"4s"`
	PerOperator int           `yaml:"perOperator" name:"per-operator" help:"Maximum queries per provider and hour." default:"28"`
	Router      string        `yaml:"router"      name:"router"       help:"The site's router, which is queried for its IPv4 address: natpmp://ADDRESS, upnp+http://ADDRESS:PORT/PATH or ssdp://ADDRESS:1900." placeholder:"URL"`
	RouterEvery time.Duration `yaml:"routerEvery" name:"router-every" help:"Interval between queries to the router." default:"1s"`
	Line        string        `yaml:"line"        name:"line"         help:"Name of the Internet connection, if the site has several. Providers are then queried even while the router confirms the address." placeholder:"NAME"`
	CAFile      string        `yaml:"caFile"      name:"ca-file"      help:"Certificate authorities to trust instead of the system's, in PEM." placeholder:"FILE"`
}

// FamilyConfig configures the detection for one address family.
type FamilyConfig struct {
	Mode       string   `yaml:"mode"       name:"mode"        help:"How the address is detected: echo (external providers), service (status of a Service), node (ExternalIP of the nodes), interface, prefix (IPv6: prefix and hostID), static, or off. Default: echo for IPv4, off for IPv6." placeholder:"MODE"`
	Sources    []string `yaml:"sources"    name:"sources"     help:"Providers to query in modes echo and prefix, as PROVIDER[/NAME]=URL. Default: Cloudflare, Google, Cisco, Amazon and ipify." placeholder:"SOURCE"`
	Bind       string   `yaml:"bind"       name:"bind"        help:"Network interface or source address of the queries to providers, which selects one of several Internet connections." placeholder:"NAME|ADDRESS"`
	Address    string   `yaml:"address"    name:"address"     help:"The address, in mode static." placeholder:"ADDRESS"`
	Service    string   `yaml:"service"    name:"service"     help:"The Service, in mode service." placeholder:"NAMESPACE/NAME"`
	Interface  string   `yaml:"interface"  name:"interface"   help:"The network interface, in mode interface. In mode prefix, it replaces the providers as the source of the prefix." placeholder:"NAME"`
	Within     string   `yaml:"within"     name:"within"      help:"Use only interface addresses within this prefix." placeholder:"PREFIX"`
	PrefixBits int      `yaml:"prefixBits" name:"prefix-bits" help:"Length of the site's IPv6 prefix, in any mode. Default: 64." placeholder:"BITS"`
	HostID     string   `yaml:"hostID"     name:"host-id"     help:"Host part of the address in mode prefix, such as ::53." placeholder:"ADDRESS"`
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

// ErrGone is wrapped by a Cluster if the object does not exist. Unlike other errors, that shows that there is no address.
var ErrGone = errors.New("no address")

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
func (errs *settingErrors) add(field, value, want string) {
	if value == "" {
		*errs = append(*errs, fmt.Errorf("%s: %s", field, want))
		return
	}
	*errs = append(*errs, fmt.Errorf("%s: %q: %s", field, secret.Shown(field, value), want))
}
