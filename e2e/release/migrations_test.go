package release_test

import (
	"fmt"
	"net"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

// nextContainerArg starts another item in the args of the example's Deployments.
const nextContainerArg = "\n            - "

// answerYes, at the end of a shell command, confirms the command's question.
const answerYes = " <<<y"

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

// prepareExternalDNS creates the Secret and the permissions for the example's Deployment "public" or "internal".
// It returns the Deployment's manifest, changed to read this namespace and to write to bind.
func (s *spoke) prepareExternalDNS(name string, bind *stack.Named) string {
	host, port, err := net.SplitHostPort(bind.Addr)
	s.must(err)
	s.must(s.Secret(s.Context(), s.namespace, "tsig-"+name, map[string][]byte{"secret": []byte(bind.Key.Secret)}))
	s.kubectlInNamespace("create", "rolebinding", name, "--clusterrole=view", "--serviceaccount="+s.namespace+":default")

	// A Deployment in the file has apiVersion, kind and metadata on one line each, and then an indented spec.
	deploymentPattern := `(apiVersion.*\n.*\n.*external-dns-` + name + `.*\nspec:(?:\n .*)+)`
	manifest := s.documented("docs/examples/two-releases.yaml", deploymentPattern)
	hostFlag := regexp.MustCompile(`-host=.*`).FindString(manifest)
	return s.replaced(manifest,
		replace(hostFlag, "-host="+host),
		replace("-port=53", "-port="+port),
		replace("namespace: dns", "namespace: "+s.namespace),
		replace("- --policy=sync", "- --policy=sync"+nextContainerArg+"--interval=2s"+nextContainerArg+"--namespace="+s.namespace))
}

// replacesExternalDNS switches to spokedns and back. Each of them must update the names of the other.
func (s *spoke) replacesExternalDNS() {
	deployment := s.prepareExternalDNS("public", s.bind)
	s.apply(s.replaced(deployment, replace("external-dns-public", "external-dns")))
	www := s.createIngress("www")
	s.awaitAddress(www, ingressAddress)
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()

	// spokedns takes the place of external-dns, with the same owner ID and prefix. Its rules publish the hub's address.
	s.writeViews()
	s.expectContains(s.runDocumented(existingRecordsPage, `(spokedns plan --config.*)`), "Nothing to do")
	s.kubectlInNamespace("scale", "deploy/external-dns", "--replicas=0")
	s.edit(valuesFile,
		replace("txtOwnerId: spoke-1", "txtOwnerId: public\n    txtPrefix: public-%{record_type}.\n    txtWildcardReplacement: ''"))
	s.install()
	s.awaitAddress(www, hub)
	added := s.publish("added")

	// external-dns returns, and also updates the name that spokedns has created.
	s.uninstall()
	s.kubectlInNamespace("scale", "deploy/external-dns", "--replicas=1")
	s.awaitAddress(www, ingressAddress)
	s.awaitAddress(added, ingressAddress)
}

// replacesTwoReleases runs the commands that convert prints, and goes back. The old instances are Deployments without a chart.
func (s *spoke) replacesTwoReleases() {
	const movedAddress = "93.184.215.21"
	const guide = "docs/migrate/external-dns.md"
	internalBIND := s.newBIND("internal")
	internalDeployment := s.prepareExternalDNS("internal", internalBIND)
	publicDeployment := s.prepareExternalDNS("public", s.bind)
	s.apply(publicDeployment + "\n---\n" + internalDeployment)
	www := s.createIngress("www")
	moveAndAwaitBothServers := func(address string) {
		s.Helper()
		s.must(s.Address(s.Context(), s.namespace, "ingress/www", address))
		s.awaitAddress(www, address)
		s.requireAnswer(internalBIND.Addr, www, "A", address)
	}
	moveAndAwaitBothServers(ingressAddress)
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()
	internalClient := s.startQuerying(internalBIND.Addr, www)
	defer internalClient.stopAndExpectNoFailures()

	// convert writes the values, and prints the commands of the migration.
	steps := s.runDocumented(guide, `(spokedns convert --like=deployment.*\n.*)`)
	indentedCommand := regexp.MustCompile(`(?m)^    (helm|kubectl) .*`)
	for _, command := range indentedCommand.FindAllString(steps, -1) {
		s.run(command + answerYes)
	}
	s.awaitReady(s.namespace)
	moveAndAwaitBothServers(movedAddress)
	s.expectContains(s.runDocumented(guide, `(spokedns explain .*)`, replace("www.example.org", www)), movedAddress)

	// The way back: the internal instance gets the owner ID and prefix of the public one, and both are scaled up again.
	s.runDocumented(guide, `(helm uninstall .*)`, replace("uninstall", "uninstall "+untilPodsAreGone))
	s.apply(s.replaced(internalDeployment,
		replace("--txt-owner-id=internal", "--txt-owner-id=public"+nextContainerArg+"--txt-prefix=public-%{record_type}.")))
	s.runDocumented(guide, `(kubectl .* --replicas=1)`)
	moveAndAwaitBothServers(ingressAddress)
}

// takesOverManualRecord takes one record before the installation, and one after it.
func (s *spoke) takesOverManualRecord() {
	addRecordAndIngress := func(label string) string {
		s.nsupdate(s.bind.Addr, "example.org", fmt.Sprintf("add %s.%s.example.org 60 A %s", label, s.procedureName(), otherHub))
		return s.createIngress(label)
	}
	early := addRecordAndIngress("early")
	client := s.startQuerying(s.bind.Addr, early)
	defer client.stopAndExpectNoFailures()
	s.writeViews()
	s.run(s.documented(existingRecordsPage, `(spokedns takeover .* -- --txt-owner-id.*)`) + answerYes)
	s.install()
	s.awaitAddress(early, hub)

	// The manual record keeps its address until the takeover.
	late := addRecordAndIngress("late")
	s.publish("other") // shows that a synchronization has run
	s.expectAnswer(s.bind.Addr, late, otherHub)
	takeover := s.documented(existingRecordsPage, `\$ (spokedns takeover) --yes`)
	s.run(takeover + " -n dns" + answerYes)
	s.awaitAddress(late, hub)
}

// movesToGatewayAPI moves a name from an Ingress to an HTTPRoute.
func (s *spoke) movesToGatewayAPI() {
	const gatewayAddress = "93.184.215.30"
	crds, err := stack.GatewayAPICRDs("standard")
	s.must(err)
	s.run("kubectl apply --server-side --filename=" + crds + "/gateway.networking.k8s.io_{gateways,httproutes}.yaml")

	// Without customIP, the answer shows whether the address is that of the Ingress or of the Gateway.
	s.edit(valuesFile,
		replace("customIP:", "# customIP:"),
		replace("network/external", s.namespace+"/external"))
	s.install()
	www := s.createIngress("www")
	s.awaitAddress(www, ingressAddress)
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()

	preferRoutes := s.documented("docs/migrate/move.md", "`(prefer: .*?)`") // prefer: [httproute, grpcroute, ingress]
	s.upgrade(
		replace("  externalDNS:\n", "  externalDNS:\n    sources: [ingress, gateway-httproute]\n"),
		replace("  config:\n", "  config:\n    views: {default: {"+preferRoutes+"}}\n"))
	s.createGateway(gatewayAddress)

	// The route wins over the Ingress as long as it exists.
	s.createAcceptedRoute(www)
	s.awaitAddress(www, gatewayAddress)
	s.kubectlInNamespace("delete", "httproute/www")
	s.awaitAddress(www, ingressAddress)
	s.createAcceptedRoute(www)
	s.awaitAddress(www, gatewayAddress)

	// Deleting the Ingress changes nothing.
	s.kubectlInNamespace("delete", "ingress/www")
	s.awaitAddress(s.createIngress("after"), ingressAddress) // shows that a synchronization has run
	s.expectAnswer(s.bind.Addr, www, gatewayAddress)
}

// createGateway creates the Gateway "external", with the status that its controller would write.
func (s *spoke) createGateway(address string) {
	s.apply(`apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: external}
spec:
  gatewayClassName: public
  listeners:
    - {name: http, port: 80, protocol: HTTP}`)
	s.patchStatus("gateway/external", "{addresses: [{value: "+address+"}]}")
}

// createAcceptedRoute creates the HTTPRoute "www", with the status that the Gateway's controller would write.
func (s *spoke) createAcceptedRoute(host string) {
	s.apply(fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: www}
spec:
  parentRefs: [{name: external}]
  hostnames: [%s]`, host))
	s.patchStatus("httproute/www", `
  parents:
    - parentRef: {name: external}
      controllerName: example.org/test
      conditions:
        - type: Accepted
          status: "True"
          reason: Accepted
          message: ""
          observedGeneration: 1
          lastTransitionTime: "2026-01-01T00:00:00Z"`)
}

func (s *spoke) patchStatus(object, status string) {
	s.kubectlInNamespace("patch", object, "--subresource=status", "--type=merge", "--patch=status: "+status)
}

// movesToNextCluster moves www from the cluster spoke-1, which publishes hub, to the cluster green, which publishes otherHub.
// While both share the name, the cluster with the lowest priority number has its address in the answer.
func (s *spoke) movesToNextCluster() {
	const notShared = "  config:\n"                                        // the test inserts the rule below this key
	rule := s.documented("docs/migrate/move.md", `- (\{match: .*share.*)`) // with priority: 20
	sharedWithPriority := func(priority string) string {
		return notShared + "    views: {default: {rules: [" + strings.Replace(rule, "20", priority, 1) + "]}}\n"
	}
	s.install()
	www := s.publish("www")
	old := s.publish("old")
	client := s.startQuerying(s.bind.Addr, www)
	defer client.stopAndExpectNoFailures()

	// spoke-1 shares its names.
	s.upgrade(replace(notShared, sharedWithPriority("20")))
	s.awaitTXT("_shared."+www, "spoke-1")

	// green joins without changing the answer, and then takes precedence.
	green := s.newSpoke(s.namespace+"-green", s.bind)
	defer green.remove()
	green.edit(valuesFile,
		replace("spoke-1", "green"),
		replace(hub, otherHub),
		replace(notShared, sharedWithPriority("30")))
	green.install()
	green.createIngress("www")
	s.awaitTXT("_shared."+www, "green")
	s.expectAnswer(s.bind.Addr, www, hub)
	green.upgrade(replace(sharedWithPriority("30"), sharedWithPriority("10")))
	s.awaitAddress(www, otherHub)

	// spoke-1 is drained and uninstalled, which deletes the name that only it had.
	s.runDocumented("docs/upgrading.md", `(helm upgrade .*drain=true.*\n.*)`)
	s.expectNoAddress(s.bind.Addr, old)

	// green stops sharing, and becomes the only owner.
	green.upgrade(replace(sharedWithPriority("10"), notShared))
	s.requireNoRecords(s.bind.Addr, "_shared."+www, "TXT")
	s.awaitTXT("_owner-a."+www, "owner=green")
}
