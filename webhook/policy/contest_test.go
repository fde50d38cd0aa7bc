package policy_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// story is a cluster whose synchronizations follow each other, with the default settings for names.
type story struct {
	t         *testing.T
	situation situation // its rules
	index     *claim.Index
	facts     policy.Facts
	published []*endpoint.Endpoint
	said      string // the decisions of the last synchronization
}

func newStory(t *testing.T, rules string) *story {
	s := &story{t: t, situation: situation{rules: rules, isDefault: true}, index: claim.NewIndex()}
	for _, kind := range claim.Kinds() {
		s.index.Watch(kind, true, "")
	}
	s.facts = policy.Facts{Now: time.Unix(1e9, 0), DeleteAfter: 30 * time.Second}
	s.facts.Published = func(_, name string) (all []*endpoint.Endpoint) {
		for _, e := range s.published {
			if e.DNSName == name {
				all = append(all, e)
			}
		}
		return all
	}
	s.facts.RecordObject = func(view, name, typ, _ string) (string, bool) {
		for _, e := range s.facts.Published(view, name) {
			if e.RecordType == typ {
				return e.Labels["resource"], true
			}
		}
		return "", false
	}
	return s
}

// after synchronizes objects as in situation.objects, and checks the records. ZONE stands for example.org.
func (s *story) after(passed time.Duration, objects, want string) *story {
	s.t.Helper()
	for c := range claim.All(s.index.Snapshot()) {
		s.index.Delete(c.Ref)
	}
	var reported []*endpoint.Endpoint
	for _, c := range parseObjects(s.t, strings.ReplaceAll(objects, "ZONE", "example.org")) {
		if s.facts.AssumesAges {
			c.Created = s.facts.Now
		}
		s.index.Put(c)
		for _, target := range c.Targets {
			reported = append(reported, ep(c.Hosts[0]+" "+endpoint.SuitableType(target)+" "+target, from(c.String())))
		}
		for _, record := range c.Others[c.Hosts[0]] {
			typ, value, _ := strings.Cut(record, " ")
			reported = append(reported, endpoint.NewEndpoint(c.Hosts[0], typ, value).WithLabel("resource", c.String()))
		}
	}
	s.index.ForgetFormer() // external-dns does not lag
	s.facts.Claims, s.facts.Now = s.index.Snapshot(), s.facts.Now.Add(passed)
	parts := compiled(s.t, s.situation.configuration(s.t)).InParts(s.facts)
	result, err := parts.Adjust(reported, nil)
	s.facts.Owners, s.published, s.said = parts.Owners(nil), result.Endpoints, fmt.Sprint(result.Decisions)

	var records []string
	for _, e := range result.Endpoints {
		records = append(records, strings.ReplaceAll(e.DNSName, "example.org", "ZONE")+" "+strings.Join(e.Targets, " "))
	}
	if got := strings.Join(records, "; "); got != want || err != nil {
		s.t.Errorf("with %s:\ngot %q, %v, want %q\n%s", objects, got, err, want, s.said)
	}
	return s
}

// saying checks that the last decisions contain a text, or lack it if it begins with "!".
func (s *story) saying(text string) *story {
	s.t.Helper()
	if lacks, isNegated := strings.CutPrefix(text, "!"); strings.Contains(s.said, lacks) == isNegated {
		s.t.Errorf("got %s, want %q", s.said, text)
	}
	return s
}

// The objects of the stories, and their records.
const (
	shopsWWW, blogsWWW   = "ingress/shop/x 10.0.0.1;", "ingress/blog/x 10.0.0.2;"
	shopsOwn, blogsOwn   = "www.ZONE 10.0.0.1", "www.ZONE 10.0.0.2"
	internalWWW          = "ingress/shop/x 10.0.0.1 {ingressClass: lan};"
	site, platform       = "ingress/web/x 10.0.0.1 {hosts: [ZONE]};", "ingress/platform/x 10.0.0.2 {hosts: ['*.ZONE']};"
	siteAndWildcard      = "*.ZONE 10.0.0.2; ZONE 10.0.0.1"
	mailServer           = "crd/mail/x {hosts: [ZONE], beside: [ZONE], others: {ZONE: [MX 1 mx.example.net, TXT spf]}};"
	siteAndMail          = "ZONE 10.0.0.1; ZONE 1 mx.example.net; ZONE spf"
	noRefusal, soon, far = "!not allowed", time.Second, 2 * time.Hour
)

func TestAReplacedOwnerKeepsItsInternalName(t *testing.T) {
	newStory(t, dropLAN).after(0, internalWWW, "").after(soon, blogsWWW+internalWWW, "").saying("belongs to namespace shop").
		after(soon, blogsWWW, "").saying("namespace shop has just given up the name").after(5*time.Second, blogsWWW+internalWWW, "").
		after(far, blogsWWW, "").after(30*time.Second, blogsWWW, blogsOwn)
}

func TestAnOwnerThatReturnsEndsTheRecordsOfTheInterim(t *testing.T) {
	newStory(t, dropLAN).after(0, internalWWW, "").after(soon, "", "").after(time.Minute, blogsWWW, blogsOwn).
		after(time.Minute, blogsWWW+internalWWW, "").after(far, blogsWWW+internalWWW, "")

	const alias = "service/blog/x x.example.net {hosts: ['*.HOST'], serviceType: ExternalName};"
	const challenge = "crd/blog/x x.example.net {hosts: [_acme-challenge.HOST]};"
	for object, record := range map[string]string{alias: "*.www.ZONE x.example.net", challenge: "_acme-challenge.www.ZONE x.example.net"} {
		newStory(t, "").after(0, shopsWWW, shopsOwn).after(soon, object+shopsWWW, shopsOwn).after(soon, object, "").
			after(time.Minute, object, record).after(time.Minute, object+shopsWWW, shopsOwn).after(far, object+shopsWWW, shopsOwn)
	}
}

func TestARefusedWildcardFollowsItsHostToTheNextNamespace(t *testing.T) {
	const wildcard, next = "ingress/blog/x 10.0.0.2 {hosts: ['*.HOST']};", "ingress/green/x 10.0.0.1;"
	newStory(t, "").after(0, shopsWWW, shopsOwn).after(soon, wildcard+shopsWWW+next, shopsOwn).after(soon, wildcard+next, shopsOwn).
		after(time.Minute, wildcard+next, shopsOwn).saying("belongs to the owner of www.example.org, namespace green")
}

func TestANameChangesHandsWithoutAGap(t *testing.T) {
	const leaving = "ingress/shop/x 10.0.0.1 {isTerminating: true};"
	for _, former := range []string{"", leaving} {
		newStory(t, "").after(0, shopsWWW+blogsWWW, shopsOwn).after(soon, former+blogsWWW, shopsOwn).
			after(29*time.Second, former+blogsWWW, shopsOwn).after(soon, former+blogsWWW, blogsOwn).saying(noRefusal)
	}
	newStory(t, "").after(0, shopsWWW, shopsOwn).after(soon, leaving, shopsOwn).after(far, leaving, shopsOwn).
		after(soon, leaving+"httproute/shop/x 10.0.0.2", blogsOwn)

	const text, same = "crd/shop/x {beside: [HOST], others: {HOST: [TXT hello]}};", "ingress/blog/x 10.0.0.1;"
	newStory(t, "").after(0, shopsWWW+text+same, shopsOwn+"; www.ZONE hello").after(soon, text+same, shopsOwn+"; www.ZONE hello").
		after(far, same, shopsOwn)
}

func TestOnlyTheSameProviderSettingsNeedNoWait(t *testing.T) {
	const proxied = " 10.0.0.1 {annotations: {DNS/cloudflare-proxied: 'true'}};"
	for next, said := range map[string]string{"ingress/blog/x" + proxied: "!held", "ingress/blog/x 10.0.0.1": "held"} {
		newStory(t, "").after(0, "ingress/shop/x"+proxied+next, shopsOwn).after(soon, next, shopsOwn).saying(said)
	}
}

func TestTeamsShareAnApex(t *testing.T) {
	newStory(t, "").after(0, site, "ZONE 10.0.0.1").after(soon, site+platform, siteAndWildcard).saying(noRefusal)
	newStory(t, "").after(0, site, "ZONE 10.0.0.1").after(soon, site+mailServer, siteAndMail).saying(noRefusal)
	newStory(t, "").after(0, mailServer, "ZONE 1 mx.example.net; ZONE spf").after(soon, site+mailServer, siteAndMail).saying(noRefusal)

	for _, record := range []string{"MX 0 x.example.net", "TXT other", "CAA x"} {
		intruder := "crd/blog/x {hosts: [ZONE], beside: [ZONE], others: {ZONE: [" + record + "]}};"
		newStory(t, "").after(0, site+mailServer, siteAndMail).after(soon, intruder+site+mailServer, siteAndMail).saying("not allowed")
	}
	const token = "crd/web/x {hosts: [ZONE], beside: [ZONE], others: {ZONE: [TXT token]}};"
	newStory(t, "").after(0, site+mailServer, siteAndMail).after(soon, site+mailServer+token, siteAndMail).
		saying("the TXT record set of example.org belongs to namespace mail")

	const signature = "service/mail/x x.example.net {hosts: [k._domainkey.ZONE], serviceType: ExternalName};"
	newStory(t, "").after(0, site, "ZONE 10.0.0.1").after(soon, site+signature, "ZONE 10.0.0.1").saying("belongs to the owner of").
		after(soon, site+signature+mailServer, siteAndMail+"; k._domainkey.ZONE x.example.net").saying(noRefusal)

	mistyped := strings.Replace(mailServer, "{", "{annotations: {DNS/webhook-view: none}, ", 1)
	newStory(t, "").after(0, site+mailServer, siteAndMail).
		after(soon, "ingress/web/x 10.0.0.7 {hosts: [ZONE]};"+mistyped, strings.Replace(siteAndMail, "0.1", "0.7", 1)).saying("webhook-view")

	paused := strings.Replace(mailServer, "{", "{annotations: {DNS/webhook-pause: x}, ", 1)
	newStory(t, "").after(0, site+paused, siteAndMail).saying(`webhook-pause "x": it has no effect`)
}

func TestAnotherTeamsWildcardDoesNotAnswerTheChallengeOfTheApex(t *testing.T) {
	const (
		balancer = "ingress/platform/x lb.example.net {hosts: ['*.ZONE']};"
		chosen   = "ingress/platform/x x.example.net {hosts: ['*.ZONE'], annotations: {DNS/target: x.example.net}};"
		override = "ingress/platform/x 10.0.0.2 {hosts: ['*.ZONE'], annotations: {DNS/webhook-target: x.example.net}};"
		alias    = "crd/platform/x x.example.net {hosts: ['*.ZONE']};"
		text     = "crd/platform/y {hosts: ['*.ZONE'], beside: ['*.ZONE'], others: {'*.ZONE': [TXT token]}};"
		before   = "*.ZONE lb.example.net; ZONE 10.0.0.1"
	)
	for _, edited := range []string{chosen, override, alias, balancer + text} {
		newStory(t, "").after(0, site, "ZONE 10.0.0.1").after(soon, site+balancer, before).
			after(soon, site+edited, before).after(far, site+edited, before).saying("belongs to the owner of example.org")
	}
	repeated := strings.ReplaceAll(chosen, "x.example.net", "lb.example.net")
	newStory(t, "").after(0, site, "ZONE 10.0.0.1").after(soon, site+balancer, before).after(soon, site+balancer, before).
		after(soon, site+repeated, before).after(soon, site+repeated, before).after(soon, site+chosen, before)
	newStory(t, allToHub).after(0, site, "ZONE 203.0.113.10").after(soon, site+chosen, "*.ZONE 203.0.113.10; ZONE 203.0.113.10")
	newStory(t, "").after(0, alias, "*.ZONE x.example.net").after(soon, site+alias, "*.ZONE x.example.net; ZONE 10.0.0.1").saying(noRefusal)
}

func TestOnlyACarrierYields(t *testing.T) {
	const (
		redirect   = "httproute/network/x 10.0.0.1 {inheritsHosts: true};"
		controller = "service/network/x 10.0.0.1;"
		ownAnswer  = " {annotations: {DNS/webhook-target: 10.0.0.2}}"
		noServices = "{match: {kinds: [service]}, action: drop}"
	)
	for name, c := range map[string]struct{ rules, first, before, team, want string }{
		"a redirect":          {"", redirect, shopsOwn, "httproute/shop/x 10.0.0.1", blogsOwn},
		"another Gateway":     {"", redirect, shopsOwn, "httproute/shop/x 10.0.0.9", shopsOwn},
		"an Ingress":          {"", redirect, shopsOwn, "ingress/shop/x 10.0.0.1", shopsOwn},
		"it has a backend":    {"", strings.Replace(redirect, "{", "{isCatchAll: true, ", 1), shopsOwn, "httproute/shop/x 10.0.0.1", shopsOwn},
		"a controller":        {noServices, controller, "", "ingress/shop/x 10.0.0.1", blogsOwn},
		"a published Service": {"", controller, shopsOwn, "ingress/shop/x 10.0.0.1", shopsOwn},
		"an internal Service": {noServices, controller, "", "ingress/shop/x 10.0.0.9", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStory(t, c.rules).after(0, c.first, c.before).after(soon, c.first+c.team+ownAnswer, c.want)
			s.saying("!not allowed for " + strings.Fields(c.first)[0])
		})
	}
	newStory(t, noServices).after(0, controller, "").after(soon, controller+"ingress/shop/x 10.0.0.1 {inStatus: []}", "").
		after(soon, controller+"ingress/shop/x 10.0.0.2 {inStatus: [10.0.0.1]}", blogsOwn)
}

func TestACarrierDoesNotShortenTheWait(t *testing.T) {
	const redirect, shop = "httproute/network/x 10.0.0.1 {inheritsHosts: true};", "httproute/shop/x 10.0.0.1;"
	const blog = "httproute/blog/x 10.0.0.1 {annotations: {DNS/webhook-target: 10.0.0.2}};"
	newStory(t, "").after(0, shop+redirect, shopsOwn).after(soon, shop+redirect+blog, shopsOwn).after(soon, redirect+blog, shopsOwn).
		after(30*time.Second, redirect+blog, blogsOwn)
}

func TestAnAnnotationOfAnotherNamespaceGetsAWarning(t *testing.T) {
	const ttl = " 10.0.0.1 {annotations: {DNS/ttl: '60'}};"
	newStory(t, "").after(0, shopsWWW+"ingress/blog/x"+ttl, shopsOwn).saying(noRefusal).
		saying(`ingress/blog/x: ` + newer + `ttl "60": it has no effect, because another namespace owns www.example.org`)
	newStory(t, "").after(0, shopsWWW+"ingress/blog/x 10.0.0.1 {annotations: {DNS/webhook-view: public}}", shopsOwn).saying("no effect")
	newStory(t, "").after(0, "ingress/shop/x"+ttl+"ingress/blog/x"+ttl, shopsOwn).saying("!no effect")
	newStory(t, dropLAN).after(0, shopsWWW+"ingress/ops/x 10.0.0.2 {ingressClass: lan}", shopsOwn).saying("the view drops ingress/ops/x")
}

func TestAPlanPromisesNoWinner(t *testing.T) {
	const contest = "the namespaces blog and shop contest the name"
	for objects, c := range map[string]struct{ want, said string }{
		shopsWWW + blogsWWW:                                      {"", contest},
		internalWWW + blogsWWW:                                   {"", contest},
		shopsWWW + "ingress/blog/x 10.0.0.1":                     {shopsOwn, "!contest"},
		shopsWWW + "ingress/blog/x 10.0.0.1 {hosts: ['*.HOST']}": {shopsOwn, contest},
	} {
		s := newStory(t, dropLAN)
		s.facts.AssumesAges, s.facts.DeleteAfter = true, 0
		s.after(0, objects, c.want).after(0, objects, c.want).saying(c.said)
	}
}

func TestAnAddressWinsOverAnOlderCNAME(t *testing.T) {
	const both, reported = "crd/a/x t.example.net; service/a/x 10.0.0.1", "crd/a/x t.example.net; service/a/x 10.0.0.1"
	checkRecords(t, map[string]situation{
		"by default":             {objects: both, reported: reported, want: "service/a/x 10.0.0.1"},
		"the view forbids it":    {view: "addresses: [public]", objects: both, reported: reported, want: "crd/a/x t.example.net"},
		"the CNAME is preferred": {view: "prefer: [crd]", objects: both, reported: reported, want: "crd/a/x t.example.net"},
	})
}
