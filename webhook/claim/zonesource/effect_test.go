package zonesource_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

// placed returns a DNSZone of a namespace that is ready on these servers. Without any, it has no status yet.
func placed(namespace, zone string, age int, servers ...string) zonesource.Object {
	o := object(zone, age, "")
	o.Namespace, o.Servers, o.Ready = namespace, servers, len(servers) > 0
	return o
}

func unaccepted(o zonesource.Object) zonesource.Object {
	o.Ready, o.Unaccepted = false, true
	return o
}

func TestOnlyAcceptableChildrenTakeNames(t *testing.T) {
	const (
		ignored = "one.test ready"
		pending = "one.test ready, www.one.test unready"
		used    = "one.test ready, www.one.test ready"
	)
	for label, row := range map[string]struct {
		childNamespaces []string
		child           zonesource.Object
		want            string
	}{
		"new, in the parent's namespace":  {nil, placed("dns", "www.one.test", 1), pending},
		"new, in a listed namespace":      {[]string{"blog"}, placed("blog", "www.one.test", 1), pending},
		"new, and all are listed":         {[]string{"*"}, placed("blog", "www.one.test", 1), pending},
		"new, in another namespace":       {[]string{"shop"}, placed("blog", "WWW.one.test.", 1), ignored},
		"as old as the parent":            {nil, placed("blog", "www.one.test", 2), ignored},
		"older than the parent":           {nil, placed("blog", "www.one.test", 3), pending},
		"allowed, but not accepted":       {[]string{"*"}, unaccepted(placed("blog", "www.one.test", 1)), ignored},
		"served, and no longer accepted":  {nil, unaccepted(placed("blog", "www.one.test", 1, "dns/a")), pending},
		"served beside the parent":        {nil, placed("blog", "www.one.test", 1, "dns/b", "dns/a"), used},
		"served elsewhere":                {nil, placed("blog", "www.one.test", 1, "dns/b"), ignored},
		"served elsewhere, and permitted": {[]string{"blog"}, placed("blog", "www.one.test", 1, "dns/b"), used},
	} {
		t.Run(label, func(t *testing.T) {
			parent := placed("dns", "one.test", 2, "dns/a")
			parent.ChildNamespaces = row.childNamespaces
			found := zonesource.Assign([]zonesource.View{{Name: "public", From: &zonesource.From{}}}, []zonesource.Object{row.child, parent})
			if got := summarize(found)["public"]; got != row.want {
				t.Errorf("%s, want %s", got, row.want)
			}
		})
	}
}

// A team does not get a permission from a parent that it has created itself.
func TestIgnoredZonesPermitNothing(t *testing.T) {
	objects := []zonesource.Object{
		placed("dns", "one.test", 4), placed("blog", "one.test", 3), placed("blog", "eu.one.test", 2), placed("blog", "www.eu.one.test", 1),
	}
	found := zonesource.Assign([]zonesource.View{{Name: "public", From: &zonesource.From{}}}, objects)
	if got := summarize(found)["public"]; got != "one.test unready" {
		t.Error(got)
	}
}

// Objects that no server accepts change nothing in any view, whatever their names and ages are.
func TestUnacceptedObjectsHaveNoEffect(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		views, objects := drawViewsToAssign(t), drawObjectsToAssign(t)
		all := slices.Clone(objects)
		for _, o := range drawObjectsToAssign(t) {
			o.Namespace = "blog"
			all = append(all, unaccepted(o))
		}
		if diff := cmp.Diff(zonesource.Assign(views, objects), zonesource.Assign(views, all)); diff != "" {
			t.Error(diff)
		}
	})
}

func TestAPublicSuffixOnlyRestrictsChildrenOnItsOwnServers(t *testing.T) {
	for namespace, want := range map[string]string{"blog": "com ready, example.com ready", "dns": "com ready"} {
		objects := []zonesource.Object{placed(namespace, "com", 2, "dns/a"), placed("shop", "example.com", 1, "dns/b")}
		found := zonesource.Assign([]zonesource.View{{Name: "public", From: &zonesource.From{}}}, objects)
		if got := summarize(found)["public"]; got != want {
			t.Errorf("com in %s: %s, want %s", namespace, got, want)
		}
	}
}
