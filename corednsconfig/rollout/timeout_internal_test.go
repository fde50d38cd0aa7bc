package rollout

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestUnresponsiveUpstreamDelaysCheckByOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		e := spoke.engine(Options{})
		wish := spoke.wish()
		wish.Probe = []string{"a.openmcp.cluster", "b.openmcp.cluster", "c.openmcp.cluster", "d.openmcp.cluster"}
		if _, err := e.Apply(t.Context(), spoke.cluster(), wish); err != nil {
			t.Fatal(err)
		}
		spoke.upstreamDown, spoke.upstreamSilent = true, true
		began := time.Now()
		r, err := e.Check(t.Context(), spoke.cluster(), wish)
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "False/UpstreamsFailing", Degraded: "False"})
		if took := time.Since(began); took > upstreamTimeout {
			t.Errorf("the check took %s", took)
		}
	})
}

// Apply stops after Options.Converge without reporting cluster DNS as broken. The next Apply continues the rollout.
func TestChangeIsKeptIfAPIServerHangsAfterTheWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		var apiServerHangs atomic.Bool
		waitIfHanging := func(ctx context.Context) error {
			if apiServerHangs.Load() {
				<-ctx.Done()
			}
			return ctx.Err()
		}

		e := spoke.engine(Options{Notify: func(_ string, e Event) {
			if e.Reason == EventWritten {
				apiServerHangs.Store(true)
			}
		}})
		newClient := e.client
		e.client = func(cfg *rest.Config) (client.Client, error) {
			c, err := newClient(cfg)
			if err != nil {
				return nil, err
			}
			return interceptor.NewClient(c.(client.WithWatch), interceptor.Funcs{
				Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
					if err := waitIfHanging(ctx); err != nil {
						return err
					}
					return c.Get(ctx, key, o, opts...)
				},
				List: func(ctx context.Context, c client.WithWatch, l client.ObjectList, opts ...client.ListOption) error {
					if err := waitIfHanging(ctx); err != nil {
						return err
					}
					return c.List(ctx, l, opts...)
				},
			}), nil
		}
		began := time.Now()
		r, err := e.Apply(t.Context(), spoke.cluster(), spoke.wish())
		if err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "False/Timeout", Resolving: "Unknown", Degraded: "False"})
		if took := time.Since(began); took < defaultConverge || took > defaultConverge+time.Minute {
			t.Errorf("given up after %s, want some more than %s", took, defaultConverge)
		}
		if !hasOurZone(spoke.corefile()) {
			t.Error("the change was rolled back although no failure was observed")
		}

		spoke.reload() // the fake CoreDNS notices changes only when it is queried
		time.Sleep(spoke.lag)
		apiServerHangs.Store(false)
		if r, err = e.Apply(t.Context(), spoke.cluster(), spoke.wish()); err != nil {
			t.Fatal(err)
		}
		expectConditions(t, r, map[string]string{Applied: "True", Loaded: "True", Resolving: "True", Degraded: "False"})

		var stateSecret corev1.Secret
		if err := spoke.api.Get(t.Context(), client.ObjectKey{Namespace: "kube-system", Name: SecretName}, &stateSecret); err != nil {
			t.Fatal(err)
		}
		if stored, err := decodeState(stateSecret.Data); err != nil || stored.Phase != settled {
			t.Errorf("%+v, %v: want it settled", stored, err)
		}
	})
}
