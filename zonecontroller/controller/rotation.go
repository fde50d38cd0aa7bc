package controller

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// keySince is the annotation that records when a Secret got its current key.
const keySince = v1alpha1.Group + "/key-since"

// Channel is BIND's control channel with one key. It is implemented by *rndc.Client.
type Channel interface {
	Status(ctx context.Context) (rndc.Status, error)
	Reconfig(ctx context.Context) error
}

func openChannel(c nameserver.RNDC) (Channel, error) {
	return rndc.New(rndc.Config{Addr: c.Address, Key: c.Key})
}

// rotationDue reports whether to check the key now. If a server has not accepted a new key for a long time, it is only
// checked every ten minutes.
func (c *Controller) rotationDue(s *v1alpha1.DNSServer, now time.Time) bool {
	condition := meta.FindStatusCondition(s.Status.Conditions, v1alpha1.KeyCurrent)
	if condition == nil || condition.Reason != ReasonKeyNotTaken || condition.ObservedGeneration != s.Generation {
		return true
	}
	const patience, slowInterval = 5 * time.Minute, 10 * time.Minute
	waited := now.Sub(condition.LastTransitionTime.Time)
	// This is called at each probe of the server. A window of two probe intervals at the start of each slowInterval contains a call.
	window := 2 * c.opts.Probe
	isInWindow := waited%slowInterval < window
	return waited < patience || isInWindow
}

// rotate takes the next step of a key rotation if there is one, and returns the state of the key.
func (c *Controller) rotate(ctx context.Context, s *v1alpha1.DNSServer, now time.Time) readiness {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Call)
	defer cancel()
	maxKeyAge := s.Spec.Control.RNDC.RotateAfter.Duration
	err := c.rotateKey(ctx, types.NamespacedName{Namespace: s.Namespace, Name: s.Spec.Control.RNDC.Key.Name}, maxKeyAge, now)
	f, isFault := errors.AsType[*content.Fault](err)
	switch {
	case isFault:
		return readiness{reason: f.Reason, message: f.Message}
	case apierrors.IsForbidden(err):
		return readiness{
			reason:  ReasonDenied,
			message: fmt.Sprintf("%v: to let the controller update the Secret, see `zonecontroller rights --rotated-secret`", err),
		}
	case err != nil:
		return readiness{reason: ReasonKeyNotTaken, message: err.Error()}
	}
	return readiness{ready: true, reason: ReasonKeyInTime, message: fmt.Sprintf("the key is changed every %s", maxKeyAge)}
}

// rotateKey writes the next step of a rotation into a Secret, if a step is due and the servers are ready for it.
func (c *Controller) rotateKey(ctx context.Context, name types.NamespacedName, maxKeyAge time.Duration, now time.Time) error {
	var secret corev1.Secret
	if err := c.opts.Secrets.Get(ctx, name, &secret); err != nil {
		return err
	}
	channels, err := c.channelsWithKey(ctx, &secret)
	if err != nil {
		return err
	}

	since := secret.CreationTimestamp.Time
	if at, err := time.Parse(time.RFC3339, secret.Annotations[keySince]); err == nil {
		since = at
	}
	untilClientsUseKey := 3 * c.opts.Probe // every probe reads the Secret again
	step, err := keyfile.Rotate(secret.Data, keyfile.Ages{Since: since, Now: now, Longest: maxKeyAge, Heard: untilClientsUseKey})
	if err != nil {
		return &content.Fault{Reason: ReasonSecretMalformed, Message: fmt.Sprintf("Secret %s: %v", name, err)}
	}
	if step == nil { // no step is due
		return nil
	}
	if dependsOnServers := step.Await != (keyfile.Key{}); dependsOnServers {
		if err := c.syncServerKeys(ctx, channels, step); err != nil {
			return err
		}
	}

	replacesKey := step.Changes
	if replacesKey {
		metav1.SetMetaDataAnnotation(&secret.ObjectMeta, keySince, now.UTC().Format(time.RFC3339))
	}
	secret.Data = step.Data
	err = c.client.Update(ctx, &secret)
	if apierrors.IsConflict(err) { // the Secret was already updated for another DNSServer with this key
		return nil
	}
	if err == nil && replacesKey {
		c.opts.Log.Info("control key changed", "secret", name, "was", step.Used.Name, "is", step.Await.Name)
	}
	return err
}

// channelsWithKey returns all control channels that use the key of a Secret.
func (c *Controller) channelsWithKey(ctx context.Context, secret *corev1.Secret) (channels []nameserver.RNDC, err error) {
	var servers v1alpha1.DNSServerList
	if err := c.client.List(ctx, &servers, client.InNamespace(secret.Namespace)); err != nil {
		return nil, fmt.Errorf("list DNSServers: %w", err)
	}
	for i := range servers.Items {
		spec := &servers.Items[i].Spec
		if spec.TSIG != nil && spec.TSIG.Name == secret.Name { // zone settings refer to the TSIG key by name, which a rotation changes
			return nil, &content.Fault{
				Reason: ReasonSecretMalformed,
				Message: fmt.Sprintf(
					"Secret %s is also used in spec.tsig of DNSServer %s: use a separate Secret for the control channel",
					keyOf(secret), servers.Items[i].Name,
				),
			}
		}
		if spec.Control == nil || spec.Control.RNDC == nil || spec.Control.RNDC.Key.Name != secret.Name {
			continue
		}
		address, err := withPort(spec.Control.RNDC.Address, rndc.DefaultPort)
		if err != nil {
			return nil, err
		}
		channels = append(channels, nameserver.RNDC{Address: address})
	}
	return channels, nil
}

// syncServerKeys returns nil if all servers are ready for a step of the rotation: they accept the next key or, in the last step, reject
// the previous key. The other servers get an rndc reconfig, because the kubelet updates the Secret in their pods with a delay.
func (c *Controller) syncServerKeys(ctx context.Context, channels []nameserver.RNDC, step *keyfile.Turn) error {
	currentKey, testedKey, mustBeRejected := step.Used, step.Await, step.Refused
	var pendingErr error
	for _, channel := range channels {
		// A server gives no reason for a rejection, so a rejection is only meaningful if the current key works.
		control, err := c.connectWithKey(ctx, channel, currentKey)
		if err != nil {
			return err
		}

		_, err = c.connectWithKey(ctx, channel, testedKey)
		isRejected := errors.As(err, new(*rndc.Denied))
		if err != nil && !isRejected {
			return err
		}
		if isRejected == mustBeRejected { // this server is ready
			continue
		}

		// BIND then reads its keys again, including those in included files.
		if err := control.Reconfig(ctx); err != nil {
			return err
		}
		what := "does not accept the next key yet, so the current key is kept"
		if mustBeRejected {
			what = "still accepts the previous key"
		}
		pendingErr = fmt.Errorf(
			"%s %s: the Secret can take two minutes to reach the pod; if this persists, check that named.conf includes its control.conf",
			channel.Address, what,
		)
	}
	return pendingErr
}

// connectWithKey opens a control channel, and tests the key with rndc status.
func (c *Controller) connectWithKey(ctx context.Context, config nameserver.RNDC, key keyfile.Key) (Channel, error) {
	config.Key = key
	channel, err := c.opts.Channel(config)
	if err != nil {
		return nil, err
	}
	_, err = channel.Status(ctx)
	return channel, err
}
