// Package delegation finds the name servers to which a zone is delegated, and queries them.
//
// It follows the delegations from the root, because a resolver in a cluster may have an internal view of the zone or of its parent.
package delegation

import (
	"context"
	"fmt"

	"github.com/miekg/dns"
)

// Delegation is what the parent zone has about a zone.
type Delegation struct {
	Parent        string   // "." for the root
	ParentServers []Server // only if the zone is not delegated
	Servers       []Server // empty if the zone is not delegated
	DS            []*dns.DS
	Hidden        bool // the parent's server has the zone, too, so Servers are from the zone's own NS records
}

// Find returns the delegation of a zone. An error means that the delegation could not be determined.
func (in *Internet) Find(ctx context.Context, zone string) (*Delegation, error) {
	parent, response, err := in.follow(ctx, zone, dns.TypeNS)
	if err != nil {
		return nil, err
	}

	d := &Delegation{Parent: parent.String()}
	child := parent.referral(response)
	if isDelegated := child.zone == dns.Fqdn(zone); !isDelegated {
		d.ParentServers = in.withAddresses(ctx, parent.servers)
		return d, nil
	}

	d.Hidden = response.Authoritative
	response, err = in.ask(ctx, parent, zone, dns.TypeDS)
	if err != nil {
		return nil, fmt.Errorf("the DS records: %w", err)
	}
	// A server with both zones returns the NS records even without a delegation. But it answers the DS query from the parent zone, so
	// NXDOMAIN shows that the delegation is missing.
	if response.Rcode == dns.RcodeNameError {
		d.ParentServers = in.withAddresses(ctx, parent.servers)
		return d, nil
	}
	d.Servers = in.withAddresses(ctx, child.servers)
	d.DS = recordsOf[*dns.DS](response.Answer)
	return d, nil
}
