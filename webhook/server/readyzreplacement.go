package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/events"
)

// A new replica makes trials before it replaces the leader. In a trial, it reads from the DNS service of each view.
const (
	// trialTimeout limits how long a slow or unreachable service delays the readiness of a new replica.
	trialTimeout = 15 * time.Second
	// reportedFailure is the number of the first failed trial that is reported. Earlier ones can precede the start of a provider.
	reportedFailure = 3
	// maxReports limits the reports of different failures, because the errors of some services differ in each response.
	maxReports = 3
	// outageConfirmation is how long trials must look like an outage of the service, if there is a reason to suspect this pod instead.
	// A single timeout, or a moment in which the leader does not respond, says nothing about the credentials.
	outageConfirmation = time.Minute
)

// The results of a trial in which a view cannot be read, but nothing shows that this pod is the cause.
var (
	errServiceOutage  = errors.New("the service seems to have an outage")
	errProviderOutage = errors.New("the service behind a provider seems to have an outage") // rejected credentials can look the same
)

// replacementCheck keeps a new replica unready while it would work worse than the leader, so that Kubernetes keeps the old pod. Once the
// check has passed, it has no effect: later problems affect all replicas. The zero value has no effect either.
type replacementCheck struct {
	leaderAddress func() string // "" unless another replica is the leader
	passed        atomic.Bool
	failure       atomic.Pointer[error] // of the last trial
}

// hasFailed reports whether this replica is known to work worse than the leader.
func (c *replacementCheck) hasFailed() bool { return !c.passed.Load() && c.failure.Load() != nil }

// err returns why this replica must not replace the leader, or nil.
func (c *replacementCheck) err() error {
	switch {
	case c.hasFailed():
		return *c.failure.Load()
	case c.passed.Load() || c.leaderAddress == nil || c.leaderAddress() == "":
		return nil
	default:
		return errors.New("this replica has not confirmed its credentials yet")
	}
}

// run repeats try until it succeeds, shows an outage, this replica is the leader, or ctx ends. Then the check has passed.
// It reports each lasting failure once.
func (c *replacementCheck) run(ctx context.Context, leads func() bool, try func(leader string) error, report func(error)) {
	defer c.passed.Store(true)
	failures := 0
	suspectedAt := time.Now()
	reported := map[string]bool{}
	for ctx.Err() == nil && !leads() {
		leader := c.leaderAddress()
		if leader == "" {
			listwatch.Wait(ctx, candidacyInterval)
			continue
		}

		err := try(leader)
		switch {
		case err == nil:
			return
		case errors.Is(err, errServiceOutage) && failures == 0:
			return // there is no reason to suspect this pod
		case errors.Is(err, errServiceOutage), errors.Is(err, errProviderOutage):
			// An earlier trial has failed, or a provider may hide rejected credentials. So the outage only counts if it lasts.
			if time.Since(suspectedAt) >= outageConfirmation {
				return
			}
		default: // this pod is the cause
			err = fmt.Errorf("this replica is not ready, so that it does not replace the leader: %w", err)
			c.failure.Store(&err)
			suspectedAt = time.Now()
			failures++
			isLasting := failures >= reportedFailure
			isNew := !reported[err.Error()]
			if isLasting && isNew && len(reported) < maxReports {
				reported[err.Error()] = true
				report(err)
			}
		}

		backoff := time.Duration(max(1, failures)) * time.Second
		listwatch.Wait(ctx, min(backoff, standbyReadInterval))
	}
}

// startReplacementCheck compares this replica with the leader in the background, and lets later replicas do the same.
func (s *Server) startReplacementCheck(ctx context.Context) {
	if s.leadership.election == nil {
		return
	}
	s.readyz.readable = s.readable
	s.readyz.replacement.leaderAddress = s.leadership.leaderAddress
	try := func(leader string) error { return s.tryViews(ctx, leader) }
	go s.readyz.replacement.run(ctx, s.leadership.mayWrite, try, func(err error) {
		s.log.WarnContext(ctx, "a view cannot be used", "error", err)
		s.podOutbox.Add(events.Event{Type: corev1.EventTypeWarning, Reason: "ViewUnusable", Message: err.Error()})
	})
}

// tryViews reads from the service of each view, and returns the errors with which this replica must not replace the leader. If there are
// only other errors, it returns errProviderOutage or errServiceOutage.
func (s *Server) tryViews(ctx context.Context, leader string) error {
	found, _ := s.FoundZones() // Ready reports the error
	s.mu.Lock()
	backends := slices.Clone(s.backends)
	s.mu.Unlock()

	errs := make([]error, len(backends))
	outages := make([]error, len(backends))
	var all sync.WaitGroup
	for i, b := range backends {
		all.Go(func() { errs[i], outages[i] = tryView(ctx, b, found[b.View.Name], leader) })
	}
	all.Wait()

	if err := errors.Join(errs...); err != nil {
		return err
	}
	if slices.Contains(outages, errProviderOutage) {
		return errProviderOutage // alone, because run can accept errServiceOutage at once
	}
	return errors.Join(outages...)
}

// tryView reads from the service of one view. A failure is either blocking, because this pod is its cause, or an outage.
func tryView(ctx context.Context, b backendkind.Opened, found []zonesource.Zone, leader string) (blocking, outage error) {
	err := readZones(ctx, b, found)
	if err == nil {
		return nil, nil
	}
	inLeader := viewsOfLeader(ctx, leader)
	failsInLeader := func(zone string) bool { return inLeader[zoneKey(b.View.Name, zone)] == viewFails }
	if cause := backend.Errors(err)[0]; cause.Kind != backend.Temporary && failsInLeader(cause.Zone) {
		// This replica is no worse in such zones, so the others decide.
		b.View.Zones = slices.DeleteFunc(b.View.CanonicalZones(), failsInLeader)
		found = slices.DeleteFunc(slices.Clone(found), func(zone zonesource.Zone) bool { return failsInLeader(zone.Name) })
		if err = readZones(ctx, b, found); err == nil {
			return nil, nil
		}
	}
	usesSidecar := backendkind.UsesSidecar(b.View.Backend.Settings) // a provider in this pod forwards the requests to the service
	switch {
	case blocksReplacement(err, usesSidecar, inLeader[b.View.Name]):
		return fmt.Errorf("view %s: %w", b.View.Name, err), nil
	case usesSidecar:
		return nil, errProviderOutage
	default:
		return nil, errServiceOutage
	}
}

// readZones tries the zones of a view. found are its zones from DNSZones.
func readZones(ctx context.Context, b backendkind.Opened, found []zonesource.Zone) error {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	var ready []string
	for _, zone := range found {
		if zone.State == zonesource.Ready && !b.View.FindsZonesAtService() {
			ready = append(ready, zone.Name)
		}
	}
	return b.TryZones(ctx, ready...)
}

// blocksReplacement reports whether an error of reading a view comes from this pod, and not from an outage of the service.
func blocksReplacement(err error, usesSidecar bool, inLeader viewState) bool {
	switch {
	case usesSidecar && errors.Is(err, syscall.ECONNREFUSED): // the provider does not run
		return true
	case backend.KindOf(err) != backend.Temporary: // the service has refused the credentials or a zone
		return inLeader != viewFails // if the leader fails, too, this replica is no worse
	case errors.Is(err, context.DeadlineExceeded):
		return false
	default: // a provider responds to rejected credentials and to an outage with the same status, so the state of the leader decides
		return usesSidecar && inLeader == viewWorks
	}
}
