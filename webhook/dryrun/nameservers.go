package dryrun

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/dryrun/answer"
)

// NameServers answer DNS queries with the simulated zones, one server for each view.
type NameServers struct {
	address  netip.AddrPort // of the first view's server; each further one has the next port
	anyPort  bool           // use another port if one is in use
	messages io.Writer

	ctx     context.Context //nolint:containedctx // the servers end with it
	running *errgroup.Group
	servers []*answer.Server // in the order of the views
}

// NewNameServers prepares the servers. Update starts them.
func NewNameServers(ctx context.Context, address netip.AddrPort, anyPort bool, messages io.Writer) *NameServers {
	running, ctx := errgroup.WithContext(ctx)
	return &NameServers{address: address, anyPort: anyPort, messages: messages, ctx: ctx, running: running}
}

// Update makes the servers answer with the present zones of a dry run.
func (n *NameServers) Update(s *Session) error {
	zones, err := s.Zones(n.ctx)
	if err != nil {
		return err
	}
	views := s.Configuration().Views
	for len(n.servers) < len(views) {
		if err := n.add(); err != nil {
			return err
		}
	}
	for i, server := range n.servers {
		if i < len(views) {
			records := zones[views[i].Name].After
			for j := range records {
				records[j].Values = s.settings.Placeholders.Assumed(records[j].Values)
			}
			server.Replace(s.ZoneCopy(i).Names(), records)
		} else {
			server.Replace(nil, nil) // its view was removed
		}
	}
	return nil
}

// add starts the server of the next view.
func (n *NameServers) add() error {
	port := n.address.Port()
	if port > 0 { // with 0, the system chooses each port
		port += uint16(len(n.servers))
	}
	address := netip.AddrPortFrom(n.address.Addr(), port)
	server, err := answer.Listen(n.ctx, address.String())
	if n.anyPort && errors.Is(err, syscall.EADDRINUSE) {
		server, err = answer.Listen(n.ctx, netip.AddrPortFrom(n.address.Addr(), 0).String())
		if err == nil {
			fmt.Fprintf(n.messages, "  Port %d is already in use. This DNS server listens on port %d instead.\n", port, server.Addr().Port())
		}
	}
	if err != nil {
		return fmt.Errorf("--answer=%s: %w", address, err)
	}
	n.servers = append(n.servers, server)
	n.running.Go(server.Serve)
	return nil
}

// Wait returns when a server has failed, or all have ended.
func (n *NameServers) Wait() error { return n.running.Wait() }

// Address returns the address of a view's server. view is its index in the configuration.
func (n *NameServers) Address(view int) netip.AddrPort { return n.servers[view].Addr() }

// Dig returns the beginning of a dig command for a view's server. view is its index in the configuration.
func (n *NameServers) Dig(view int) string {
	address := n.Address(view)
	return fmt.Sprintf("dig @%s -p %d", address.Addr(), address.Port())
}
