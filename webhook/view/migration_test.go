package view_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// owners counts the ownership records of each owner.
func (dns *externalDNS) owners(t *testing.T) map[string]int {
	t.Helper()
	all := map[string]int{}
	for _, r := range dns.rig.records(t) {
		if owner := ownership.Of(r.Targets[0]); r.RecordType == endpoint.RecordTypeTXT && owner != "" {
			all[owner]++
		}
	}
	return all
}

// checkDeletionOfAll deletes all objects, and checks that their records are deleted after the delay, without an error.
func (dns *externalDNS) checkDeletionOfAll(t *testing.T) {
	t.Helper()
	before := len(dns.rig.log.String())
	dns.setObjects(nil)
	dns.synchronizeFor(t, deleteAfter-time.Second, time.Second)
	if dns.published(t) == "" {
		t.Error("the records were deleted too early")
	}
	dns.synchronizeFor(t, 5*time.Second, time.Second)
	if left := lines(dns.rig.records(t)); left != "" {
		t.Errorf("left behind:\n%s", left)
	}
	for line := range strings.Lines(dns.rig.log.String()[before:]) {
		if !strings.Contains(line, "level=INFO") {
			t.Error(line)
		}
	}
}

// external-dns restarts with --txt-owner-id=later and --migrate-from-txt-owner=me. It must take over all records, whether or not the
// webhook is configured with the new ID, and whether it receives labels or reads the ownership records.
func TestExternalDNSMigratesFromAnotherOwnerID(t *testing.T) {
	for _, configured := range []bool{true, false} {
		for _, path := range []string{"/labels", "/records", "/records with encryption"} {
			t.Run(fmt.Sprintf("txtOwnerID is changed too: %t, path %s", configured, path), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					isEncrypted := strings.HasSuffix(path, "encryption")
					names := 110 // the webhook marks only 100 names for migration, and the others must follow
					if isEncrypted {
						names = 5
					}
					unlimited := func(c *view.Config) { c.MinDeletes = 2 * names }
					dns := withDefaultDelays(t, nil)
					dns.readsOwnership = path != "/labels"
					if isEncrypted {
						dns.config.TXTEncryptEnabled = true
						dns.config.TXTEncryptAESKey = strings.Repeat("k", 32)
					}
					dns.restartWebhook(t, unlimited)
					dns.setObjects(ingressesIn("a", names))
					dns.settle(t)

					dns.config.TXTOwnerID, dns.config.TXTOwnerOld = "later", "me"
					if configured {
						dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "later", TXTPrefix: dns.config.TXTPrefix})
						dns.restartWebhook(t, unlimited)
					}
					if _, err := dns.webhook.Filter(true); err != nil { // external-dns starts with this call
						t.Fatal(err)
					}
					dns.synchronizeFor(t, 4*time.Second, time.Second)
					if !isEncrypted { // with encryption, the labels always differ, so external-dns never settles during a migration
						dns.settle(t)
					}
					got := dns.owners(t)
					allAreMigrated := got["later"] == names && len(got) == 1
					if !isEncrypted && !allAreMigrated { // encrypted owners cannot be counted
						t.Errorf("owners are %v", got)
					}

					// Without the flag, external-dns can only delete the records that it has migrated.
					dns.config.TXTOwnerOld = ""
					dns.checkDeletionOfAll(t)
				})
			})
		}
	}
}

// A record that has its new state already is neither written nor logged.
func TestAnUpdateToTheSameStateIsNotLogged(t *testing.T) {
	r := start(t, one())
	create := eps{endpoint.NewEndpointWithTTL("www.example.org", "A", 300, "192.0.2.1")}
	r.apply(t, plan.Changes{Create: create})
	before := r.log.String()
	r.apply(t, plan.Changes{UpdateOld: create, UpdateNew: create})
	if after := r.log.String(); after != before {
		t.Errorf("logged:\n%s", after[len(before):])
	}
}

// external-dns still recognizes its records if its owner ID has quotes, but not if it has a comma. Both cause a warning.
func TestDoubtfulOwnerIDsAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for owner, want := range map[string]string{`"me"`: "--txt-owner-id=me without quotes", "me,too": "without a comma", "me": ""} {
			dns := withDefaultDelays(t, nil)
			dns.config.TXTOwnerID = owner
			dns.setObjects(ingressesIn("a", 5))
			dns.synchronize(t)
			notes := strings.Join(dns.rig.Notes(), "\n")
			if want == "" && notes != "" {
				t.Errorf("%s: notes are %q, want none", owner, notes)
			}
			if !strings.Contains(notes, want) {
				t.Errorf("%s: notes are %q, want %q", owner, notes, want)
			}
			if got := strings.Count(dns.rig.log.String(), "level=WARN"); got != len(dns.rig.Notes()) {
				t.Errorf("%s: %d warnings in the log", owner, got)
			}
		}
	})
}

// Records are created, updated and deleted even if the flags of external-dns (dns.config) differ from what the webhook assumes (c).
// Both begin with the prefix _owner-%{record_type}. and the owner ID me.
func TestExternalDNSWithOtherFlagsThanConfigured(t *testing.T) {
	for name, change := range map[string]func(dns *externalDNS, c *ownership.Config){
		"prefix instead of none": func(_ *externalDNS, c *ownership.Config) { c.TXTPrefix = "" },
		"no prefix":              func(dns *externalDNS, _ *ownership.Config) { dns.config.TXTPrefix = "" },
		"fixed prefix":           func(dns *externalDNS, _ *ownership.Config) { dns.config.TXTPrefix = "other." },
		"type amid the prefix":   func(dns *externalDNS, _ *ownership.Config) { dns.config.TXTPrefix = "x-%{record_type}-y." },
		"suffix": func(dns *externalDNS, c *ownership.Config) {
			c.TXTPrefix = ""
			dns.config.TXTPrefix = ""
			dns.config.TXTSuffix = "-own"
		},
		"type in the suffix": func(dns *externalDNS, _ *ownership.Config) {
			dns.config.TXTPrefix, dns.config.TXTSuffix = "", "-own-%{record_type}"
		},
		"wildcard replacement": func(dns *externalDNS, _ *ownership.Config) { dns.config.TXTWildcardReplacement = "any" },
		"wildcard replacement without a prefix": func(dns *externalDNS, c *ownership.Config) {
			c.TXTPrefix = ""
			dns.config.TXTPrefix = ""
			dns.config.TXTWildcardReplacement = "any"
		},
		"owner ID":           func(dns *externalDNS, _ *ownership.Config) { dns.config.TXTOwnerID = "another" },
		"owner ID in quotes": func(dns *externalDNS, _ *ownership.Config) { dns.config.TXTOwnerID = `"me"` },
		"encryption": func(dns *externalDNS, _ *ownership.Config) {
			dns.config.TXTEncryptEnabled = true
			dns.config.TXTEncryptAESKey = strings.Repeat("k", 32)
		},
	} {
		for _, readsOwnership := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, path /records: %t", name, readsOwnership), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					dns := withDefaultDelays(t, nil)
					dns.readsOwnership = readsOwnership
					assumed := ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: dns.config.TXTPrefix}
					change(dns, &assumed)
					dns.webhookRegistry = ownership.New(assumed)
					dns.restartWebhook(t, func(c *view.Config) { c.MinDeletes = 100 })
					in := instance{namespace: "a"}
					dns.setObjects(append(ingressesIn("a", 5), in.ingress("star", "*.example.org", "10.0.0.1")))
					dns.settle(t)
					dns.setObjects(append(ingressesIn("a", 5), in.ingress("star", "*.example.org", "10.0.0.2")))
					dns.settle(t)
					if dns.count(t, "10.0.0.2") != 1 {
						t.Error("an update is missing")
					}
					dns.checkDeletionOfAll(t)
				})
			})
		}
	}
}
