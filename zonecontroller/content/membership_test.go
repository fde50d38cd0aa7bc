package content_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

func TestWhichRecordsASelectorAddsToAZone(t *testing.T) {
	shop := map[string]string{"team": "shop"}
	for name, c := range map[string]struct {
		selector            map[string]string
		namespace, zone     string
		deleted             *metav1.Time
		isMember, isInvalid bool
	}{
		"its labels match":      {selector: shop, namespace: "dns", isMember: true},
		"other labels":          {selector: map[string]string{"team": "wiki"}, namespace: "dns"},
		"an empty selector":     {namespace: "dns"},
		"an invalid selector":   {selector: map[string]string{"team": "!"}, namespace: "dns", isInvalid: true},
		"another namespace":     {selector: shop, namespace: "shop"},
		"it names another zone": {selector: shop, namespace: "dns", zone: "other"},
		"the zone is deleted":   {selector: shop, namespace: "dns", deleted: &metav1.Time{}},
	} {
		z, r := zone(), record("www", 1, "www", "A", "192.0.2.1")
		z.DeletionTimestamp, z.Spec.RecordsFrom = c.deleted, []v1alpha1.RecordSource{{Selector: v1alpha1.RecordSelector{MatchLabels: c.selector}}}
		r.Namespace, r.Labels, r.Spec.Zone.Name = c.namespace, shop, c.zone
		if isMember, err := content.Members(z); isMember(&r) != c.isMember || (err != nil) != c.isInvalid {
			t.Errorf("%s: got %t and the error %v", name, isMember(&r), err)
		}
	}
}

func TestAnAbsentRecordOnlyGivesWayToANewOneThatNeedsItsPlace(t *testing.T) {
	address, alias := record("old", 1, "www", "A", "192.0.2.1"), record("old", 1, "www", "CNAME", "a.example.net")
	second := record("new", 2, "www", "A", "192.0.2.2")
	type records = []v1alpha1.DNSRecord
	for name, c := range map[string]struct {
		before, after records
		stays         bool
	}{
		"the same type":         {records{address}, records{second}, false},
		"a CNAME":               {records{address}, records{record("new", 2, "www", "CNAME", "b.example.net")}, false},
		"instead of a CNAME":    {records{alias}, records{second}, false},
		"another type":          {records{address}, records{record("new", 2, "www", "TXT", "x")}, true},
		"both were there first": {records{address, second}, records{second}, true},
	} {
		history := published(c.before)
		history.Absent = map[types.NamespacedName]bool{id("old"): true}
		wanted, faults := history.Records(zone(), c.after)
		if _, stays := wanted.Parts[id("old")]; stays != c.stays || len(faults) > 0 {
			t.Errorf("%s: got %v and the faults %v", name, wanted.Parts, faults)
		}
	}
}

func TestASelectedRecordThatIsAnsweredWinsAmongThoseOfItsAge(t *testing.T) {
	t.Parallel()
	z, labels := zone(), map[string]string{"zone": "main"}
	z.Spec.RecordsFrom = make([]v1alpha1.RecordSource, 1)
	z.Spec.RecordsFrom[0].Selector.MatchLabels = labels
	for _, tt := range []struct {
		status v1alpha1.RecordZone
		winner string
	}{
		{v1alpha1.RecordZone{Name: "dns/main", Ready: true, ObservedGeneration: 2}, "b"},
		{v1alpha1.RecordZone{Name: "dns/main", Ready: true, ObservedGeneration: 1}, "a"},
		{v1alpha1.RecordZone{Name: "dns/main", ObservedGeneration: 2}, "a"},
		{v1alpha1.RecordZone{Name: "dns/other", Ready: true, ObservedGeneration: 2}, "a"},
	} {
		b := record("b", 1, "www", "CNAME", "b.example.net")
		b.Spec.Zone.Name, b.Labels, b.Generation, b.Status.Zones = "", labels, 2, []v1alpha1.RecordZone{tt.status}
		wanted, _ := content.Records(z, []v1alpha1.DNSRecord{record("a", 1, "www", "CNAME", "a.example.net"), b})
		if !contained(wanted.Parts, id(tt.winner)) {
			t.Errorf("%+v: got %q", tt, text(wanted.Sets))
		}
	}
}
