package release_test

import (
	"fmt"
	"net"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

const movingPage = "docs/moving.md"

func migrations() []procedure {
	return []procedure{
		{"from-external-dns", withSpoke((*spoke).replacesExternalDNS)},
		{"two-releases", withSpoke((*spoke).replacesTwoReleases)},
		{"takeover", withSpoke((*spoke).takesOverManualRecord)},
		{"kustomize", (*suite).appliesOverlays},
		{"to-gateway-api", withSpoke((*spoke).movesToGatewayAPI)},
		{"to-next-cluster", withSpoke((*spoke).movesToNextCluster)},
	}
}

// plainExternalDNS returns the Deployment "public" or "internal" of the example, and creates its Secret and permissions.
func (s *spoke) plainExternalDNS(name string, bind *stack.Named) string {
	host, port, err := net.SplitHostPort(bind.Addr)
	s.must(err)
	s.must(s.Secret(s.Context(), s.namespace, "tsig-"+name, map[string][]byte{"secret": []byte(bind.Key.Secret)}))
	s.kube("create", "rolebinding", name, "--clusterrole=view", "--serviceaccount="+s.namespace+":default")
	manifest := s.documented("docs/examples/two-releases.yaml", `(apiVersion.*\n.*\n.*external-dns-`+name+`.*\nspec:(?:\n .*)+)`)
	hostFlag := regexp.MustCompile(`-host=.*`).FindString(manifest)
	return s.replaced(manifest,
		hostFlag, "-host="+host,
		"-port=53", "-port="+port,
		"namespace: dns", "namespace: "+s.namespace,
		"- --policy=sync", "- --policy=sync\n            - --interval=2s\n            - --namespace="+s.namespace)
}

// replacesExternalDNS switches to spokedns and back. Each of them must update the names of the other.
func (s *spoke) replacesExternalDNS() {
	s.apply(s.replaced(s.plainExternalDNS("public", s.bind), "external-dns-public", "external-dns"))
	www := s.request("www")
	s.resolves(www, ingressAddress)
	defer s.keepsAnswering(s.bind.Addr, www)()

	s.writeViews()
	s.contains(s.follow(movingPage, `(spokedns plan --config.*)`), "Nothing to do")
	s.kube("scale", "deploy/external-dns", "--replicas=0")
	s.edit(valuesFile, "txtOwnerId: spoke-1", "txtOwnerId: public\n    txtPrefix: public-%{record_type}.\n    txtWildcardReplacement: ''")
	s.install()
	s.resolves(www, hub)
	added := s.publish("added")

	s.uninstall()
	s.kube("scale", "deploy/external-dns", "--replicas=1")
	s.resolves(www, ingressAddress)
	s.resolves(added, ingressAddress)
}

// replacesTwoReleases runs the commands that convert prints, and goes back. The old instances are Deployments without a chart.
func (s *spoke) replacesTwoReleases() {
	const guide = "docs/guides/two-releases.md"
	inside := s.newBIND("internal")
	internal := s.plainExternalDNS("internal", inside)
	s.apply(s.plainExternalDNS("public", s.bind) + "\n---\n" + internal)
	www := s.request("www")
	bothFollow := func(address string) {
		s.Helper()
		s.must(s.Address(s.Context(), s.namespace, "ingress/www", address))
		s.resolves(www, address)
		s.requireAnswer(inside.Addr, www, "A", address)
	}
	bothFollow(ingressAddress)
	defer s.keepsAnswering(s.bind.Addr, www)()
	defer s.keepsAnswering(inside.Addr, www)()

	steps := s.follow(guide, `(spokedns convert .*\n.*)`)
	for _, command := range regexp.MustCompile(`(?m)^    (helm|kubectl) .*`).FindAllString(steps, -1) {
		s.run(command + " <<<y")
	}
	s.awaitReady(s.namespace)
	bothFollow("93.184.215.21")
	s.contains(s.follow(guide, `(spokedns explain .*)`, "www.example.org", www), "93.184.215.21")

	s.follow(guide, `(helm uninstall .*)`, "uninstall", "uninstall --wait --cascade=foreground")
	s.apply(s.replaced(internal, "--txt-owner-id=internal", "--txt-owner-id=public\n            - --txt-prefix=public-%{record_type}."))
	s.follow(guide, `(kubectl .* --replicas=1)`)
	bothFollow(ingressAddress)
}

// takesOverManualRecord takes one record before the installation, and one after it.
func (s *spoke) takesOverManualRecord() {
	manual := func(label string) string {
		s.nsupdate(s.bind.Addr, "example.org", fmt.Sprintf("add %s.%s.example.org 60 A %s", label, s.procedureName(), otherHub))
		return s.request(label)
	}
	early := manual("early")
	defer s.keepsAnswering(s.bind.Addr, early)()
	s.writeViews()
	s.run("spokedns takeover --config=views.yaml " + s.documented(movingPage, "`(-- --txt-owner-id.*?)`") + " <<<y")
	s.install()
	s.resolves(early, hub)

	late := manual("late")
	s.publish("other")
	s.expectAnswer(s.bind.Addr, late, otherHub)
	s.run(s.documented(movingPage, "also run\\s`(.*?)`") + " -n dns <<<y")
	s.resolves(late, hub)
}

// movesToGatewayAPI writes the statuses that a Gateway's controller would.
func (s *spoke) movesToGatewayAPI() {
	const gatewayAddress = "93.184.215.30"
	crds, err := stack.GatewayAPICRDs("standard")
	s.must(err)
	s.run("kubectl apply --server-side --filename=" + crds + "/gateway.networking.k8s.io_{gateways,httproutes}.yaml")
	s.edit(valuesFile, "rewrite, target: hub, evenWithoutAddress: true", "keep", "network/external", s.namespace+"/external")
	s.install()
	www := s.request("www")
	s.resolves(www, ingressAddress)
	defer s.keepsAnswering(s.bind.Addr, www)()

	s.upgrade("[ingress, service]", "[ingress, gateway-httproute]",
		"addresses: public", s.documented(movingPage, "`(prefer: .*?)`")+"\n        addresses: public")
	s.apply("apiVersion: gateway.networking.k8s.io/v1\nkind: Gateway\nmetadata: {name: external}\n" +
		"spec: {gatewayClassName: public, listeners: [{name: http, port: 80, protocol: HTTP}]}")
	setStatus := func(object, status string) {
		s.kube("patch", object, "--subresource=status", "--type=merge", "--patch=status: "+status)
	}
	setStatus("gateway/external", "{addresses: [{value: "+gatewayAddress+"}]}")
	addRoute := func() {
		s.apply("apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: www}\n" +
			"spec: {parentRefs: [{name: external}], hostnames: [" + www + "]}")
		setStatus("httproute/www", `{parents: [{parentRef: {name: external}, controllerName: example.org/test, conditions: [{type: Accepted, `+
			`status: "True", reason: Accepted, message: "", observedGeneration: 1, lastTransitionTime: "2026-01-01T00:00:00Z"}]}]}`)
		s.resolves(www, gatewayAddress)
	}

	addRoute()
	s.kube("delete", "httproute/www")
	s.resolves(www, ingressAddress)
	addRoute()
	s.kube("delete", "ingress/www")
	s.resolves(s.request("after"), ingressAddress)
	s.expectAnswer(s.bind.Addr, www, gatewayAddress)
}

func (s *spoke) movesToNextCluster() {
	const rule = "evenWithoutAddress: true"
	// share returns the rule with the page's setting, whose priority is 20, for a given priority. The lowest number wins.
	share := func(priority string) string {
		return rule + ", " + strings.Replace(s.documented(movingPage, "`(share: .*?)`"), "20", priority, 1)
	}
	s.install()
	www := s.publish("www")
	old := s.publish("old")
	defer s.keepsAnswering(s.bind.Addr, www)()
	s.upgrade(rule, share("20"))
	s.awaitText("_shared."+www, "spoke-1")

	green := s.newSpoke(s.namespace+"-green", s.bind)
	defer green.remove()
	green.edit(valuesFile, "spoke-1", "green", hub, otherHub, rule, share("30"))
	green.install()
	green.request("www")
	s.awaitText("_shared."+www, "green")
	s.expectAnswer(s.bind.Addr, www, hub)
	green.upgrade(share("30"), share("10"))
	s.resolves(www, otherHub)

	s.follow("docs/operating.md", `(helm upgrade .*drain=true.*\n.*)`)
	s.expectAnswer(s.bind.Addr, old) // no address
	green.upgrade(share("10"), rule)
	s.requireAnswer(s.bind.Addr, "_shared."+www, "TXT")
	s.awaitText("_owner-a."+www, "owner=green")
}
