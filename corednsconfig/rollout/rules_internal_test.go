package rollout

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// restrictedEngine returns an engine that lacks the permissions of TrialRules.
func (spoke *fakeCluster) restrictedEngine() *Engine {
	e := spoke.engine(Options{})
	newClient := e.client
	forbidden := func(o client.Object) error {
		return apierrors.NewForbidden(schema.GroupResource{Resource: "objects"}, o.GetName(), nil)
	}
	e.client = func(cfg *rest.Config) (client.Client, error) {
		c, err := newClient(cfg)
		if err != nil {
			return nil, err
		}
		return interceptor.NewClient(c.(client.WithWatch), interceptor.Funcs{
			Create: func(_ context.Context, _ client.WithWatch, o client.Object, _ ...client.CreateOption) error {
				return forbidden(o)
			},
			Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
				if _, secret := o.(*corev1.Secret); secret {
					return forbidden(o)
				}
				return c.Delete(ctx, o, opts...)
			},
		}), nil
	}
	return e
}

// Without permission to create pods and Secrets, the condition Validated reports that the change was not tested.
func TestApplyAndRemoveWorkWithoutTrialPermissions(t *testing.T) {
	for gate, wants := range map[GateMode]struct{ first, later string }{
		GateOff:  {"the load gate is off", "the load gate is off"},
		GateAuto: {"it was not tested: a pod in the cluster: ", "it was not tested before the change"},
	} {
		synctest.Test(t, func(t *testing.T) {
			spoke := newFakeCluster(t)
			stateSecret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: SecretName}}
			if err := spoke.api.Create(t.Context(), stateSecret); err != nil {
				t.Fatal(err)
			}
			e, wish := spoke.restrictedEngine(), spoke.wish()
			wish.Gate = gate

			for range 2 { // the second round uses the Secret that the first removal has left
				r, err := e.Apply(t.Context(), spoke.cluster(), wish)
				if err != nil {
					t.Fatal(err)
				}
				expectConditions(t, r, map[string]string{Validated: "True", Applied: "True", Loaded: "True", Resolving: "True"})
				if message := r.Condition(Validated).Message; !strings.Contains(message, wants.first) {
					t.Errorf("%q: Validated has message %q, want %q", gate, message, wants.first)
				}
				if r, err = e.Check(t.Context(), spoke.cluster(), wish); err != nil || !strings.Contains(r.Condition(Validated).Message, wants.later) {
					t.Errorf("%q: later Validated has message %q, %v; want %q", gate, r.Condition(Validated).Message, err, wants.later)
				}
				if _, err := e.Remove(t.Context(), spoke.cluster()); err != nil || spoke.corefile() != initialCorefile {
					t.Errorf("%q: removal: %v, left behind\n%s", gate, err, spoke.corefile())
				}
				if err := spoke.api.Get(t.Context(), client.ObjectKeyFromObject(stateSecret), stateSecret); err != nil {
					t.Fatalf("the Secret must be kept, because it cannot be created again: %v", err)
				}
				if left, err := decodeState(stateSecret.Data); err != nil || left.Phase != idle || len(left.Entries) > 0 {
					t.Errorf("%q: remembered after the removal: %+v, %v", gate, left, err)
				}
			}
		})
	}
}
