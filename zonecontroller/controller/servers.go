package controller

import (
	"context"
	"errors"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// zoneServer is a server of the zone in this reconciliation. Its serverState outlives the reconciliation.
type zoneServer struct {
	task // the zone, the current time, and the controller's options
	*serverState
	object  *v1alpha1.DNSServer
	conn    *connection
	err     error // why the zone is not served as specified
	warning error // it serves the zone, but its settings cannot be updated

	recoveredAt time.Time // that of conn, before anything was read from the server
	checksLoads bool      // it is one of several primaries
	cause       cause     // of the changes that its last transfer has shown
}

// server returns a server with its connection.
func (r *reconciliation) server(ctx context.Context, state *serverState, object *v1alpha1.DNSServer) zoneServer {
	conn := r.connections.get(ctx, object)
	return zoneServer{
		task: r.task, serverState: state, object: object, conn: conn, err: conn.whyUnavailable(), recoveredAt: conn.recoveredAt(),
	}
}

// openServers returns the selected servers, and starts the removal of the zone from its other servers.
func (r *reconciliation) openServers(ctx context.Context, selected selection) (primaries []*primary, secondaries []*zoneServer) {
	for _, object := range selected.servers {
		stored := r.state.servers[keyOf(object)]
		if stored == nil {
			stored = &serverState{name: keyOf(object)}
			r.state.servers[stored.name] = stored
		}
		if stored.state == "" || stored.state == v1alpha1.Leaving { // it is new, or selected again
			stored.set(v1alpha1.Pending, "", r.now)
			stored.writtenSettings = nil
			stored.behindSince = time.Time{}
		}
		stored.role = object.Spec.Role
		s := r.server(ctx, stored, object)
		if s.err == nil && s.hasNewAddress() {
			s.err = r.checkNewAddress(ctx, &s)
		}
		if stored.role == v1alpha1.Primary {
			primaries = append(primaries, &primary{zoneServer: s, failed: map[backend.Key]error{}, wrongAnswers: map[backend.Key]error{}})
		} else {
			secondaries = append(secondaries, &s)
		}
	}
	for name, s := range r.state.servers {
		if !selected.has(name) {
			s.startLeaving(r.now)
		}
	}
	return primaries, secondaries
}

// forEach calls a function for all servers at the same time. A panic becomes the error of its server.
func forEach[S interface{ fail(err error) }](servers []S, do func(S)) {
	var wait sync.WaitGroup
	for _, s := range servers {
		wait.Go(func() {
			if err := backend.Caught(func() { do(s) }); err != nil {
				s.fail(err)
			}
		})
	}
	wait.Wait()
}

func (s *zoneServer) fail(err error) { s.err = err }

// withCallTimeout limits the duration of one request to the server.
func (s *zoneServer) withCallTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, s.Call)
}

// soa queries the zone's SOA record.
func (s *zoneServer) soa(ctx context.Context) (rfc2136.SOA, error) {
	ctx, cancel := s.withCallTimeout(ctx)
	defer cancel()
	return s.conn.DNS.SOA(ctx, s.zone.Spec.ZoneName)
}

// noteError stores a DNS error. A server that cannot be reached is not used until the poll reaches it again.
func (s *zoneServer) noteError(err error) {
	s.err = err
	s.answer = classify(err)
	if s.answer == unreachable && s.conn.markDown(err) {
		s.Log.Warn("server cannot be reached", "server", s.name, "error", err)
	}
}

// transfer reads a zone. Servers have different errors for missing zones, so after an error the SOA is queried.
func transfer(ctx context.Context, server DNS, zone string) ([]backend.RRset, rfc2136.SOA, error) {
	live, soa, err := server.Transfer(ctx, zone)
	if err == nil {
		return live, soa, nil
	}
	_, soaErr := server.SOA(ctx, zone)
	if classify(soaErr) == notServed {
		return nil, soa, soaErr
	}
	if soaErr == nil && classify(err) == unreachable {
		err = &transferError{err}
	}
	return nil, soa, err
}

// transferError is a failed transfer from a server that responds to other queries.
type transferError struct{ error }

func (f *transferError) Unwrap() error { return f.error }

// classify returns what a DNS error means for the zones of a server. A failed transfer counts as denied, not as unreachable, because the
// server still responds to other queries.
func classify(err error) answer {
	switch {
	case err == nil:
		return served
	case errors.As(err, new(*rfc2136.NotServed)):
		return notServed
	case errors.As(err, new(*nameserver.Denied)), errors.As(err, new(*transferError)), backend.KindOf(err) != backend.Temporary:
		return denied
	}
	return unreachable
}

// isRejectedByServer reports whether a server has rejected a request. A transfer that only broke off or timed out is no rejection.
func isRejectedByServer(err error) bool {
	return classify(err) == denied && !errors.As(err, new(*transferError))
}

// desiredZoneSettings are the settings of a zone for all servers. Primaries notify the zone's secondaries, and allow them to transfer
// it.
type desiredZoneSettings struct {
	nameserver.ZoneConfig
	// keepPrimaries means that secondaries with the zone keep their current primaries, because a primary's key cannot be read, or because
	// the selected primaries cannot replace the deselected primaries yet.
	keepPrimaries bool
	// keys are the DS records of the primaries that secondaries transfer from. anyKeys are the DS records of all primaries.
	keys, anyKeys []string
	// invalidatedAt is when a server last became reachable again, or a secondary was behind. Older settings are written again, because their
	// host names may resolve to other addresses now.
	invalidatedAt time.Time
}

func newSettings(z *v1alpha1.DNSZone, primaries []*primary, secondaries []*zoneServer) *desiredZoneSettings {
	s := &desiredZoneSettings{ZoneConfig: nameserver.ZoneConfig{
		Zone: z.Spec.ZoneName, DNSSECPolicy: z.Spec.DNSSECPolicy,
		AllowTransfer: slices.Clone(z.Spec.AllowTransfer), AlsoNotify: slices.Clone(z.Spec.AlsoNotify),
	}}
	s.UpdateKeys, _ = content.UpdateKeys(z) // an accepted zone has no faults

	invalidate := func(at time.Time) {
		if at.After(s.invalidatedAt) {
			s.invalidatedAt = at
		}
	}
	for _, p := range primaries {
		invalidate(p.conn.recoveredAt())
		if p.conn.err != nil {
			if p.hasServed() { // it is missing from s.Primaries, but secondaries must continue to transfer from it
				s.keepPrimaries = true
			}
			continue
		}
		s.Primaries = append(s.Primaries, p.conn.endpoint())
	}
	for _, secondary := range secondaries {
		invalidate(secondary.conn.recoveredAt())
		if secondary.refreshDue(secondary.now) {
			invalidate(secondary.now)
		}
		allowSecondary(&s.ZoneConfig, secondary.conn)
	}
	return s
}

// allowSecondary allows a secondary to transfer a zone, and adds it to the notified servers, even if its key cannot be
// read.
func allowSecondary(z *nameserver.ZoneConfig, secondary *connection) {
	address := secondary.config.TransferAddress
	if address == "" {
		return // the address is unknown
	}
	if host, _, err := net.SplitHostPort(address); err == nil && !slices.Contains(z.AllowTransfer, host) {
		z.AllowTransfer = append(z.AllowTransfer, host)
	}
	if !slices.Contains(z.AlsoNotify, address) {
		z.AlsoNotify = append(z.AlsoNotify, address)
	}
}

// hasSettings reports whether the server has the current settings.
func (s *serverState) hasSettings(want *desiredZoneSettings) bool {
	return s.answer == served && s.writtenSettings != nil && reflect.DeepEqual(s.writtenSettings, &want.ZoneConfig)
}

// settingsAreFresh reports whether the settings were written recently, and after they were last invalidated: host names
// can get other addresses, and users can edit zones on the server. They can also add a missing key at any time.
func (s *serverState) settingsAreFresh(want *desiredZoneSettings, now time.Time) bool {
	return now.Sub(s.settingsAt) < resync && !want.invalidatedAt.After(s.settingsAt) && len(s.unknownKeys) == 0
}

// errControlPaused is returned instead of waiting for a control channel that does not respond, which would delay every
// zone.
var errControlPaused = errors.New("its control channel did not answer, and is tried again in a moment")

// noContent is the content for a zone that must not be created as a primary.
func noContent(context.Context) ([]backend.RRset, error) {
	return nil, errors.New("there is no content for it")
}

// ensure configures the zone on a server. initial is the content for a new zone. It does nothing if the server has the
// settings, and nothing is known to be missing.
func (s *zoneServer) ensure(ctx context.Context, want *desiredZoneSettings, initial nameserver.Content) error {
	wasConfigured := s.hasSettings(want)
	hasZone := s.hasServed() && s.answer != notServed
	keepsItsPrimaries := want.keepPrimaries && s.role == v1alpha1.Secondary && hasZone
	isCurrent := wasConfigured && s.settingsAreFresh(want, s.now)
	if keepsItsPrimaries || isCurrent {
		return nil
	}
	if isControlPaused := !s.conn.controlDue(s.now); isControlPaused {
		if wasConfigured {
			return nil // writing the same settings again can wait
		}
		return errControlPaused
	}
	ctx, cancel := s.withCallTimeout(ctx)
	defer cancel()
	changed, err := s.writeSettings(ctx, want, initial)
	if err != nil {
		return s.noteSettingsError(err, wasConfigured)
	}

	s.writtenSettings = &want.ZoneConfig
	s.settingsAt = s.now
	s.conn.controlWorked()
	if changed {
		s.Log.Info("zone provisioned", "zone", s.zone.Spec.ZoneName, "server", s.name)
	}
	return nil
}

// noteSettingsError stores that the settings could not be written. It returns nil if that does not affect the zone.
func (s *zoneServer) noteSettingsError(err error, wasConfigured bool) error {
	gotNoResponse := !errors.As(err, new(*nameserver.Unsupported)) && classify(err) == unreachable
	if gotNoResponse {
		s.conn.controlFailed(s.now) // pauses the control channel for all zones
	}
	if wasConfigured && affectsWholeControlChannel(err) {
		return nil // the DNSServer's status reports it, and the zone lacks nothing
	}
	s.writtenSettings = nil // the settings may be partly applied
	return err
}

// affectsWholeControlChannel reports whether an error is about the server's control channel, and not about one zone.
func affectsWholeControlChannel(err error) bool {
	return errors.As(err, new(*nameserver.Unreachable)) || errors.As(err, new(*nameserver.Denied)) ||
		errors.As(err, new(*nameserver.ClockSkew))
}

// setFailed sets the state of a server that does not serve the zone as specified. cause becomes its message. s.err may be nil: for
// example, a server can respond, but have the wrong DNSSEC keys.
func (s *zoneServer) setFailed(cause error) {
	if s.state == v1alpha1.Serving || s.state == v1alpha1.Pending {
		s.Events.zone(s.zone, EventLost, "%s: %v", s.name, cause)
	}
	s.set(v1alpha1.Failed, cause.Error(), s.now)
	if s.err != nil {
		s.behindSince = time.Time{} // allow some time for transfers after it can be reached again
	}
}

// setServing sets the state of a server that serves the zone. justCreated means that this reconciliation has created it there.
func (s *zoneServer) setServing(justCreated bool) {
	switch {
	case s.lost:
		s.Events.zone(s.zone, EventHealed, "%s serves the zone again, with serial %d", s.name, s.serial)
		s.Metrics.heals.Inc()
	case justCreated || !s.serves():
		s.Events.zone(s.zone, EventProvisioned, "%s serves the zone", s.name)
	}
	s.lost = false
	message := ""
	if s.warning != nil {
		message = s.warning.Error()
	}
	s.set(v1alpha1.Serving, message, s.now)
}

// warnings returns the problems of servers that serve the zone with old settings.
func warnings(servers ...*zoneServer) (problems []readiness) {
	for _, s := range servers {
		if s.warning != nil && s.state == v1alpha1.Serving {
			name := s.name.String() + ": " // errors of package nameserver already begin with it
			problems = append(problems, readiness{reason: ReasonServersFailing, message: name + strings.TrimPrefix(s.warning.Error(), name)})
		}
	}
	return problems
}
