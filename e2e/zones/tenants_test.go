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

// tenant is somebody who may do everything with zones and records in a namespace of their own, and nothing else.
type tenant struct {
	*site
	as client.Client
	ns string
}

func (s *site) tenant(name string) *tenant {
	s.Helper()
	t := &tenant{site: s, ns: s.ns + "-" + name}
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
	cfg := rest.CopyConfig(parts.api.Config)
	cfg.Impersonate.UserName = t.ns
	var err error
	t.as, err = client.New(cfg, client.Options{Scheme: parts.client.Scheme()})
	s.must(err)
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err := errors.Join(
			t.as.DeleteAllOf(ctx, &v1alpha1.DNSRecord{}, client.InNamespace(t.ns)),
			t.as.DeleteAllOf(ctx, &v1alpha1.DNSZone{}, client.InNamespace(t.ns)),
		); err != nil {
			s.Error(err)
		}
	})
	return t
}

// applies makes an object of the site in the tenant's namespace, as the tenant.
func (t *tenant) applies(o client.Object) {
	t.Helper()
	o.SetNamespace(t.ns)
	if r, ok := o.(*v1alpha1.DNSRecord); ok && r.Spec.Zone.Namespace == "" && r.Spec.Zone.Name == "zone" {
		r.Spec.Zone.Namespace = t.site.ns
	}
	t.must(t.as.Create(t.ctx, o))
}

// TestTenants: a platform's zone and its teams', on one server. With fences each has the names that are given to its namespace, whoever
// asks first; without them a team can take a name from the platform, and the platform's record says so.
func TestTenants(t *testing.T) {
	s := newSite(t)
	a := s.primary("a")
	server := s.server("a", v1alpha1.Primary, a.Addr)
	fence := []v1alpha1.NameRule{{Names: []string{"{{namespace}}." + s.zone, "*.{{namespace}}." + s.zone}}}
	change(s, server, func(o *v1alpha1.DNSServer) { o.Spec.AllowedNamespaces, o.Spec.ZoneNames = []string{"*"}, fence })
	shop, bank := s.tenant("shop"), s.tenant("bank")

	zone, www := s.dnszone("zone", s.zone), s.dnsrecord("www", "zone", "A", "192.0.2.1")
	zone.Spec.ChildNamespaces, zone.Spec.RecordNamespaces = []string{"*"}, []string{"*"}
	zone.Spec.RecordNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}", "*.{{namespace}}"}}}
	s.create(zone, www)
	s.is(www, v1alpha1.Ready, "True Answered")

	t.Log("a team has rights in its own namespace alone")
	for _, o := range []client.Object{s.dnszone("mine", "mine."+s.zone), s.dnsrecord("mine", "zone", "A", "192.0.2.66"), server} {
		o.SetResourceVersion("")
		if err := bank.as.Create(s.ctx, o); !apierrors.IsForbidden(err) {
			t.Errorf("%T in another namespace: %v, want it forbidden", o, err)
		}
	}

	t.Log("names of others are refused, as zones and as records, and harm nobody")
	hijack, squat := s.dnszone("www", "www."+s.zone), s.dnszone("squat", shop.ns+"."+s.zone)
	stray := s.dnsrecord("api", "zone", "A", "192.0.2.66")
	bank.applies(hijack)
	bank.applies(squat)
	bank.applies(stray)
	for _, o := range []*v1alpha1.DNSZone{hijack, squat} {
		if text := s.is(o, v1alpha1.Accepted, "False NameNotAllowed"); !strings.Contains(text, `"*.`+bank.ns+"."+s.zone+`"`) {
			t.Errorf("%s: %s", o.Name, text)
		}
	}
	s.is(stray, v1alpha1.Ready, "False NameNotAllowed")
	s.answers("api."+s.zone, "A", nil, a)

	t.Log("their own are answered")
	own, page := s.dnszone("own", shop.ns+"."+s.zone), s.dnsrecord("www", "own", "A", "192.0.2.80")
	shop.applies(own)
	shop.applies(page)
	s.is(own, v1alpha1.Ready, "True Serving")
	s.answers("www."+shop.ns+"."+s.zone, "A", []string{"192.0.2.80"}, a)
	desk := s.dnsrecord("desk."+bank.ns, "zone", "A", "192.0.2.81")
	bank.applies(desk)
	s.is(desk, v1alpha1.Ready, "True Answered")
	s.answers("desk."+bank.ns+"."+s.zone, "A", []string{"192.0.2.81"}, a)
	s.answers("www."+s.zone, "A", []string{"192.0.2.1"}, a)
	s.is(www, v1alpha1.Ready, "True Answered")

	t.Log("a mistyped fence takes nothing away")
	change(s, server, func(o *v1alpha1.DNSServer) {
		o.Spec.ZoneNames = []v1alpha1.NameRule{{Names: []string{"{{namespace}}.elsewhere"}}}
	})
	s.is(own, v1alpha1.Accepted, "False NameNotAllowed")
	s.answers("www."+shop.ns+"."+s.zone, "A", []string{"192.0.2.80"}, a)

	t.Log("without a fence a team takes a name, and the platform is told")
	s.must(bank.as.Delete(s.ctx, squat))
	change(s, server, func(o *v1alpha1.DNSServer) { o.Spec.ZoneNames = nil })
	s.is(own, v1alpha1.Ready, "True Serving")
	s.is(hijack, v1alpha1.Ready, "True Serving")
	s.answers("www."+s.zone, "A", nil, a)
	for _, text := range []string{
		s.is(www, v1alpha1.Ready, "False HiddenByChildZone"), s.is(zone, v1alpha1.Degraded, "True HiddenByChildZone"),
	} {
		if !strings.Contains(text, "DNSZone "+bank.ns+"/www") {
			t.Error(text)
		}
	}
	s.is(zone, v1alpha1.Ready, "True Serving")
	s.must(bank.as.Delete(s.ctx, hijack))
	s.answers("www."+s.zone, "A", []string{"192.0.2.1"}, a)
	s.is(www, v1alpha1.Ready, "True Answered")
	s.is(zone, v1alpha1.Ready, "True Serving")
}
