package watch

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestAnotherAnnotationPrefix checks that only annotations with the configured prefix are read, and that they have their usual names in
// claims.
func TestAnotherAnnotationPrefix(t *testing.T) {
	const annotatedService = `{
		"metadata": {
			"name": "s",
			"namespace": "a",
			"annotations": {
				"dns.example.org/hostname": "in.example.org",
				"dns.example.org/webhook-target": "keep",
				"external-dns.kubernetes.io/hostname": "www.example.org",
				"external-dns.kubernetes.io/webhook-target": "hub",
				"external-dns.alpha.kubernetes.io/webhook-view": "public"
			}
		},
		"spec": {"type": "ClusterIP"}
	}`
	s := newStore(resources())
	decode := func(into any) error { return json.Unmarshal([]byte(annotatedService), into) }
	_, o, err := s.byID[services].readObject(newReader(Keep{}, "dns.example.org/"), decode)
	if err != nil {
		t.Fatal(err)
	}
	got := o.claim(s)
	want := map[string]string{"hostname": "in.example.org", "webhook-target": "keep"}
	for name, value := range want {
		if got.Annotations[ownPrefix+name] != value {
			t.Errorf("annotation %s is %q, want %q", name, got.Annotations[ownPrefix+name], value)
		}
	}
	wantAnnotations := 2 * len(want) // each is kept with the configured prefix, and with the usual one
	if diff := cmp.Diff([]string{"in.example.org"}, got.Hosts); diff != "" || len(got.Annotations) != wantAnnotations {
		t.Errorf("hosts (-want +got):\n%s\nannotations %v", diff, got.Annotations)
	}
}
