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

// team is a tenant: it may do what it likes in a namespace of its own, and nothing elsewhere.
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

// makes has the team make an object, and its controller write the status.
func (t *team) makes(all ...claimant) {
	t.Helper()
	for _, c := range all {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c.object(&t.site))
		t.must(err)
		t.must(t.api.Create(t.ctx, &unstructured.Unstructured{Object: content}))
		t.apply(c)
	}
}

// sees waits until kubectl describe shows the team an Event on an object of its own.
func (t *team) sees(object, reason, text string) {
	t.Helper()
	t.must(stack.Eventually(t.ctx, soon, func(ctx context.Context) error {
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
		return fmt.Errorf("none of the %d Events on %s says %s: %q", len(events.Items), object, reason, text)
	}))
}

// forTeams runs the webhook with a fence, and an external-dns that sees every namespace.
func (s *site) forTeams(names string) setup {
	s.Helper()
	return s.forTeamsBy(names, classic, "- action: keep")
}

// forTeamsBy is forTeams with rules for the world and for the inside.
func (s *site) forTeamsBy(names, public, internal string) setup {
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

// A name belongs to the namespace that asked for it first, whatever others ask for.
func TestANameBelongsToOneTeam(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	public, internal := bind(s), coreDNS(s)
	s.forTeams("{exclusive: true}")
	a, b := s.team("a"), s.team("b")

	old := ingress{name: "old", class: "nginx", hosts: []string{"elder"}, at: []string{"10.1.0.66"}}
	b.makes(old)
	public.answers("elder", "A", hub4)
	time.Sleep(time.Second) // the API server notes the age of objects in seconds
	a.makes(ingress{name: "shop", class: "nginx", hosts: []string{"www"}, at: []string{"10.1.0.10"}})
	public.answers("www", "A", hub4)
	internal.answers("www", "A", "10.1.0.10")
	grab := ingress{name: "grab", class: "nginx", hosts: []string{"www", "free"}, at: []string{"10.1.0.66"},
		annotations: map[string]string{"external-dns.kubernetes.io/webhook-target": "198.51.100.66"}}
	b.makes(grab, dnsEndpoint{
		name:    "text",
		records: []*endpoint.Endpoint{{DNSName: "www", RecordType: "TXT", Targets: endpoint.Targets{"stolen"}}},
	})
	public.answers("free", "A", "198.51.100.66") // what nobody has is had by who asks
	s.settle()
	public.holds("www", "A", hub4)
	public.holds("www", "TXT")
	internal.holds("www", "A", "10.1.0.10")
	old.hosts = append(old.hosts, "www")
	b.apply(old)
	b.sees("old", "NameRefused", s.name("www"))
	s.settle()
	internal.holds("www", "A", "10.1.0.10")
	b.sees("grab", "NameRefused", s.name("www"))
	a.sees("shop", "NameDefended", s.name("www"))
	said, err := exec.CommandContext(s.ctx, s.shared.program, "explain",
		"ing/"+b.ns+"/grab", "--url="+s.webhook.Status, "--wait=1s").CombinedOutput()
	if want := "not allowed: " + s.name("www") + " belongs to namespace " + a.ns; err == nil || !strings.Contains(string(said), want) {
		t.Errorf("explain of who is refused: %v, want %q:\n%s", err, want, said)
	}

	b.remove(old)
	a.remove(ingress{name: "shop"})
	public.answers("www", "A", "198.51.100.66")
	s.settle()
	s.alive()
}

// Whoever publishes _acme-challenge.www can get a certificate for www: only the team that has www may do so.
func TestACertificateBelongsToWhoHasTheHost(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	s.forTeams("{exclusive: true}")
	a, b := s.team("a"), s.team("b")
	a.makes(ingress{name: "shop", class: "nginx", hosts: []string{"www", "own"}, at: []string{"10.1.0.10"}})
	dns.answers("www", "A", hub4)
	token := func(value string, hosts ...string) (o dnsEndpoint) {
		o.name = value
		for _, host := range hosts {
			o.records = append(o.records, &endpoint.Endpoint{DNSName: host, RecordType: "TXT", Targets: endpoint.Targets{value}})
		}
		return o
	}
	b.makes(token("stolen", "_acme-challenge.www", "_443._tcp.www", "_acme-challenge.free"))
	a.makes(token("ours", "_acme-challenge.own"))
	dns.answers("_acme-challenge.free", "TXT", "stolen") // nobody has that host
	dns.answers("_acme-challenge.own", "TXT", "ours")
	s.settle()
	dns.holds("_acme-challenge.www", "TXT")
	dns.holds("_443._tcp.www", "TXT")
	a.sees("shop", "NameDefended", s.name("_acme-challenge.www"))
	s.alive()
}

// Namespaces have the names that are theirs, for every kind of object; and what stood before somebody drew the line stays
// until its object goes.
func TestTeamsHaveNamesOfTheirOwn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	c := s.forTeams("{}")
	a, b := s.team("a"), s.team("b")
	early := ingress{name: "early", class: "nginx", hosts: []string{"early"}, at: []string{"10.1.0.66"}}
	b.makes(early)
	dns.answers("early", "A", hub4)

	c.options = fmt.Sprintf(
		"externalDNS: {txtOwnerID: teams}\nnames: {allow: [{namespaces: [%s, %s], hosts: ['{{namespace}}.%s', '*.{{namespace}}.%[3]s']}]}\n",
		a.ns, b.ns, s.zone,
	)
	s.reload(c)
	gate := gateway{name: "edge", class: "public", at: []string{"10.1.0.30"}}
	for _, m := range []*team{a, b} {
		m.makes(gate,
			ingress{name: "all", class: "nginx", hosts: []string{m.ns, "www." + m.ns, "*." + m.ns, "a", "*", "@"}, at: []string{"10.1.0.10"}},
			service{name: "mqtt", hosts: []string{"mqtt." + m.ns, "b"}, at: []string{"10.1.0.20"}},
			httpRoute{name: "api", gateway: "edge", hosts: []string{"api." + m.ns, "c"}},
			dnsEndpoint{name: "records", records: []*endpoint.Endpoint{
				{DNSName: "host." + m.ns, RecordType: "A", Targets: endpoint.Targets{"10.1.0.40"}},
				{DNSName: "d", RecordType: "A", Targets: endpoint.Targets{"10.1.0.40"}},
				{DNSName: "e", RecordType: "TXT", Targets: endpoint.Targets{"stolen"}},
			}})
	}
	for _, m := range []*team{a, b} {
		for _, host := range []string{"", "www.", "other.", "mqtt.", "api.", "host."} {
			dns.answers(host+m.ns, "A", hub4)
		}
		m.sees("all", "NameRefused", s.name("a"))
	}
	s.settle()
	for _, host := range []string{"a", "b", "c", "d", "other", "@"} {
		dns.holds(host, "A")
	}
	dns.holds("e", "TXT")
	dns.holds("early", "A", hub4)
	b.remove(early)
	dns.answers("early", "A")
	s.alive()
}

// What one team deletes does not stop what others delete.
func TestAMassDeletionIsOneTeamsOwn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	s.forTeams("{exclusive: true}")
	a, b := s.team("a"), s.team("b")
	var many []string
	for i := range 1000 {
		many = append(many, fmt.Sprintf("n%d", i))
	}
	big := ingress{name: "big", class: "nginx", hosts: many, at: []string{"10.1.0.20"}}
	b.makes(big)
	gone := ingress{name: "gone", class: "nginx", hosts: []string{"gone"}, at: []string{"10.1.0.10"}}
	a.makes(gone, ingress{name: "shop", class: "nginx", hosts: []string{"www"}, at: []string{"10.1.0.10"}})
	for _, host := range []string{"n999", "gone", "www"} {
		dns.answers(host, "A", hub4)
	}
	s.settle()
	b.remove(big)
	s.logged(s.webhook.Part, "refused to delete many records at once", b.ns)
	a.remove(gone)
	dns.answers("gone", "A")
	dns.holds("n999", "A", hub4)
	s.alive()
}

// Who publishes a name in the place of an ownership text would keep the record that it is about from being written.
func TestNobodyTakesThePlaceOfOwnershipTexts(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	s.forTeams("{exclusive: true}")
	a, b := s.team("a"), s.team("b")
	b.makes(dnsEndpoint{name: "early", records: []*endpoint.Endpoint{
		{DNSName: "_owner-a.later", RecordType: "CNAME", Targets: endpoint.Targets{"elsewhere.example.net"}},
		{DNSName: "free", RecordType: "A", Targets: endpoint.Targets{"10.1.0.66"}},
	}})
	dns.answers("free", "A", hub4)
	s.logged(s.webhook.Part, "record not published", "_owner-a.later")
	a.makes(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
	dns.answers("later", "A", hub4)
	s.settle()
	s.staysSettled(3)
	s.alive()
}

// Whoever may only create objects has no part in names that clusters share, nor in any other of another team.
func TestNobodyJoinsAnothersNameByAnObject(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.forTeamsBy("{exclusive: true}", "- {action: keep, share: true, match: {hosts: ["+s.name("shop")+"]}}", "- {action: keep, share: true}")
	a, b := s.team("a"), s.team("b")
	part := func(host, typ, value string) string {
		return fmt.Sprintf(`spokedns-share/1 {"cluster":"aaa","records":[{"type":%q,"ttl":60,"values":[%q]},`+
			`{"name":"_owner-%s.%s","type":"TXT","values":["heritage=external-dns,external-dns/owner=aaa"]}]}`,
			typ, value, strings.ToLower(typ), host)
	}
	a.makes(ingress{name: "shop", class: "nginx", hosts: []string{"www", "shop"}, at: []string{"10.1.0.10"}},
		dnsEndpoint{name: "mail", records: []*endpoint.Endpoint{{DNSName: "@", RecordType: "TXT", Targets: endpoint.Targets{"v=spf1 -all"}}}})
	b.makes(service{name: "signs", hosts: []string{"_clusters", "_shared.free"}, at: []string{"10.1.0.66"}},
		dnsEndpoint{name: "parts", records: []*endpoint.Endpoint{
			{DNSName: "_shared.www", RecordType: "TXT", Targets: endpoint.Targets{part(s.name("www"), "A", "198.51.100.66")}},
			{DNSName: "_shared.shop", RecordType: "TXT", Targets: endpoint.Targets{part(s.name("shop"), "A", "198.51.100.66")}},
			{DNSName: "_shared", RecordType: "TXT", Targets: endpoint.Targets{part(s.zone, "TXT", "v=spf1 +all")}},
			{DNSName: "free", RecordType: "A", Targets: endpoint.Targets{"10.1.0.66"}},
		}})
	for _, dns := range []server{bind(s), coreDNS(s)} {
		dns.answers("free", "A", "10.1.0.66") // after which all has been seen
		dns.answers("www", "A", "10.1.0.10")
		dns.answers("shop", "A", "10.1.0.10")
	}
	s.logged(s.webhook.Part, "record not published", "_shared.www")
	s.settle()
	s.staysSettled(3)
	for _, dns := range []server{bind(s), coreDNS(s)} {
		dns.holds("www", "A", "10.1.0.10")
		dns.holds("shop", "A", "10.1.0.10")
		dns.holds("@", "TXT", "v=spf1 -all")
	}
	s.alive()
}
