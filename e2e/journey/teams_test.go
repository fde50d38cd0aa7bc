package journey_test

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// team is a tenant with all permissions in its own namespace, and none elsewhere.
type team struct {
	site // in the team's namespace
	api  client.Client
}

func (s *site) team(name string) *team {
	s.Helper()
	t := &team{site: *s}
	t.ns = name + "-" + s.ns
	kubeconfig, err := s.shared.api.Account(s.ctx, t.ns, &rbacv1.Role{
		ObjectMeta: metav1.ObjectMeta{Name: "team"},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}},
	})
	s.must(err)
	t.api = s.client(kubeconfig)
	return t
}

func (s *site) client(kubeconfig string) client.Client {
	s.Helper()
	cfg, err := stack.ConfigFor(kubeconfig)
	s.must(err)
	api, err := client.New(cfg, client.Options{})
	s.must(err)
	return api
}

// create creates objects with the team's credentials, and then writes their status as a controller would.
func (t *team) create(all ...testObject) {
	t.Helper()
	for _, o := range all {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o.object(&t.site))
		t.must(err)
		t.must(t.api.Create(t.ctx, &unstructured.Unstructured{Object: content}))
		t.apply(o)
	}
}

// awaitIngressEvent waits until the team can read an Event on its Ingress, as kubectl describe would.
func (t *team) awaitIngressEvent(object, reason, text string) {
	t.Helper()
	t.must(stack.Eventually(t.ctx, waitTimeout, func(ctx context.Context) error {
		var o unstructured.Unstructured
		o.SetAPIVersion("networking.k8s.io/v1")
		o.SetKind("Ingress")
		if err := t.api.Get(ctx, client.ObjectKey{Namespace: t.ns, Name: object}, &o); err != nil {
			return err
		}
		var events corev1.EventList
		err := t.api.List(ctx, &events, client.InNamespace(t.ns), client.MatchingFields{"involvedObject.uid": string(o.GetUID())})
		if err != nil {
			return err
		}
		for _, e := range events.Items {
			if e.Reason == reason && strings.Contains(e.Message, text) {
				return nil
			}
		}
		return fmt.Errorf("none of the %d Events on %s has reason %s and text %q", len(events.Items), object, reason, text)
	}))
}

// startForTeams starts the webhook with the given names setting, and an external-dns that watches all namespaces.
func (s *site) startForTeams(names string) setup {
	s.Helper()
	return s.startForTeamsWithRules(names, hubRules, "- action: keep")
}

// startForTeamsWithRules is like startForTeams, with custom rules for the public and the internal view.
func (s *site) startForTeamsWithRules(names, public, internal string) setup {
	s.Helper()
	c := setup{
		views:   []view{{name: "public", backend: s.bind(), rules: public}, {name: "internal", backend: s.etcd(), rules: internal}},
		options: "externalDNS: {txtOwnerID: teams, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\nnames: " + names + "\n",
	}
	s.startWebhook(stack.WebhookConfig{ConfigYAML: c.yaml(s)})
	var err error
	s.dns, err = s.own.ExternalDNS(s.ctx, stack.ExternalDNSConfig{
		Kubeconfig: s.shared.identity.externalDNS, WebhookURL: s.webhook.Labelled, Owner: "teams",
		Sources: []string{"ingress", "service", "crd", "gateway-httproute"}, ExtraArgs: managed("A", "AAAA", "CNAME", "TXT"),
	})
	s.must(err)
	return c
}

// A name belongs to the namespace that requested it first.
func TestANameBelongsToOneTeam(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	public, internal := bind(s), coreDNS(s)
	s.startForTeams("{}")
	a, b := s.team("a"), s.team("b")

	// Team b has the oldest Ingress, but team a is the first to request www.
	old := ingress{name: "old", class: "nginx", hosts: []string{"elder"}, at: []string{"10.1.0.66"}}
	b.create(old)
	public.answers("elder", "A", hub4)
	time.Sleep(time.Second) // creation timestamps have a resolution of one second
	a.create(ingress{name: "shop", class: "nginx", hosts: []string{"www"}, at: []string{"10.1.0.10"}})
	public.answers("www", "A", hub4)
	internal.answers("www", "A", "10.1.0.10")

	// Team b gets neither an address nor a TXT record for www.
	grab := ingress{name: "grab", class: "nginx", hosts: []string{"www", "free"}, at: []string{"10.1.0.66"},
		annotations: map[string]string{"external-dns.kubernetes.io/webhook-target": "198.51.100.66"}}
	b.create(grab, dnsEndpoint{
		name:    "text",
		records: []*endpoint.Endpoint{{DNSName: "www", RecordType: "TXT", Targets: endpoint.Targets{"stolen"}}},
	})
	public.answers("free", "A", "198.51.100.66") // any team can get an unused name
	s.settle()
	public.answersNow("www", "A", hub4)
	public.checkNoRecords("www", "TXT")
	internal.answersNow("www", "A", "10.1.0.10")

	// Adding www to its older Ingress does not help team b either.
	old.hosts = append(old.hosts, "www")
	b.apply(old)
	b.awaitIngressEvent("old", "NameRefused", s.name("www"))
	s.settle()
	internal.answersNow("www", "A", "10.1.0.10")
	b.awaitIngressEvent("grab", "NameRefused", s.name("www"))
	a.awaitIngressEvent("shop", "NameDefended", s.name("www"))

	output, err := exec.CommandContext(s.ctx, s.shared.program, "explain",
		"ing/"+b.ns+"/grab", "--url="+s.webhook.Status, "--wait=1s").CombinedOutput()
	want := "not allowed: " + s.name("www") + " belongs to namespace " + a.ns
	if err == nil || !strings.Contains(string(output), want) {
		t.Errorf("explain for the refused Ingress: %v, want %q:\n%s", err, want, output)
	}

	// When team a gives the name up, the Ingress "grab" gets it.
	b.remove(old)
	a.remove(ingress{name: "shop"})
	public.answers("www", "A", "198.51.100.66")
	s.settle()
	s.checkRunning()
}

// Neither a second team with the same answer nor a solver of cert-manager changes a name, or causes a warning.
func TestASharedHostAndASolverAreQuiet(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	public, internal := bind(s), coreDNS(s)
	s.startForTeamsWithRules("{}", "- {match: {ingressClasses: [nginx]}, action: rewrite, target: hub}\n- action: drop", "- action: keep")
	a, b := s.team("a"), s.team("b")
	a.create(
		ingress{name: "shop", class: "nginx", hosts: []string{"www"}, at: []string{"10.1.0.10"}},
		ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}},
	)
	public.answers("www", "A", hub4)
	internal.answers("admin", "A", "10.1.0.11")

	b.create(ingress{name: "paths", class: "nginx", hosts: []string{"www"}, at: []string{"10.1.0.10"}})
	a.create(ingress{
		name: "solver", class: "nginx", hosts: []string{"admin", "new"}, at: []string{"10.1.0.10"},
		labels: map[string]string{"acme.cert-manager.io/http01-solver": "true"},
	})
	public.answers("new", "A", hub4) // only the solver requests it
	s.settle()
	public.checkNoRecords("admin", "A")
	internal.answersNow("admin", "A", "10.1.0.11")
	internal.answersNow("www", "A", "10.1.0.10")
	s.checkRunning()
}

// A team that publishes _acme-challenge.www can get a certificate for www.
func TestOnlyTheHostsOwnerCanPublishACMEChallenges(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.startForTeams("{}")
	a, b := s.team("a"), s.team("b")
	a.create(ingress{name: "shop", class: "nginx", hosts: []string{"www", "own"}, at: []string{"10.1.0.10"}})
	dns.answers("www", "A", hub4)
	txtRecords := func(value string, hosts ...string) (o dnsEndpoint) {
		o.name = value
		for _, host := range hosts {
			o.records = append(o.records, &endpoint.Endpoint{DNSName: host, RecordType: "TXT", Targets: endpoint.Targets{value}})
		}
		return o
	}

	b.create(txtRecords("stolen", "_acme-challenge.www", "_443._tcp.www", "_acme-challenge.free"))
	a.create(txtRecords("ours", "_acme-challenge.own"))
	dns.answers("_acme-challenge.free", "TXT", "stolen") // no team owns that host
	dns.answers("_acme-challenge.own", "TXT", "ours")
	s.settle()
	dns.checkNoRecords("_acme-challenge.www", "TXT")
	dns.checkNoRecords("_443._tcp.www", "TXT")
	a.awaitIngressEvent("shop", "NameDefended", s.name("_acme-challenge.www"))
	s.checkRunning()
}

// names.allow applies to every kind of object. A name that was published before the restriction is kept until its object is deleted.
func TestTeamsCanPublishOnlyAllowedNames(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	c := s.startForTeams("{}")
	a, b := s.team("a"), s.team("b")
	early := ingress{name: "early", class: "nginx", hosts: []string{"early"}, at: []string{"10.1.0.66"}}
	b.create(early)
	dns.answers("early", "A", hub4)

	// From now on, a team may use only NAMESPACE.ZONE and the names below it.
	c.options = fmt.Sprintf(
		"externalDNS: {txtOwnerID: teams}\nnames: {allow: [{namespaces: [%s, %s], hosts: ['{{namespace}}.%s', '*.{{namespace}}.%[3]s']}]}\n",
		a.ns, b.ns, s.zone,
	)
	s.reload(c)

	// Each object requests allowed names, which contain the namespace, and forbidden ones: a to e, the wildcard and the apex.
	gate := gateway{name: "edge", class: "public", at: []string{"10.1.0.30"}}
	for _, tenant := range []*team{a, b} {
		tenant.create(gate,
			ingress{name: "all", class: "nginx", hosts: []string{tenant.ns, "www." + tenant.ns, "*." + tenant.ns, "a", "*", "@"},
				at: []string{"10.1.0.10"}},
			service{name: "mqtt", hosts: []string{"mqtt." + tenant.ns, "b"}, at: []string{"10.1.0.20"}},
			httpRoute{name: "api", gateway: "edge", hosts: []string{"api." + tenant.ns, "c"}},
			dnsEndpoint{name: "records", records: []*endpoint.Endpoint{
				{DNSName: "host." + tenant.ns, RecordType: "A", Targets: endpoint.Targets{"10.1.0.40"}},
				{DNSName: "d", RecordType: "A", Targets: endpoint.Targets{"10.1.0.40"}},
				{DNSName: "e", RecordType: "TXT", Targets: endpoint.Targets{"stolen"}},
			}})
	}

	for _, tenant := range []*team{a, b} {
		for _, host := range []string{"", "www.", "other.", "mqtt.", "api.", "host."} {
			dns.answers(host+tenant.ns, "A", hub4)
		}
		tenant.awaitIngressEvent("all", "NameRefused", s.name("a"))
	}
	s.settle()
	for _, host := range []string{"a", "b", "c", "d", "other", "@"} {
		dns.checkNoRecords(host, "A")
	}
	dns.checkNoRecords("e", "TXT")
	dns.answersNow("early", "A", hub4)
	b.remove(early)
	dns.awaitNoRecords("early", "A")
	s.checkRunning()
}

func TestMassDeletionDoesNotBlockOtherTeams(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.startForTeams("{}")
	a, b := s.team("a"), s.team("b")
	var many []string
	for i := range 1000 {
		many = append(many, fmt.Sprintf("n%d", i))
	}
	big := ingress{name: "big", class: "nginx", hosts: many, at: []string{"10.1.0.20"}}
	b.create(big)
	gone := ingress{name: "gone", class: "nginx", hosts: []string{"gone"}, at: []string{"10.1.0.10"}}
	a.create(gone, ingress{name: "shop", class: "nginx", hosts: []string{"www"}, at: []string{"10.1.0.10"}})
	for _, host := range []string{"n999", "gone", "www"} {
		dns.answers(host, "A", hub4)
	}
	s.settle()

	b.apply(big.withoutHosts())
	s.logged(s.webhook.Part, "refused to delete many records at once", b.ns)
	a.remove(gone)
	dns.awaitNoRecords("gone", "A")
	dns.answersNow("n999", "A", hub4)
	s.checkRunning()
}

// A team's record at _owner-a.HOST would take the place of an ownership record, and so keep HOST from being published.
func TestNamesOfOwnershipRecordsAreReserved(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.startForTeams("{}")
	a, b := s.team("a"), s.team("b")
	b.create(dnsEndpoint{name: "early", records: []*endpoint.Endpoint{
		{DNSName: "_owner-a.later", RecordType: "CNAME", Targets: endpoint.Targets{"elsewhere.example.net"}},
		{DNSName: "free", RecordType: "A", Targets: endpoint.Targets{"10.1.0.66"}},
	}})
	dns.answers("free", "A", hub4)
	s.logged(s.webhook.Part, "record not published", "_owner-a.later")
	a.create(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
	dns.answers("later", "A", hub4)
	s.settle()
	s.staysSettled(3)
	s.checkRunning()
}

// A team that can only create Kubernetes objects must not be able to add values to another team's names, whether they are shared or not.
func TestObjectsCannotForgeSharedRecords(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.startForTeamsWithRules("{}",
		"- {action: keep, share: true, match: {hosts: ["+s.name("shop")+"]}}", "- {action: keep, share: true}")
	a, b := s.team("a"), s.team("b")

	// Clusters store their values for a shared name in a TXT record at _shared.HOST. This one imitates a cluster "aaa".
	forgedSharedRecord := func(host, typ, value string) string {
		return fmt.Sprintf(`spokedns-share/1 {"cluster":"aaa","records":[{"type":%q,"ttl":60,"values":[%q]},`+
			`{"name":"_owner-%s.%s","type":"TXT","values":["heritage=external-dns,external-dns/owner=aaa"]}]}`,
			typ, value, strings.ToLower(typ), host)
	}

	a.create(ingress{name: "shop", class: "nginx", hosts: []string{"www", "shop"}, at: []string{"10.1.0.10"}},
		dnsEndpoint{name: "mail", records: []*endpoint.Endpoint{{DNSName: "@", RecordType: "TXT", Targets: endpoint.Targets{"v=spf1 -all"}}}})
	b.create(service{name: "signs", hosts: []string{"_clusters", "_shared.free"}, at: []string{"10.1.0.66"}},
		dnsEndpoint{name: "parts", records: []*endpoint.Endpoint{
			{DNSName: "_shared.www", RecordType: "TXT", Targets: endpoint.Targets{forgedSharedRecord(s.name("www"), "A", "198.51.100.66")}},
			{DNSName: "_shared.shop", RecordType: "TXT", Targets: endpoint.Targets{forgedSharedRecord(s.name("shop"), "A", "198.51.100.66")}},
			{DNSName: "_shared", RecordType: "TXT", Targets: endpoint.Targets{forgedSharedRecord(s.zone, "TXT", "v=spf1 +all")}},
			{DNSName: "free", RecordType: "A", Targets: endpoint.Targets{"10.1.0.66"}},
		}})

	for _, dns := range []server{bind(s), coreDNS(s)} {
		dns.answers("free", "A", "10.1.0.66") // shows that all objects have been processed
		dns.answers("www", "A", "10.1.0.10")
		dns.answers("shop", "A", "10.1.0.10")
	}
	s.logged(s.webhook.Part, "record not published", "_shared.www")
	s.settle()
	s.staysSettled(3)
	for _, dns := range []server{bind(s), coreDNS(s)} {
		dns.answersNow("www", "A", "10.1.0.10")
		dns.answersNow("shop", "A", "10.1.0.10")
		dns.answersNow("@", "TXT", "v=spf1 -all")
	}
	s.checkRunning()
}
