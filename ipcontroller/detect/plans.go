package detect

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Validate reports every invalid setting with its field, its value and what would be valid. It does no I/O.
func (c Config) Validate() error {
	_, err := c.plans(nil, nil) // only lookups need certificate authorities and a cluster
	return err
}

// Doubts returns warnings about valid settings that have no effect: sources whose URL has an IP address of the other family.
func (c Config) Doubts() (doubts []error) {
	for family, f := range map[Family]FamilyConfig{IPv4: c.IPv4, IPv6: c.IPv6} {
		for i, text := range f.Sources {
			_, where, _ := strings.Cut(text, "=")
			u, err := url.Parse(where)
			if err != nil {
				continue // Validate reports invalid URLs
			}
			if host, err := netip.ParseAddr(u.Hostname()); err == nil && !isOf(family, host) {
				doubts = append(doubts, fmt.Errorf(
					"%s.sources[%d]: %q: never answers, because %s is no address of %s; must be a host name, or such an address",
					family, i, text, host, family))
			}
		}
	}
	return doubts
}

// Plans returns a Plan for each family whose mode is not off, IPv4 first. It reads CAFile, and does no network I/O. cluster can be nil if
// no mode needs it.
func (c Config) Plans(cluster Cluster) ([]Plan, error) {
	trust, err := c.trust()
	if err != nil {
		return nil, err
	}
	for _, mode := range []string{c.IPv4.Mode, c.IPv6.Mode} {
		if cluster == nil && (mode == ModeService || mode == ModeNode) {
			return nil, fmt.Errorf("mode: %q: requires a cluster", mode)
		}
	}
	return c.plans(trust, cluster)
}

// trust reads the certificate authorities from CAFile.
func (c Config) trust() (Trust, error) {
	if c.CAFile == "" {
		return nil, nil
	}
	pem, err := textfile.Read(c.CAFile)
	if err != nil {
		return nil, fmt.Errorf("caFile: %q: must be a readable file: %w", c.CAFile, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("caFile: %q: must contain certificates in PEM", c.CAFile)
	}
	return pool, nil
}

// plans returns the plans, or an error with all invalid settings.
func (c Config) plans(trust Trust, cluster Cluster) (plans []Plan, err error) {
	var errs settingErrors
	p := Plan{Need: c.Need, Rounds: c.Rounds, Canary: c.Canary, Audit: c.Audit, Confirm: c.Confirm, RouterEvery: c.RouterEvery,
		PerOperator: c.PerOperator, Probe: c.Line != ""}.withDefaults()
	p.checkTiming(&errs)
	var router Source
	if c.Router != "" {
		if router, err = parseRouter(c.Router); err != nil {
			errs.add("router", c.Router, err.Error())
		}
	}

	c.IPv4.checkMissingMode(&errs, IPv4)
	c.IPv6.checkMissingMode(&errs, IPv6)
	c.IPv4.Mode = cmp.Or(c.IPv4.Mode, ModeEcho)
	c.IPv6.Mode = cmp.Or(c.IPv6.Mode, ModeOff)
	if c.IPv4.Mode == ModeOff && c.IPv6.Mode == ModeOff {
		errs.add("ipv4.mode", c.IPv4.Mode, "must not be off for both families")
	}

	v4, v6 := p, p
	v4.Family = IPv4
	v6.Family = IPv6
	v6.Mode = c.IPv6.storedMode()
	if c.IPv4.Mode == ModeEcho {
		v4.Router = router
	}
	c.IPv4.setSources(&errs, &v4, trust, cluster)
	c.IPv6.setSources(&errs, &v6, trust, cluster)

	if c.IPv4.Mode != ModeOff {
		plans = append(plans, v4)
	}
	if c.IPv6.Mode != ModeOff {
		plans = append(plans, v6)
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return plans, nil
}

// checkTiming reports invalid intervals, and an invalid number of rounds.
func (p Plan) checkTiming(errs *settingErrors) {
	checkInterval := func(field string, d time.Duration) {
		if d < 100*time.Millisecond {
			errs.add(field, d.String(), "must be at least 100ms")
		}
	}
	checkInterval("canary", p.Canary)
	checkInterval("audit", p.Audit)
	checkInterval("confirm", p.Confirm)
	checkInterval("routerEvery", p.RouterEvery)
	if p.Rounds < 1 || p.Rounds > 10 {
		errs.add("rounds", strconv.Itoa(p.Rounds), "must be from 1 to 10")
	}
}

// checkMissingMode reports a setting that requires a mode if no mode is set.
func (c FamilyConfig) checkMissingMode(errs *settingErrors, f Family) {
	if c.Mode != "" {
		return
	}
	for _, s := range []struct {
		field, mode string
		given       bool
	}{
		{"address", ModeStatic, c.Address != ""},
		{"service", ModeService, c.Service != ""},
		{"hostID", ModePrefix, c.HostID != ""},
		{"interface", ModeInterface, c.Interface != ""},
		{"sources", ModeEcho, f == IPv6 && len(c.Sources) > 0}, // for IPv4, echo is the default
	} {
		if s.given {
			errs.add(f.String()+".mode", "", fmt.Sprintf("must be %s, because %s.%s is set", s.mode, f, s.field))
			return
		}
	}
}

// storedMode returns the mode as it is written to the ConfigMap.
func (c FamilyConfig) storedMode() wanip.Mode {
	switch c.Mode {
	case ModeService:
		return wanip.ModeServiceStatus
	case ModePrefix:
		return wanip.ModePrefixHostID
	case ModeInterface:
		return wanip.ModeInterfaceStable
	}
	return wanip.Mode(c.Mode) // the other modes have the same name in both packages
}

// setSources sets the sources of a family's plan, and reports its invalid settings.
func (c FamilyConfig) setSources(errs *settingErrors, p *Plan, trust Trust, cluster Cluster) {
	fieldPrefix := p.Family.String() + "."
	id := Identity{Name: c.Mode, Operator: "site", Via: ViaLocal}
	device := &Interface{ID: id, Name: c.Interface, Within: c.within(errs, p.Family)}
	switch c.Mode {
	case ModeOff: // no sources
	case ModeEcho:
		p.Sources = c.externalSources(errs, *p, trust)
	case ModeService:
		p.Sources = []Source{c.serviceSource(errs, p.Family, id, cluster)}
	case ModeNode:
		p.Sources = []Source{&Addresses{ID: id, List: func(ctx context.Context) ([]netip.Addr, error) {
			return cluster.NodeAddresses(ctx)
		}}}
	case ModeInterface:
		if c.Interface == "" {
			errs.add(fieldPrefix+"interface", "", "must be the name of the interface, for example eth0")
		}
		p.Sources = []Source{device}
	case ModeStatic:
		p.Sources = []Source{&Static{ID: id, Addr: c.staticAddress(errs, p.Family)}}
		p.Static = true
	case ModePrefix:
		host := c.hostID(errs, p.Family)
		p.PrefixBits = cmp.Or(c.PrefixBits, 64) // the default is the prefix length of a subnet (RFC 4291)
		if c.Interface == "" {
			p.Sources = c.externalSources(errs, *p, trust)
		} else {
			p.Sources = []Source{device}
		}
		for i, s := range p.Sources {
			p.Sources[i] = &HostID{Source: s, Bits: p.PrefixBits, Host: host}
		}
	default:
		errs.add(fieldPrefix+"mode", c.Mode, "must be echo, service, node, interface, prefix, static or off")
	}
	if len(p.Sources) == 1 {
		p.Need = 1 // a single source decides alone
	}
	p.Binding = c.binding(errs, p.Family)
	if p.Family == IPv6 && c.Mode != ModePrefix && c.Mode != ModeOff {
		p.PrefixBits = cmp.Or(c.PrefixBits, 64)
		if p.PrefixBits < 48 || p.PrefixBits > 64 {
			errs.add(fieldPrefix+"prefixBits", strconv.Itoa(c.PrefixBits), "must be from 48 to 64, for example 56")
		}
	}
}

// interfaceName matches the names of network interfaces. It requires a letter, which tells them from mistyped addresses.
var interfaceName = regexp.MustCompile(`^[0-9]*[A-Za-z_][^\s/:]*$`)

// binding returns the binding of the queries, and reports an invalid or useless one.
func (c FamilyConfig) binding(errs *settingErrors, family Family) Binding {
	const longestName = 15
	field := family.String() + ".bind"
	queriesProviders := c.Mode == ModeEcho || c.Mode == ModePrefix && c.Interface == ""
	source, err := netip.ParseAddr(c.Bind)
	switch {
	case c.Bind == "":
	case !queriesProviders:
		errs.add(field, c.Bind, "must be empty, because no providers are queried for "+family.String())
	case err == nil && isOf(family, source) && !source.IsUnspecified():
		return Binding{Source: source}
	case interfaceName.MatchString(c.Bind) && len(c.Bind) <= longestName:
		return Binding{Interface: c.Bind}
	default:
		errs.add(field, c.Bind, fmt.Sprintf("must be the name of an interface, for example eth1, or an %s address of this machine", family))
	}
	return Binding{}
}

// within returns the prefix that interface addresses must be in, and reports an invalid one.
func (c FamilyConfig) within(errs *settingErrors, family Family) netip.Prefix {
	if c.Within == "" {
		return netip.Prefix{}
	}
	prefix, err := netip.ParsePrefix(c.Within)
	if err != nil || !isOf(family, prefix.Addr()) {
		errs.add(family.String()+".within", c.Within, fmt.Sprintf("must be a prefix of %s addresses", family))
	}
	return prefix.Masked()
}

// serviceSource returns the source of mode service, and reports an invalid name.
func (c FamilyConfig) serviceSource(errs *settingErrors, family Family, id Identity, cluster Cluster) Source {
	namespace, name, ok := strings.Cut(c.Service, "/")
	if !ok || namespace == "" || name == "" || strings.Contains(name, "/") {
		errs.add(family.String()+".service", c.Service, "must be NAMESPACE/NAME, for example ingress/gateway")
	}
	return &Addresses{ID: id, List: func(ctx context.Context) ([]netip.Addr, error) {
		return cluster.ServiceAddresses(ctx, namespace, name)
	}}
}

// staticAddress returns the address of mode static, and reports an invalid one.
func (c FamilyConfig) staticAddress(errs *settingErrors, family Family) netip.Addr {
	fieldPrefix := family.String() + "."
	a, err := netip.ParseAddr(c.Address)
	if err == nil {
		err = check(a, family)
	}
	prefix, prefixErr := netip.ParsePrefix(c.Address)
	switch {
	case c.Address == "":
		errs.add(fieldPrefix+"address", "", "must be the address, because the mode is static")
	case prefixErr == nil:
		errs.add(fieldPrefix+"address", c.Address, fmt.Sprintf("must be the address alone, without /%d", prefix.Bits()))
	case err != nil:
		errs.add(fieldPrefix+"address", c.Address, fmt.Sprintf("must be a public %s address: %v", family, err))
	}
	return a
}

// hostID returns the host part of the address in mode prefix, and reports the invalid settings of that mode.
func (c FamilyConfig) hostID(errs *settingErrors, family Family) netip.Addr {
	fieldPrefix := family.String() + "."
	host, err := netip.ParseAddr(c.HostID)
	switch {
	case family != IPv6:
		errs.add(fieldPrefix+"mode", c.Mode, "must be another mode for IPv4, which has no host ids")
	case c.HostID == "":
		errs.add(fieldPrefix+"hostID", "", "must be set, for example to ::53. To detect only the prefix, use mode echo or interface")
	case err != nil || !host.Is6() || host.Zone() != "":
		errs.add(fieldPrefix+"hostID", c.HostID, "must be the lower bits of an IPv6 address, for example ::53")
	case c.PrefixBits < 0 || c.PrefixBits > 127:
		errs.add(fieldPrefix+"prefixBits", strconv.Itoa(c.PrefixBits), "must be from 1 to 127, for example 64")
	}
	return host
}

// externalSources returns the sources of the providers. It reports invalid sources, too few providers, and a quorum or an hourly query
// limit that does not fit the providers.
func (c FamilyConfig) externalSources(errs *settingErrors, p Plan, trust Trust) []Source {
	texts := c.Sources
	if len(texts) == 0 {
		texts = defaultSources(p.Family)
	}
	sources := parseSourceList(errs, p.Family, texts, trust)
	providers, maxSourcesPerProvider := countExternalProviders(sources)

	if allValid := len(sources) == len(texts); allValid { // otherwise the intended number of providers is unknown
		if providers < 3 {
			errs.add(p.Family.String()+".sources", strings.Join(c.Sources, " "),
				"must be sources of at least 3 providers: if 2 of 2 differ, it is unknown which one is right")
			return sources
		}
		p.checkQuorum(errs, providers)
	}
	p.checkQueryLimit(errs, maxSourcesPerProvider)
	return sources
}

// parseSourceList returns the sources that can be parsed. It reports the others, and duplicate names.
func parseSourceList(errs *settingErrors, family Family, texts []string, trust Trust) (sources []Source) {
	names := map[string]bool{}
	for i, text := range texts {
		field := fmt.Sprintf("%s.sources[%d]", family, i)
		s, err := parseSource(text, trust)
		if err != nil {
			errs.add(field, text, err.Error())
			continue
		}
		id := s.Identity()
		if names[id.Name] {
			errs.add(field, text, "must have another name, because an earlier source has this one: "+id.Operator+"/NAME=URL")
		}
		names[id.Name] = true
		sources = append(sources, s)
	}
	return sources
}

// checkQuorum reports if Need, the number of providers that must agree, is too low or cannot be reached.
func (p Plan) checkQuorum(errs *settingErrors, providers int) {
	majority := providers/2 + 1
	minNeed := min(3, majority) // three providers that agree are enough, however many there are
	if p.Need < minNeed || p.Need > providers {
		errs.add("need", strconv.Itoa(p.Need),
			fmt.Sprintf("must be from %d to %d with the %d providers of %s", minNeed, providers, providers, p.Family))
	}
}

// checkQueryLimit reports if PerOperator, the hourly limit of queries to a provider, is too low for the rounds of an hour. A round queries
// all sources, either periodically as an audit, or to confirm an address change.
func (p Plan) checkQueryLimit(errs *settingErrors, maxSourcesPerProvider int) {
	const spareQueries = 2 // for checks between the rounds
	auditInterval := max(p.Audit, time.Second)
	auditsPerHour := int(math.Ceil(float64(time.Hour) / float64(auditInterval)))
	roundsPerHour := auditsPerHour + changesPerHour*p.Rounds
	minQueries := roundsPerHour*maxSourcesPerProvider + spareQueries
	if p.PerOperator < minQueries {
		errs.add("perOperator", strconv.Itoa(p.PerOperator),
			fmt.Sprintf("must be at least %d with an audit every %s, or audits must be less frequent", minQueries, p.Audit))
	}
}
