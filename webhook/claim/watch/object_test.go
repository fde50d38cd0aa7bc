package watch_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

const team = `
apiVersion: v1
kind: Namespace
metadata: {name: team-a, labels: {dns: public}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {namespace: team-a, name: www, uid: 5f1c, creationTimestamp: "2026-01-02T03:04:05Z"}
spec: {rules: [{host: www.example.org}]}`

// TestMetadataIsKnown checks that the age of objects and the labels of namespaces are known, whatever kinds are watched. The rules that
// limit which namespaces may use a name need them.
func TestMetadataIsKnown(t *testing.T) {
	c := newCluster(t)
	c.apply(t, team)
	w := startWith(t, c, watch.Config{Kinds: []string{"ingress"}, Namespaces: true})
	www := claim.Ref{Kind: "ingress", Namespace: "team-a", Name: "www"}
	if got, want := w.Snapshot().ByRef(www).Created, time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC); !got.Equal(want) {
		t.Errorf("created at %v, want %v", got, want)
	}

	labels, _ := w.NamespaceLabels("team-a")
	if diff := cmp.Diff(map[string]string{"dns": "public"}, labels); diff != "" {
		t.Errorf("labels (-want +got):\n%s", diff)
	}
	if _, known := w.NamespaceLabels("team-b"); known {
		t.Error("the labels of a namespace that does not exist are known")
	}

	got, err := w.Object(t.Context(), www)
	want := watch.Object{APIVersion: "networking.k8s.io/v1", Kind: "Ingress", Namespace: "team-a", Name: "www", UID: "5f1c"}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}

	for _, ref := range []claim.Ref{
		{Kind: "ingress", Namespace: "team-a", Name: "gone"}, {Kind: "service", Namespace: "team-a", Name: "www"}, {Kind: "node", Name: "n1"},
	} {
		if got, err := w.Object(t.Context(), ref); err == nil {
			t.Errorf("%s is %+v", ref, got)
		}
	}
}
