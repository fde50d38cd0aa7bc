package release_test

import (
	"fmt"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	quickstartPage = "docs/quickstart.md"
	installPage    = "docs/install.md"
	valuesFile     = "my-values.yaml"
	ingressAddress = "93.184.215.20"
)

// spoke is the installation of docs/quickstart.md, with the usual public names and heartbeats. It reads only its own namespace, and so
// stands for a cluster.
type spoke struct {
	*terminal
	bind *stack.Named
}

// withSpoke prepares a spoke that has a BIND to itself.
func withSpoke(do func(*spoke)) func(*suite) {
	return func(h *suite) {
		s := h.newSpoke(h.procedureName(), h.newBIND("public"))
		defer s.remove()
		do(s)
	}
}

// newSpoke creates the namespace, the Secret and the values.
func (h *suite) newSpoke(namespace string, bind *stack.Named) *spoke {
	s := &spoke{terminal: h.newTerminal(namespace), bind: bind}
	s.addProgram("spokedns", "webhook")
	s.useKey(bind.Key)
	s.run("cp charts/spokedns/examples/hub-and-spoke-bind.yaml " + valuesFile)
	s.edit(valuesFile,
		replace("192.0.2.53:53", bind.Addr),
		replace("  externalDNS: {txtOwnerId: spoke-1}\n",
			"  externalDNS:\n    namespace: "+namespace+"\n    txtOwnerId: spoke-1\n  config:\n    rails: {deleteAfter: 1s}\n"))

	// The page's two commands create the namespace and the key's Secret.
	s.runDocumented(quickstartPage, `(kubectl create namespace .*\n.*)`,
		replace("create namespace dns", "create namespace "+namespace),
		replace("externaldns.key", "tsig.key"))
	s.runDocumented(installPage, `(helm dependency build .*)`)
	return s
}

func (s *spoke) install() {
	s.Helper()
	s.runDocumented(installPage, `(helm install .*)`)
}

// upgrade edits the values, and applies them.
func (s *spoke) upgrade(replacements ...replacement) {
	s.Helper()
	s.edit(valuesFile, replacements...)
	s.runDocumented(upgradingPage, `(helm upgrade .*\n.* rollout status .*)`)
}

// uninstall returns when the webhook has stopped.
func (s *spoke) uninstall() {
	s.run("helm uninstall " + release.Release + " --namespace " + s.namespace + " " + untilPodsAreGone)
}

func (s *spoke) remove() {
	s.describeFailure(s.namespace)
	s.kubectlInNamespace("delete", "namespace", s.namespace, "--wait=false")
}

// createIngress creates an Ingress, and returns its host.
func (s *spoke) createIngress(label string) string {
	s.Helper()
	host := label + "." + s.procedureName() + ".example.org"
	s.kubectlInNamespace("create", "ingress", label, "--class=public", "--rule="+host+"/*=web:80")
	s.must(s.Address(s.Context(), s.namespace, "ingress/"+label, ingressAddress))
	return host
}

// publish is like createIngress, and waits until the host has the hub's address.
func (s *spoke) publish(label string) string {
	s.Helper()
	host := s.createIngress(label)
	s.awaitAddress(host, hub)
	return host
}

func (s *spoke) awaitAddress(host string, addresses ...string) {
	s.Helper()
	s.requireAnswer(s.bind.Addr, host, "A", addresses...)
}

// awaitDeleted waits until the host has no address.
func (s *spoke) awaitDeleted(host string) {
	s.Helper()
	s.awaitAddress(host)
}

// writeViews writes the configuration for commands that run outside the cluster.
func (s *spoke) writeViews() {
	s.write("views.yaml", fmt.Sprintf(`views:
  - name: public
    zones: [example.org]
    ttl: 10m
    rules: [{action: keep}]
    backend:
      rfc2136:
        servers: [%q]
        tsig: {name: externaldns, secretFile: %s/tsig.key}
`, s.bind.Addr, s.dir))
}
