package archive

import (
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

func TestRecordsReturnToTheirZoneUntilTheyExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, api := t.Context(), fake.NewClientBuilder().Build()
		// Unusual names, bytes and attributes must be stored unchanged.
		sets := []backend.RRset{
			{Key: backend.Key{Name: "a b.example", Type: "TXT"}, TTL: time.Minute, Values: []string{"", "\xff\n\"", strings.Repeat("x", partSize)}},
			{Key: backend.Key{Name: "example", Type: "TXT"}, Values: []string{"ab"}, Attrs: map[string]string{rfc2136.AttrData: "01610162"}},
		}
		origin := Origin{ZoneName: "example", Namespace: "dns", DNSZone: "internal", Server: "a", DNSServer: "dns/a", Ledger: "first"}
		const serial = 7
		if saved, err := New(api, "dns").Save(ctx, origin, serial, sets); err != nil || saved.Parts != 2 { // the first RRset fills a part
			t.Fatal(saved, err)
		}
		time.Sleep(Retention - time.Minute)
		a := New(api, "dns")                // as after a restart
		if err := a.Drop(ctx); err != nil { // deletes only expired copies, so none yet
			t.Fatal(err)
		}

		for zone, want := range map[Origin][]backend.RRset{origin: sets, {ZoneName: "test"}: nil} {
			if _, got, err := a.Find(ctx, func(o Origin) bool { return o == zone }); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%v gets %.20v, %v; want %.20v", zone, got, err, want)
			}
		}

		time.Sleep(time.Hour)
		if found, _, err := a.Find(ctx, func(Origin) bool { return true }); err != nil || len(found) > 0 {
			t.Errorf("after the retention: %v, %v", found, err)
		}

		if err := a.Drop(ctx); err != nil {
			t.Fatal(err)
		}
		var left corev1.ConfigMapList
		if err := api.List(ctx, &left); err != nil || len(left.Items) > 0 {
			t.Errorf("%d ConfigMaps are left, %v", len(left.Items), err)
		}
	})
}
