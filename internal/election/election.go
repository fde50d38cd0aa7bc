// Package election implements leader election among the replicas of a program, with a Lease in Kubernetes.
package election

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/sleep"
)

// addressAnnotation has the identity and the address of the leader. A leader without an address does not update the annotation, so it can
// still name a former leader.
const addressAnnotation = "dns.spokedns.io/leader-address"

const (
	maxLeaseDuration = time.Minute
	maxTransitions   = 1 << 30
)

// Config describes a candidate and its work as the leader.
type Config struct {
	Leases   coordinationclient.LeaseInterface
	Name     string // name of the Lease
	Identity string // name of this replica in the election
	Address  string // address at which other replicas can reach this replica while it leads; optional
	Times    program.Election
	Log      *slog.Logger
	// Sole is set if there is normally no other replica. The leader then continues if it cannot renew the Lease, until another replica has
	// taken it.
	Sole bool
	// Hesitate returns how long this replica waits before it takes an expired or released Lease. If Hesitate is nil, there is no delay.
	Hesitate func() time.Duration
	// Lead is the leader's work; epoch is the number of its term. Lead must return when its context ends, and only then is the Lease released.
	// If its error has a method Term, which returns the epoch of another leader, this replica's next epoch is higher than that epoch.
	Lead func(ctx context.Context, epoch int64) error
}

// Election is a candidate for as long as the program runs. It can share a Lease with client-go's leaderelection, whose format it writes.
//
// client-go's own election releases the Lease while the leader's work may still continue, so that two leaders write
// (https://github.com/kubernetes/kubernetes/pull/139991). controller-runtime avoids that, because it stops all controllers first. Programs
// without controller-runtime use Election. It also gives each term an epoch: a leaseTransitions higher than in all earlier terms.
type Election struct {
	config        Config
	minEpoch      int64                 // the lowest possible next epoch
	lease         *coordinationv1.Lease // the last known version of the Lease
	seen          time.Time             // when this version was first read
	mu            sync.Mutex
	accessed      bool  // the Lease has been read or written at least once
	lastErr       error // why the Lease cannot be read or written; nil after a successful request
	leader        string
	leaderAddress string // the value of addressAnnotation
}

// New returns an Election that does nothing until Run is called.
func New(c Config) *Election { return &Election{config: c} }

// Run takes part in the election until ctx ends. When it returns, this replica is not the leader, and has released the Lease.
func (e *Election) Run(ctx context.Context) {
	for ctx.Err() == nil {
		epoch, began, err := e.acquire(ctx)
		e.recordResult(err)
		if elected := epoch > 0; elected {
			e.leadTerm(ctx, epoch, began)
		}

		period := e.config.Times.RetryPeriod
		isStandby := err == nil && epoch == 0
		if isStandby {
			period /= 2 // a standby polls twice as often, because after a release no replica leads until the next attempt
		}
		maxJitter := period/5 + time.Nanosecond // 20 %, but never zero, which Jitter does not accept
		period -= sleep.Jitter(ctx, maxJitter)
		e.pause(ctx, e.wait(time.Now(), period), isStandby)
	}
}

// pause waits for the next attempt. A standby replica that leaves a free Lease to others only waits as long as it hesitates.
func (e *Election) pause(ctx context.Context, longest time.Duration, isStandby bool) {
	if !isStandby || valueOrZero(e.lease.Spec.HolderIdentity) != "" {
		_ = sleep.For(ctx, longest)
		return
	}
	const step = 5 * time.Millisecond
	for end := time.Now().Add(longest); time.Now().Before(end) && !e.available(time.Now()); {
		if sleep.For(ctx, step) != nil {
			return
		}
	}
}

// wait returns the time until the next attempt: the period, or less if the Lease expires earlier.
func (e *Election) wait(now time.Time, period time.Duration) time.Duration {
	if e.lease == nil {
		return period
	}
	left := e.seen.Add(e.duration()).Sub(now)
	if left <= 0 {
		return period
	}
	return min(period, left+time.Millisecond) // just after the expiry
}

// acquire takes the Lease, and returns the epoch of the new term, or 0 if another replica has the Lease.
func (e *Election) acquire(ctx context.Context) (epoch int64, began time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, e.config.Times.RenewDeadline/2) // leaves time for a second attempt
	defer cancel()

	lease, err := e.config.Leases.Get(ctx, e.config.Name, metav1.GetOptions{})
	began = time.Now()
	if apierrors.IsNotFound(err) {
		epoch, err = e.createLease(ctx, began)
		return epoch, began, err
	}
	if err != nil {
		return 0, began, err
	}

	e.storeLease(lease)
	if !e.available(time.Now()) {
		return 0, began, nil
	}
	epoch, err = e.takeOver(ctx, lease, began)
	return epoch, began, err
}

// createLease creates the Lease with this replica as its holder, and returns the epoch of the new term.
func (e *Election) createLease(ctx context.Context, now time.Time) (int64, error) {
	epoch := max(1, e.minEpoch)
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: e.config.Name}}
	e.setHolder(lease, epoch, now)
	created, err := e.config.Leases.Create(ctx, lease, metav1.CreateOptions{})
	if err != nil {
		return 0, err
	}
	e.storeLease(created)
	return epoch, nil
}

// takeOver makes this replica the holder of an existing Lease, and returns the epoch of the new term.
func (e *Election) takeOver(ctx context.Context, lease *coordinationv1.Lease, now time.Time) (int64, error) {
	epoch := max(transitionsOf(lease)+1, e.minEpoch)
	lease = lease.DeepCopy()
	e.setHolder(lease, epoch, now)
	if err := e.updateLease(ctx, lease); err != nil {
		return 0, err
	}
	return epoch, nil
}

// updateLease writes the Lease, and stores its new version.
func (e *Election) updateLease(ctx context.Context, lease *coordinationv1.Lease) error {
	updated, err := e.config.Leases.Update(ctx, lease, metav1.UpdateOptions{})
	if err != nil {
		return err
	}
	e.storeLease(updated)
	return nil
}

// refreshLease reads and stores the current version of the Lease.
func (e *Election) refreshLease(ctx context.Context) error {
	lease, err := e.config.Leases.Get(ctx, e.config.Name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	e.storeLease(lease)
	return nil
}

// transitionsOf returns the leaseTransitions of a Lease, or 0 if the value is invalid or so high that later epochs would overflow.
func transitionsOf(lease *coordinationv1.Lease) int64 {
	if n := valueOrZero(lease.Spec.LeaseTransitions); 0 <= n && n < maxTransitions {
		return int64(n)
	}
	return 0
}

// setHolder writes this replica into the Lease as its holder.
func (e *Election) setHolder(lease *coordinationv1.Lease, epoch int64, now time.Time) {
	at := metav1.NewMicroTime(now)
	lease.Spec.HolderIdentity = &e.config.Identity
	lease.Spec.LeaseDurationSeconds = new(int32(math.Ceil(e.config.Times.LeaseDuration.Seconds())))
	lease.Spec.AcquireTime = &at
	lease.Spec.RenewTime = &at
	lease.Spec.LeaseTransitions = new(int32(epoch))
	if e.config.Address != "" {
		metav1.SetMetaDataAnnotation(&lease.ObjectMeta, addressAnnotation, e.config.Identity+" "+e.config.Address)
	}
}

// storeLease stores the Lease. Its times are from another machine's clock, so expiry is measured from when this version was first read.
func (e *Election) storeLease(lease *coordinationv1.Lease) {
	if e.lease == nil || e.lease.ResourceVersion != lease.ResourceVersion {
		e.lease = lease
		e.seen = time.Now()
	}
	holder := valueOrZero(lease.Spec.HolderIdentity)
	e.mu.Lock()
	defer e.mu.Unlock()
	if holder != e.leader && holder != "" && holder != e.config.Identity {
		e.config.Log.Info("following", "leader", holder,
			"until", "it stops, or does not renew the Lease for "+e.config.Times.LeaseDuration.String())
	}
	e.leader = holder
	e.leaderAddress = lease.Annotations[addressAnnotation]
}

// available reports whether the Lease can be taken: it has no holder, it has expired, or its holder is this replica before a restart.
func (e *Election) available(now time.Time) bool {
	hesitation := time.Duration(0)
	if e.config.Hesitate != nil {
		hesitation = e.config.Hesitate()
	}
	switch holder := valueOrZero(e.lease.Spec.HolderIdentity); holder {
	case e.config.Identity:
		return true
	case "":
		return now.Sub(e.seen) >= hesitation
	}
	return now.Sub(e.seen) > e.duration()+hesitation
}

// duration returns how long the Lease is valid without a renewal. A very high value that a user wrote is limited, because a running leader
// renews the Lease more often.
func (e *Election) duration() time.Duration {
	specified := time.Duration(valueOrZero(e.lease.Spec.LeaseDurationSeconds)) * time.Second
	if specified < time.Second {
		return time.Second
	}
	limit := max(e.config.Times.LeaseDuration, maxLeaseDuration)
	return min(specified, limit)
}

// leadTerm leads until ctx ends, the Lease is lost, or Lead returns. It stops the work first, and then releases the Lease.
func (e *Election) leadTerm(ctx context.Context, epoch int64, began time.Time) {
	e.minEpoch = max(e.minEpoch, epoch+1) // epochs must increase even if a user deletes the Lease, and with it leaseTransitions
	work, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	var leadErr error
	go func() {
		leadErr = e.config.Lead(work, epoch)
		close(done)
	}()
	lost := e.renewUntilLost(work, epoch, began, done)
	stop(lost)
	<-done

	// Lead may have found data that a leader with a higher epoch has written. The next term must exceed that epoch, too.
	var laterLeader interface{ Term() int64 }
	if errors.As(leadErr, &laterLeader) {
		e.minEpoch = max(e.minEpoch, laterLeader.Term()+1)
	}
	e.config.Log.Info("leading no longer", "epoch", epoch, "why", cmp.Or(leadErr, lost))
	e.release(context.WithoutCancel(ctx), epoch)
}

// renewUntilLost keeps renewing the Lease, and returns why the term has ended. It returns nil if done is closed first.
func (e *Election) renewUntilLost(ctx context.Context, epoch int64, renewed time.Time, done <-chan struct{}) error {
	ticker := time.NewTicker(e.config.Times.RetryPeriod)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-ticker.C:
		}

		now := time.Now()
		deadline := renewed.Add(e.config.Times.RenewDeadline)
		if e.config.Sole { // the term outlasts failed renewals, so each attempt gets the full time
			deadline = now.Add(e.config.Times.RenewDeadline)
		}
		request, cancel := context.WithDeadlineCause(ctx, deadline, errors.New("no response before the timeout"))
		ours, err := e.renew(request, epoch, now)
		cancel()

		switch {
		case !ours:
			return fmt.Errorf("the Lease now belongs to %q", valueOrZero(e.lease.Spec.HolderIdentity))
		case err == nil:
			renewed = now
		case e.config.Sole: // keeps leading; recordResult logs the failure
		case ctx.Err() == nil && !time.Now().Before(deadline):
			return fmt.Errorf("the lease could not be renewed for %s: %w", e.config.Times.RenewDeadline, err)
		}
		e.recordResult(err)
	}
}

// renew renews the Lease. ours is false if it does not belong to this term any more.
func (e *Election) renew(ctx context.Context, epoch int64, now time.Time) (ours bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, e.config.Times.RenewDeadline/2) // leaves time for a second attempt
	defer cancel()
	update := func() error {
		lease := e.lease.DeepCopy()
		lease.Spec.RenewTime = new(metav1.NewMicroTime(now))
		return e.updateLease(ctx, lease)
	}

	err = update()
	if apierrors.IsConflict(err) { // the response to an earlier renewal was lost, or the Lease was annotated, or it has another holder
		err = e.refreshLease(ctx)
		if err == nil {
			if !e.holds(epoch) {
				return false, errors.New("another program has written it")
			}
			err = update()
		}
	}

	if apierrors.IsNotFound(err) {
		e.lease = &coordinationv1.Lease{} // a deleted Lease has no holder
		return false, err
	}
	return true, err // after other errors, the Lease is still ours as far as is known
}

// holds reports whether the Lease belongs to this replica and epoch, as far as is known.
func (e *Election) holds(epoch int64) bool {
	return valueOrZero(e.lease.Spec.HolderIdentity) == e.config.Identity && int64(valueOrZero(e.lease.Spec.LeaseTransitions)) == epoch
}

// release removes this replica from the Lease, so that another one does not have to wait until it expires.
func (e *Election) release(ctx context.Context, epoch int64) {
	ctx, cancel := context.WithTimeout(ctx, e.config.Times.RetryPeriod)
	defer cancel()
	const attempts = 2 // after a conflict, the Lease is read again for one more attempt
	for range attempts {
		if !e.holds(epoch) { // released by the previous attempt, or lost
			return
		}
		lease := e.lease.DeepCopy()
		lease.Spec.HolderIdentity = new("")
		lease.Spec.LeaseDurationSeconds = new(int32(1))
		err := e.updateLease(ctx, lease)
		if apierrors.IsConflict(err) {
			err = e.refreshLease(ctx)
		}
		if err != nil {
			e.config.Log.Warn("the Lease could not be released; it expires by itself", "error", err)
			return
		}
	}
}

// recordResult stores the result of a request for the Lease, and logs the first of several failures.
func (e *Election) recordResult(err error) {
	if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) { // another replica was faster
		err = nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.lastErr == nil && err != nil {
		e.config.Log.Warn("leader election: cannot read or update the Lease; retrying", "lease", e.config.Name, "error", err)
	}
	if err == nil {
		e.accessed = true
	}
	e.lastErr = err
}

// Leader returns the identity of the leader, as far as is known, or "" if there is no leader.
func (e *Election) Leader() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.leader
}

// LeaderAddress returns the leader's address. It returns "" if there is no leader, or if the leader has no address or is this replica.
func (e *Election) LeaderAddress() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	if holder, address, _ := strings.Cut(e.leaderAddress, " "); holder == e.leader && holder != e.config.Identity {
		return address
	}
	return ""
}

// Err returns why the last request for the Lease has failed, or nil.
func (e *Election) Err() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.lastErr
}

// Ready returns an error until the Lease has been read or written once.
func (e *Election) Ready() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.accessed:
		return nil
	case e.lastErr != nil:
		return fmt.Errorf("lease %s: %w", e.config.Name, e.lastErr)
	}
	return errors.New("the API server has not answered yet")
}

// valueOrZero returns what p points to, or the zero value.
func valueOrZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
