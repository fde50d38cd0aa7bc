package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// Clock skew is reported from noticedSkew. From fatalSkew, servers reject signed messages (RFC 8945 §5.2.3).
const (
	noticedSkew = 2 * time.Second
	fatalSkew   = 5 * time.Minute
)

// ReconcileServer checks one DNSServer: its keys, whether it responds, and whether zones can be created on it.
func (c *Controller) ReconcileServer(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	var s v1alpha1.DNSServer
	err := c.client.Get(ctx, req.NamespacedName, &s)
	if apierrors.IsNotFound(err) {
		c.connections.drop(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("read DNSServer: %w", err)
	}

	conn, changed := c.connections.refresh(ctx, &s)
	zones, err := c.zonesOn(ctx, req.NamespacedName)
	if err != nil {
		return reconcile.Result{}, err
	}
	if changed {
		c.reconcileSoon(ctx, zones...)
	}
	if s.DeletionTimestamp != nil && len(zones) == 0 {
		c.connections.drop(req.NamespacedName)
		return reconcile.Result{}, c.removeFinalizer(ctx, &s)
	}
	if s.DeletionTimestamp == nil {
		if err := c.addFinalizer(ctx, &s); err != nil {
			return reconcile.Result{}, err
		}
	}

	c.updateServerStatus(ctx, &s, conn, len(zones))
	probeInterval := c.opts.Probe
	if s.DeletionTimestamp != nil {
		probeInterval = min(probeInterval, time.Second) // its zones are being removed
	}
	return reconcile.Result{RequeueAfter: probeInterval}, nil
}

// updateServerStatus probes a server, rotates its control key if that is due, and writes its status.
func (c *Controller) updateServerStatus(ctx context.Context, s *v1alpha1.DNSServer, conn *connection, zones int) {
	var health nameserver.Health
	probeErr := conn.err
	if probeErr == nil {
		probing, cancel := context.WithTimeout(ctx, c.opts.Call)
		health, probeErr = conn.Probe(probing)
		cancel()
	}

	now := time.Now()
	status := describe(s, health, probeErr, zones, now)
	control := s.Spec.Control
	rotatesKey := control != nil && control.RNDC != nil && control.RNDC.RotateAfter != nil
	if !rotatesKey {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.KeyCurrent)
	} else if conn.err == nil && s.DeletionTimestamp == nil && c.rotationDue(s, now) {
		setCondition(&status.Conditions, s.Generation, now, v1alpha1.KeyCurrent, c.rotate(ctx, s, now))
	}
	if !equality.Semantic.DeepEqual(*status, s.Status) {
		c.statuses.write(serverKind, s, status)
	}
}

// zonesOn returns the zones that exist on a server, or will.
func (c *Controller) zonesOn(ctx context.Context, server types.NamespacedName) ([]types.NamespacedName, error) {
	zones, err := c.listZones(ctx)
	var names []types.NamespacedName
	for i := range zones {
		if c.memory.has(&zones[i], server) {
			names = append(names, keyOf(&zones[i]))
		}
	}
	return names, err
}

// describe returns the status of a server. err is why it was not queried, or did not respond.
func describe(s *v1alpha1.DNSServer, health nameserver.Health, err error, zones int, now time.Time) *v1alpha1.DNSServerStatus {
	status := s.Status.DeepCopy()
	status.ObservedGeneration = s.Generation
	status.Zones = int32(zones)
	status.ClockSkew = nil
	status.Version = cmp.Or(health.Version, status.Version)
	keepReportedSkew(s, &health)
	if health.Skew.Abs() >= noticedSkew {
		status.ClockSkew = &metav1.Duration{Duration: health.Skew.Round(time.Second)}
	}

	var problems []readiness // the first one is the reason of Ready
	addProblem := func(reason, format string, args ...any) {
		problems = append(problems, readiness{reason: reason, message: fmt.Sprintf(format, args...)})
	}
	reachable := readiness{ready: true, reason: ReasonAnswers, message: "it answers"}
	f, isFault := errors.AsType[*content.Fault](err)
	switch {
	case isFault: // the DNSServer's settings or keys cannot be used
		addProblem(f.Reason, "%v", f)
		reachable = readiness{reason: f.Reason, message: "it was not queried"}
	case classify(err) == denied:
		addProblem(ReasonDenied,
			"it does not accept the controller's key: %v; the Secret of spec.tsig must hold a key that the server has by the same name", err)
	case err != nil:
		reachable = readiness{reason: ReasonUnreachable, message: err.Error()}
		problems = append(problems, reachable)
	}
	if health.Skew.Abs() >= fatalSkew {
		addProblem(ReasonClockSkewed, "its clock differs by %s from the controller's, and signatures are valid for %s: synchronize both clocks",
			health.Skew.Round(time.Second), fatalSkew)
	}
	controlled := controlledCondition(s.Spec.Control, health)
	if controlFails := health.Control != nil; controlFails {
		problems = append(problems, controlled)
	}

	ready := readiness{ready: true, reason: ReasonUsable, message: "zones can be on it"}
	if len(problems) > 0 {
		ready = problems[0]
	}
	if s.DeletionTimestamp != nil {
		ready = readiness{reason: ReasonInUse, message: fmt.Sprintf("it is being deleted, and still has %d zones", zones)}
		for _, p := range problems {
			ready.message += "; " + p.message
		}
	}
	setCondition(&status.Conditions, s.Generation, now, v1alpha1.Reachable, reachable)
	setCondition(&status.Conditions, s.Generation, now, v1alpha1.Controlled, controlled)
	setCondition(&status.Conditions, s.Generation, now, v1alpha1.Ready, ready)
	return status
}

// keepReportedSkew replaces the measured clock difference in health with the one in the status if they are close. It is measured in
// whole seconds, so the status would otherwise keep changing.
func keepReportedSkew(s *v1alpha1.DNSServer, health *nameserver.Health) {
	was := s.Status.ClockSkew
	if was == nil || (health.Skew-was.Duration).Abs() >= noticedSkew {
		return
	}
	health.Skew = was.Duration
	if skewErr, ok := errors.AsType[*nameserver.ClockSkew](health.Control); ok {
		health.Control = &nameserver.ClockSkew{Server: skewErr.Server, Skew: health.Skew}
	}
}

// controlledCondition returns whether zones can be created on a server.
func controlledCondition(control *v1alpha1.Control, health nameserver.Health) readiness {
	switch {
	case control == nil:
		return readiness{reason: ReasonMadeElsewhere, message: "there is no control: zones must be created outside the controller"}
	case control.Catalog != nil:
		return readiness{ready: true, reason: ReasonInControl, message: "it uses catalog zone " + control.Catalog.Zone}
	case health.Controlled:
		return readiness{ready: true, reason: ReasonInControl, message: "zones can be created on it"}
	case errors.As(health.Control, new(*nameserver.Denied)):
		return readiness{reason: ReasonDenied, message: health.Control.Error()}
	case health.Control != nil:
		return readiness{reason: ReasonControlUnreachable, message: health.Control.Error()}
	}
	return readiness{reason: ReasonControlUnreachable, message: "it was not queried"}
}
