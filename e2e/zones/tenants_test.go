package zones

import (
	"context"
	"errors"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// tenant is a user who can only manage zones and records, and only in one namespace.
type tenant struct {
	*fixture
	user client.Client // has only the tenant's permissions
	ns   string
}

func (s *fixture) tenant(name string) *tenant {
	s.Helper()
	t := &tenant{fixture: s, ns: s.ns + "-" + name}
	s.must(namespace(s.ctx, t.ns))
	s.create(
		&rbacv1.Role{
			ObjectMeta: metav1.ObjectMeta{Namespace: t.ns, Name: "dns"},
			Rules: []rbacv1.PolicyRule{
				{APIGroups: []string{v1alpha1.Group}, Resources: []string{"dnszones", "dnsrecords"}, Verbs: []string{"*"}},
			},
		},
		&rbacv1.RoleBinding{
			ObjectMeta: metav1.ObjectMeta{Namespace: t.ns, Name: "dns"},
			Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: t.ns}},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "dns"},
		})

	cfg := rest.CopyConfig(shared.api.Config)
	cfg.Impersonate.UserName = t.ns
	var err error
	t.user, err = client.New(cfg, client.Options{Scheme: shared.client.Scheme()})
	s.must(err)

	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		if err := errors.Join(
			t.user.DeleteAllOf(ctx, &v1alpha1.DNSRecord{}, client.InNamespace(t.ns)),
			t.user.DeleteAllOf(ctx, &v1alpha1.DNSZone{}, client.InNamespace(t.ns)),
		); err != nil {
			s.Error(err)
		}
	})
	return t
}

// createOwn creates an object as the tenant, in the tenant's namespace.
func (t *tenant) createOwn(o client.Object) {
	t.Helper()
	o.SetNamespace(t.ns)
	// The DNSZone named "zone" belongs to the platform, so a reference to it needs that namespace.
	if r, ok := o.(*v1alpha1.DNSRecord); ok && r.Spec.Zone.Namespace == "" && r.Spec.Zone.Name == "zone" {
		r.Spec.Zone.Namespace = t.fixture.ns
	}
	t.must(t.user.Create(t.ctx, o))
}

// The platform and its teams share a server. With name rules, each namespace gets only its own names, regardless of which requests them
// first. Without rules, a team in childNamespaces can hide a record of the platform, and the record's status reports that.
func TestTenantsAreIsolated(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	server := s.server("a", v1alpha1.Primary, a.Addr)
	nameRules := []v1alpha1.NameRule{{Names: []string{"{{namespace}}." + s.zone, "*.{{namespace}}." + s.zone}}}
	change(s, server, func(o *v1alpha1.DNSServer) {
		o.Spec.AllowedNamespaces = []string{"*"}
		o.Spec.ZoneNames = nameRules
	})
	shop, bank := s.tenant("shop"), s.tenant("bank")

	zone := s.dnszone("zone", s.zone)
	www := s.dnsrecord("www", "zone", "A", "192.0.2.1")
	zone.Spec.ChildNamespaces = []string{"*"}
	zone.Spec.RecordNamespaces = []string{"*"}
	zone.Spec.RecordNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}", "*.{{namespace}}"}}}
	s.create(zone, www)
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")

	t.Log("a team has permissions only in its own namespace")
	for _, o := range []client.Object{s.dnszone("mine", "mine."+s.zone), s.dnsrecord("mine", "zone", "A", "192.0.2.66"), server} {
		o.SetResourceVersion("")
		if err := bank.user.Create(s.ctx, o); !apierrors.IsForbidden(err) {
			t.Errorf("%T in another namespace: %v, want it forbidden", o, err)
		}
	}

	t.Log("zones and records with names of other namespaces are refused")
	hijack := s.dnszone("www", "www."+s.zone)
	squat := s.dnszone("squat", shop.ns+"."+s.zone)
	stray := s.dnsrecord("api", "zone", "A", "192.0.2.66")
	bank.createOwn(hijack)
	bank.createOwn(squat)
	bank.createOwn(stray)
	for _, o := range []*v1alpha1.DNSZone{hijack, squat} {
		if text := s.awaitCondition(o, v1alpha1.Accepted, "False NameNotAllowed"); !strings.Contains(text, `"*.`+bank.ns+"."+s.zone+`"`) {
			t.Errorf("%s: %s", o.Name, text)
		}
	}
	s.awaitCondition(stray, v1alpha1.Ready, "False NameNotAllowed")
	s.awaitAnswer("api."+s.zone, "A", nil, a)

	t.Log("the teams' own names are published")
	own := s.dnszone("own", shop.ns+"."+s.zone)
	page := s.dnsrecord("www", "own", "A", "192.0.2.80")
	shop.createOwn(own)
	shop.createOwn(page)
	s.awaitCondition(own, v1alpha1.Ready, "True Serving")
	s.awaitAnswer("www."+shop.ns+"."+s.zone, "A", []string{"192.0.2.80"}, a)
	desk := s.dnsrecord("desk."+bank.ns, "zone", "A", "192.0.2.81")
	bank.createOwn(desk)
	s.awaitCondition(desk, v1alpha1.Ready, "True Answered")
	s.awaitAnswer("desk."+bank.ns+"."+s.zone, "A", []string{"192.0.2.81"}, a)
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, a)
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")

	t.Log("a mistyped name rule deletes nothing")
	change(s, server, func(o *v1alpha1.DNSServer) {
		o.Spec.ZoneNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}.elsewhere"}}}
	})
	s.awaitCondition(own, v1alpha1.Accepted, "False NameNotAllowed")
	s.awaitAnswer("www."+shop.ns+"."+s.zone, "A", []string{"192.0.2.80"}, a)

	t.Log("without name rules, a team's zone hides a record, and the statuses report that")
	s.must(bank.user.Delete(s.ctx, squat))
	change(s, server, func(o *v1alpha1.DNSServer) { o.Spec.ZoneNames = nil })
	s.awaitCondition(own, v1alpha1.Ready, "True Serving")
	s.awaitCondition(hijack, v1alpha1.Ready, "True Serving")
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, a) // the parent allows the child zone, which starts with its records
	for _, text := range []string{
		s.awaitCondition(www, v1alpha1.Ready, "False HiddenByChildZone"), s.awaitCondition(zone, v1alpha1.Degraded, "True HiddenByChildZone"),
	} {
		if !strings.Contains(text, "DNSZone "+bank.ns+"/www") {
			t.Error(text)
		}
	}
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")

	s.must(bank.user.Delete(s.ctx, hijack))
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, a)
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
}
