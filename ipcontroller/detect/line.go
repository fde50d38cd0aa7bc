package detect

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// Binding selects the Internet connection by which queries to providers leave. With the zero value, the routing table selects it.
type Binding struct {
	Source    netip.Addr // source address, for policy routing
	Interface string     // name of a network interface
}

// sharedAddress returns the bound address, or that of the bound interface, if it belongs to carrier-grade NAT.
func (b Binding) sharedAddress() netip.Addr {
	own := []ifaddr{{addr: b.Source}}
	if b.Interface != "" {
		own, _ = (&Interface{Name: b.Interface}).v4() // without the interface, the queries fail and report that
	}
	if slices.ContainsFunc(own, func(a ifaddr) bool { return check(a.addr, IPv4) == nil }) {
		return netip.Addr{}
	}
	return firstShared(own)
}

// dialer returns a Dialer whose connections have the binding.
func (b Binding) dialer(network string) *net.Dialer {
	d := dialer()
	if local := netip.AddrPortFrom(b.Source, 0); b.Source.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(local)
		if network == "udp" {
			d.LocalAddr = net.UDPAddrFromAddrPort(local)
		}
	}
	if b.Interface != "" {
		d.Control = func(_, _ string, socket syscall.RawConn) error { return bindToInterface(socket, b.Interface) }
	}
	return d
}

// errNotSent marks a failure that says nothing about the line, because no query was sent.
var errNotSent = errors.New("not sent")

// line connects a Detector to its providers. It remembers their addresses, because the resolver may depend on one of the site's lines: its
// failure must neither hide that this line is dead, nor that it works.
type line struct {
	Binding
	lookUp func(ctx context.Context, network, host string) ([]netip.Addr, error)
	known  sync.Map // host name → []netip.Addr
}

// lineKey is the key of the *line in the context of a Lookup, which is also how it passes through an http.Transport.
type lineKey struct{}

// dial connects to host:port with network tcp or udp, over the line of the context if it has one.
func dial(ctx context.Context, base string, family Family, address string) (net.Conn, error) {
	l, ok := ctx.Value(lineKey{}).(*line)
	if !ok {
		return dialer().DialContext(ctx, network(base, family), address)
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	addrs, err := l.resolve(ctx, family, host)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotSent, err)
	}

	d := l.dialer(base)
	if len(addrs) > 1 {
		d.Timeout = Timeout * 2 / 3 // leaves time for another address
	}
	for _, a := range addrs {
		var conn net.Conn
		if conn, err = d.DialContext(ctx, network(base, family), net.JoinHostPort(a.Unmap().String(), port)); err == nil {
			return conn, nil
		}
	}
	if failed, ok := errors.AsType[*os.SyscallError](err); ok && failed.Syscall == bindCall && !errors.Is(err, syscall.ENODEV) {
		return nil, fmt.Errorf("%w: %w", errNotSent, err)
	}
	return nil, err
}

// bindCall names the binding to an interface in errors.
const bindCall = "bind to interface"

// resolve returns the addresses of a host. If the resolver fails or is slow, they are those of its last answer.
func (l *line) resolve(ctx context.Context, family Family, host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}, nil
	}
	done := make(chan error, 1)
	go func() { // continues after the wait below, so that a slow resolver still updates the addresses
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), Timeout)
		defer cancel()
		addrs, err := l.lookUp(ctx, network("ip", family), host)
		if err == nil {
			l.known.Store(host, addrs)
		}
		done <- err
	}()

	patience := Timeout * 9 / 10 // ends before the Lookup does, whose timeout would count against the line
	if _, ok := l.known.Load(host); ok {
		patience = Timeout / 3
	}
	var err error
	select {
	case err = <-done:
	case <-time.After(patience):
		err = fmt.Errorf("lookup %s: the resolver does not answer", host)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if addrs, ok := l.known.Load(host); ok {
		return addrs.([]netip.Addr), nil
	}
	return nil, err
}
