package simulation

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

const (
	lookupServer  = "127.0.0.1:5353" // no connection to it is opened
	lookupTTL     = 20 * time.Second
	fixedHostPart = "::25"
	cgnatAddress  = "81.3.0.1" // of each line behind carrier-grade NAT
	sourcePattern = "lb%d.example.net"
)

func sourceIPv4(number, generation int) string {
	return fmt.Sprintf("81.2.%d.%d", number, 1+generation)
}

// sourceIPv6 returns the address of a line. It is in subnet 3 of its /56.
func sourceIPv6(number, generation int) string {
	return fmt.Sprintf("2a02:%x:%x:103::1", number, 1+generation)
}

func sourceHostName(number int) string { return fmt.Sprintf(sourcePattern, number) }

// of returns the addresses of the object with this number.
func (a ownAddress) of(object int) []string {
	mapped := fmt.Sprintf("198.51.100.%d", 1+object)
	return map[ownAddress][]string{
		mappedAddress:   {mapped},
		unmappedAddress: {fmt.Sprintf("198.51.100.%d", 100+object)},
		bothFamilies:    {mapped, fmt.Sprintf("2001:db8:1:907::%d", 10+object)},
		ownHostName:     {sourceHostName(ownHostSource)},
	}[a]
}

// lookUp answers the host name of a source.
func (all sources) lookUp(host string) (resolver.Answer, error) {
	var number int
	if _, err := fmt.Sscanf(host, sourcePattern, &number); err != nil {
		return resolver.Answer{}, errors.New("NXDOMAIN")
	}
	s := all.of(number)
	if s.condition == isUnknown {
		return resolver.Answer{}, errors.New("SERVFAIL")
	}
	return resolver.Answer{Addresses: []string{sourceIPv4(number, s.generation)}, TTL: lookupTTL}, nil
}

// addSource adds the Service or the ConfigMap of a member, if it has one.
func (m *manifests) addSource(of member, s source) {
	switch {
	case of.Kind == lineMember || of.Kind == dualLineMember:
		if s.condition != isUnknown {
			m.addLine(of, s)
		}
	case (of.Kind == serviceMember || of.Kind == balancerMember) && s.condition != isDeleted:
		addresses := []string{sourceIPv4(of.Number, s.generation)}
		if of.Kind == balancerMember {
			addresses = []string{sourceHostName(of.Number)}
		}
		if s.condition == isDown {
			addresses = nil
		}
		m.add("service", "infra", of.name(), fields{"type": "LoadBalancer"}, loadBalancer(addresses))
	}
}

// addLine adds the ConfigMap of a line, which ipcontroller confirms at each heartbeat.
func (m *manifests) addLine(of member, s source) {
	state := wanip.State{WrittenAt: time.Now().UTC().Truncate(wanip.Heartbeat), Sequence: 1, BehindCGNAT: s.condition == behindCGNAT}
	finding := func(address string) wanip.Finding {
		at := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
		f := wanip.Finding{Status: wanip.Verified, Addr: netip.MustParseAddr(address), DetectedAt: state.WrittenAt, VerifiedAt: at, ChangedAt: at}
		if s.condition == isDown {
			f.Status, f.Down = wanip.Holding, "the router has no connection"
		}
		return f
	}
	state.IPv4 = finding(sourceIPv4(of.Number, s.generation))
	if state.BehindCGNAT {
		state.IPv4 = finding(cgnatAddress)
	}
	switch {
	case s.condition == lacksPrefix:
		state.IPv6 = wanip.Finding{Status: wanip.Holding}
	case of.Kind == dualLineMember:
		state.IPv6 = finding(sourceIPv6(of.Number, s.generation))
		state.IPv6.Prefix = must(state.IPv6.Addr.Prefix(reportedLength))
	}
	configMap := must(wanip.Encode(state))
	configMap.APIVersion, configMap.Kind = "v1", "ConfigMap"
	configMap.Namespace, configMap.Name = "infra", of.name()
	m.all = append(m.all, &unstructured.Unstructured{Object: must(runtime.DefaultUnstructuredConverter.ToUnstructured(configMap))})
}

// reportedLength is the length of the prefixes of all lines.
const reportedLength = 56
