package controller

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// A primary that has lost its disk generates new DNSSEC keys, whose signatures resolvers reject. A control channel can neither read nor
// write keys, so only creating the zone shows whether the primary still has them. That is done as a trial, with a serial that no secondary
// transfers. With other keys, the zone is removed again, and the other servers keep their valid copies until a user acts.

// acceptNewKeys is the annotation of a DNSZone with which a user gives up the lost keys.
const acceptNewKeys = v1alpha1.Group + "/accept-new-keys"

// trialMargin is how far the serial of a trial is below the zone's. Signing raises it, and secondaries can be behind.
const trialMargin = 1 << 24

// serverRun identifies one run of a server, as far as the controller notices restarts.
type serverRun struct {
	conn        *connection
	recoveredAt time.Time
}

// id identifies the announced keys, so that a confirmation does not apply to a later loss.
func (s signing) id() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", s.Announced))
	return fmt.Sprintf("%x", sum[:4])
}

// needsAnnouncedKeys reports whether a primary must sign with a key that the parent zone knows. A further primary need not, because
// its keys are announced while another one signs the zone.
func (r *reconciliation) needsAnnouncedKeys(p *primary) bool {
	known := r.state.signing
	if !nameserver.Signs(r.zone.Spec.DNSSECPolicy) || len(known.Announced) == 0 || r.zone.Annotations[acceptNewKeys] == known.id() {
		return false
	}
	isOtherSigner := func(s *serverState) bool {
		return s.name != p.name && s.role == v1alpha1.Primary && s.hasServed() && (len(s.ds) == 0 || shareKey(s.ds, known.Announced))
	}
	return p.lost || !slices.ContainsFunc(r.state.sortedServers(), isOtherSigner)
}

// mayHaveValidCopy reports whether another server than p has the zone with an announced key, or cannot be asked.
func (r *reconciliation) mayHaveValidCopy(ctx context.Context, p *primary) bool {
	return slices.ContainsFunc(r.serversWithZone(ctx), func(s *zoneServer) bool {
		if s.name == p.name || s.err != nil {
			return s.name != p.name
		}
		ds, err := s.keys(ctx)
		return classify(err) != notServed && (err != nil || shareKey(ds, r.state.signing.Announced))
	})
}

// planKeyTrial decides whether the zone is created as a trial. A failed one is only repeated after a restart of the server.
func (r *reconciliation) planKeyTrial(ctx context.Context, primaries []*primary) {
	for _, p := range primaries {
		switch {
		case !p.lacksZone() || !r.needsAnnouncedKeys(p) || !r.mayHaveValidCopy(ctx, p):
		case p.hasWrongKeys && p.triedIn == serverRun{p.conn, p.recoveredAt}:
			p.err = r.lostKeysError(otherServersKeepIt)
		default:
			r.isKeyTrial = true
		}
	}
}

// withTrialSerial returns an SOA that is older than all copies of the zone.
func (z *zoneState) withTrialSerial(set backend.RRset) (backend.RRset, error) {
	soa, err := rfc2136.ParseSOA(set.Values[0])
	soa.Serial = nextSerial(z.serial - trialMargin)
	set.Values = []string{soa.Value()}
	return set, err
}

// checkAnnouncedKeys fails the primaries that lack the announced keys. It must be called before any update, which raises the serial.
func (r *reconciliation) checkAnnouncedKeys(ctx context.Context, primaries []*primary, want *desiredZoneSettings) {
	for _, p := range primaries {
		if p.err == nil && p.live != nil {
			r.checkKeysOf(ctx, p)
		}
		if p.err == nil && p.filled && r.isKeyTrial {
			p.rolledBack = true // so it gets a higher serial than all copies
		}
		want.keepPrimaries = want.keepPrimaries || p.hasWrongKeys && p.err != nil
	}
}

func (r *reconciliation) checkKeysOf(ctx context.Context, p *primary) {
	if !r.needsAnnouncedKeys(p) {
		p.hasWrongKeys = false
		return
	}
	ds, err := p.keys(ctx)
	if err != nil {
		p.err = err
		return
	}
	p.hasWrongKeys = len(ds) > 0 && !shareKey(ds, r.state.signing.Announced)
	mayStillGetWrongKeys := len(ds) == 0 && (p.filled || p.rolledBack)
	if p.hasWrongKeys {
		p.ds = ds
	}
	switch {
	case !p.hasWrongKeys && !mayStillGetWrongKeys:
	case !r.mayHaveValidCopy(ctx, p): // clients without validation still get answers
		if p.hasWrongKeys {
			p.keysErr = r.lostKeysError("resolvers that validate reject the zone")
		}
	case mayStillGetWrongKeys:
		p.err, p.writtenSettings = errUnsigned, nil
		p.endTrial(ctx)
	default:
		p.err = r.lostKeysError(otherServersKeepIt)
		p.endTrial(ctx)
	}
}

// endTrial removes a zone that was just created, so that clients ask another server.
func (p *primary) endTrial(ctx context.Context) {
	if !p.filled {
		return
	}
	ctx, cancel := p.withCallTimeout(ctx)
	defer cancel()
	if err := p.conn.Remove(ctx, p.zone.Spec.ZoneName); err != nil {
		p.Log.Warn("a zone without its DNSSEC keys cannot be removed", "zone", p.zone.Spec.ZoneName, "server", p.name, "error", err)
	}
	p.conn.DNS.Forget(p.zone.Spec.ZoneName)
	if !p.rolledBack { // it has never had the zone before
		p.serial = 0
	}
	p.live, p.filled, p.rolledBack, p.answer, p.writtenSettings = nil, false, false, notServed, nil
	p.triedIn = serverRun{p.conn, p.recoveredAt}
}

const otherServersKeepIt = "it gets no records, and the other servers keep the signed zone until it expires"

func (r *reconciliation) lostKeysError(consequence string) error {
	return fmt.Errorf("it lacks the zone's DNSSEC keys, so %s: restore the keys and restart it, or add status.dsRecords to the parent zone "+
		"and run `kubectl -n %s annotate --overwrite dnszone %s %s=%s`",
		consequence, shell.Quote(r.zone.Namespace), shell.Quote(r.zone.Name), acceptNewKeys, r.state.signing.id())
}
