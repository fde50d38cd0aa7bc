package watch

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/claim"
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

// Rules and overrides read all of Claim.Labels and Claim.Annotations, so what external-dns ignores must not be there.
func TestIgnoredMetadataIsKeptSeparately(t *testing.T) {
	const annotatedService = `{
		"metadata": {
			"name": "s",
			"namespace": "a",
			"labels": {"exposur": "public", "app": "shop"},
			"annotations": {"external-dns.kubernetes.io/ttl": "60", "external-dns.alpha.kubernetes.io/hostname": "www.example.org"}
		},
		"spec": {"type": "ClusterIP"}
	}`
	s := newStore(resources())
	decode := func(into any) error { return json.Unmarshal([]byte(annotatedService), into) }
	keep := Keep{Prefixes: []string{ownPrefix}, Ignored: func(key string) bool { return key != "app" }}
	_, o, err := s.byID[services].readObject(newReader(keep, ""), decode)
	if err != nil {
		t.Fatal(err)
	}
	c := o.claim(s)
	got := []*claim.Metadata{{Labels: c.Labels, Annotations: c.Annotations}, c.Ignored}
	want := []*claim.Metadata{
		{Annotations: map[string]string{ownPrefix + "ttl": "60"}},
		{Labels: map[string]string{"exposur": "public"}, Annotations: map[string]string{olderPrefix + "hostname": "www.example.org"}},
	}
	if diff := cmp.Diff(want, got); diff != "" || len(c.Hosts) > 0 {
		t.Errorf("read and ignored metadata (-want +got):\n%s\nhosts %v", diff, c.Hosts)
	}
}
