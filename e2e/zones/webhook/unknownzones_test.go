package webhook

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// While the webhook cannot read DNSZones, it reports the cause, and external-dns keeps running. Statically configured zones are not updated
// either, because external-dns must get either all records or none.
func TestNothingChangesWhileZonesAreUnknown(t *testing.T) {
	t.Parallel()
	f := newFixture(t, []string{"fixed.test", "one.test"})
	// The zone has a record that external-dns owns, for an object that now requests another name. The record of a missing object
	// would stay for the time of a restore.
	f.addUnmanaged("one.test", "a.one.test. 60 A 192.0.2.2",
		`_owner-a.a.one.test. 60 TXT "heritage=external-dns,external-dns/owner=e2e,external-dns/resource=crd/default/a.fixed.test-a"`)
	f.checkUnchangedDuring([]string{"fixed.test", "one.test"}, func() {
		// At first, both the permission to read DNSZones and their CRD are missing.
		f.start(f.view("public", "zones: [fixed.test]\nzonesFrom: {}"), expectUnready)
		f.apply(dnsEndpoint("a.fixed.test", "A", "192.0.2.1"))
		f.awaitUnready("needed: get, list and watch of dnszones.dns.spokedns.io")
		f.awaitSyncs(3)

		// The webhook gets the permission.
		_, err := f.api.WebhookIdentity(t.Context(), stack.ReadZones())
		f.must(err)
		f.awaitUnready(
			"the API server has no CRD of DNSZones; install it with kubectl apply --server-side -f charts/zonecontroller/crds, or remove zonesFrom",
		)
		f.awaitSyncs(3)
	})

	// With the CRD, the static zone is updated. one.test has no DNSZone yet.
	f.must(f.api.ApplyCRDs(t.Context(), zoneCRD()))
	f.awaitAnswer("a.fixed.test", "A", "192.0.2.1")
	f.checkAnswer("a.one.test", "A", "192.0.2.2")

	// No object requests the owned record, so it is deleted once its zone is added.
	f.apply(zone("one.test", "any: thing"))
	f.awaitNoAddress("a.one.test")
	f.awaitIdle()
	if err := f.webhook.Ready(t.Context()); err != nil {
		t.Error(err)
	}
}

// awaitUnready waits until the webhook is unready for this reason, and checks that it refuses to list records.
func (f *fixture) awaitUnready(reason string) {
	f.Helper()
	f.must(stack.Eventually(f.Context(), waitTimeout, func(ctx context.Context) error {
		if err := f.webhook.Ready(ctx); err == nil || !strings.Contains(err.Error(), reason) {
			return errors.Join(errors.New("want the reason "+reason), err)
		}
		return nil
	}))
	req, err := http.NewRequestWithContext(f.Context(), http.MethodGet, f.webhook.API+"/records", nil)
	f.must(err)
	resp, err := http.DefaultClient.Do(req)
	f.must(err)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusServiceUnavailable {
		f.Errorf("records are answered with %s, want 503", resp.Status)
	}
}
