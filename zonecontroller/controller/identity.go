package controller

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// canonicalAddress returns the same text for all spellings of an address.
func canonicalAddress(address, defaultPort string) string {
	full, err := withPort(address, defaultPort)
	if err != nil {
		return address
	}
	host, port, _ := net.SplitHostPort(full)
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.Unmap().String()
	}
	return net.JoinHostPort(strings.ToLower(strings.TrimSuffix(host, ".")), port)
}

// serverIdentityOf returns the address and the control channel of a server in canonical form, or "" if it has no control channel.
func serverIdentityOf(s *v1alpha1.DNSServer) string {
	address := canonicalAddress(s.Spec.Address, "53")
	switch control := s.Spec.Control; {
	case control == nil:
		return ""
	case control.RNDC != nil:
		return strings.TrimSpace(address + " " + canonicalAddress(control.RNDC.Address, rndc.DefaultPort) + " " + control.RNDC.View)
	case control.Knot != nil:
		return address + " " + control.Knot.Socket
	}
	return ""
}

// isSameServer reports whether two DNSServers have the same address and control channel, and so the same zones.
func isSameServer(a, b *v1alpha1.DNSServer) bool {
	return serverIdentityOf(a) != "" && serverIdentityOf(a) == serverIdentityOf(b)
}

// aliases are the DNSServer objects that describe the same name server.
type aliases []v1alpha1.DNSServer

func aliasesOf(s *v1alpha1.DNSServer, all []v1alpha1.DNSServer) aliases {
	same := aliases{*s}
	place := serverIdentityOf(s)
	for i := range all {
		if other := &all[i]; place != "" && keyOf(other) != keyOf(s) && serverIdentityOf(other) == place {
			same = append(same, *other)
		}
	}
	return same
}

// anyName reports whether a condition is true for the name of any of the DNSServers.
func (a aliases) anyName(matches func(types.NamespacedName) bool) bool {
	return slices.ContainsFunc(a, func(s v1alpha1.DNSServer) bool { return matches(keyOf(&s)) })
}

// controls tests whether the control channel of s belongs to the server at the DNS address of other. After an error, that is unknown.
func (s *zoneServer) controls(ctx context.Context, other *zoneServer) (bool, error) {
	if err := errors.Join(s.conn.whyUnavailable(), other.conn.whyUnavailable()); err != nil {
		return false, err
	}
	server, isSupported := s.conn.Nameserver.(interface {
		Controls(ctx context.Context, address nameserver.Querier) (bool, error)
	})
	if !isSupported {
		return false, errors.ErrUnsupported
	}
	if !s.conn.controlDue(s.now) {
		return false, errControlPaused
	}
	callTimeout := s.Call
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	isSame, err := server.Controls(ctx, other.conn.DNS)
	if errors.As(err, new(*rndc.Unreachable)) {
		s.conn.controlFailed(s.now)
	}
	return isSame, err
}

// checkDistinct is called before the zone is removed from a server. It returns errSameServer if that would remove it from a selected one,
// and another error if the test must be repeated.
func (l *leavingServer) checkDistinct(ctx context.Context, selected []*zoneServer) error {
	for _, s := range selected {
		if s.conn.whyUnavailable() != nil {
			continue
		}
		isSame, err := l.controls(ctx, s)
		switch {
		case err == nil && isSame:
			return errSameServer
		case errors.Is(err, errControlPaused), errors.As(err, new(*rndc.Unreachable)):
			return err
		default: // the servers differ, or the test has failed for another reason, for example because it is not supported
		}
	}
	return nil
}
