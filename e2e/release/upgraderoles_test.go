package release_test

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

// ownRoles is the namespace of a release with rbac.create: false, which keeps the roles of the earlier version.
const ownRoles = "own-roles"

const emissaryObjects = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: hosts.getambassador.io}
spec:
  group: getambassador.io
  names: {kind: Host, plural: hosts}
  scope: Namespaced
  versions:
    - {name: v3alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
---
apiVersion: v1
kind: Service
metadata: {name: emissary, namespace: default}
spec: {type: LoadBalancer, ports: [{port: 80}]}
`

// installWithOwnRoles adds the release in ownRoles. Its source is Emissary, for which the webhook can also read Services. The roles leave
// out that optional permission.
func (h *suite) installWithOwnRoles() {
	h.Helper()
	h.must(h.Apply(h.Context(), emissaryObjects))
	h.kubectl("default", "wait", "--for=condition=Established", "crd/hosts.getambassador.io")
	h.must(h.Address(h.Context(), "default", "service/emissary", "10.1.0.60"))
	h.must(h.Namespace(h.Context(), ownRoles))
	h.must(h.Secret(h.Context(), ownRoles, "tsig", map[string][]byte{"secret": []byte(h.Public.Key.Secret)}))

	scenario := release.Scenario{Namespace: ownRoles, Example: "bind-on-premises", Set: []string{
		`webhook.externalDNS.sources=["ambassador-host"]`,
		`webhook.secrets=[{"secretName":"tsig","mountPath":"/etc/tsig"}]`,
		`webhook.config.rails={"deleteAfter":"0s"}`,
		fmt.Sprintf(`webhook.backend.rfc2136.servers=[%q]`, h.Public.Addr),
		`webhook.backend.rfc2136.tls={"enabled":false,"caFile":""}`,
		`webhook.config.views.default.rules=[{"match":{"namespaces":["default"]},"action":"rewrite","target":"edge"}]`,
		fmt.Sprintf(`webhook.config.targets.edge.static=[%q]`, hub),
	}}
	rendered := h.helm(h.Args("template", scenario, "--show-only=charts/webhook/templates/rbac.yaml")...)
	roles := regexp.MustCompile(`(?m)^([A-Z]\w+: |level=).*`).ReplaceAllString(rendered, "") // without helm's messages, such as "Pulled:"
	const readServices = `- {apiGroups: [""], resources: [services], verbs: [get, list, watch]}`
	h.must(h.Apply(h.Context(), strings.Replace(roles, readServices, "", 1)))

	scenario.Set = append(scenario.Set, "webhook.rbac.create=false")
	h.helm(h.Args("install", scenario)...)
	h.scenarios[ownRoles], h.namespaces = scenario, append(h.namespaces, ownRoles)
	h.awaitReady(ownRoles)
}

// publishWithOwnRoles sets the name of the only Host, and waits until the release in ownRoles has published it.
func (h *suite) publishWithOwnRoles(host string) {
	h.Helper()
	h.must(h.Apply(h.Context(), fmt.Sprintf(`apiVersion: getambassador.io/v3alpha1
kind: Host
metadata: {name: web, namespace: default, annotations: {external-dns.ambassador-service: default/emissary}}
spec: {hostname: %s}
`, host)))
	h.awaitAnswer(h.Public.Addr, host, "A", hub)
}
