package release_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/spokedns/spokedns/e2e/release"
)

const (
	landscapePage            = "docs/landscape.md"
	forwardingPage           = "docs/landscape/forwarding.md"
	landscapeClustersPage    = "docs/landscape/joining.md"
	landscapePermissionsPage = "docs/landscape/external-dns.md"
	forwarding               = "dnsforwarding/corp"
	tokenSecret              = "secret/spokedns-corednsconfig-token"
)

func landscapeProcedures() []procedure {
	return []procedure{
		{"renew-kubeconfig", withLandscape((*landscapeTest).renewsKubeconfig)},
		{"retry-forwarding", withLandscape((*landscapeTest).retries)},
		{"interrupted-release", withLandscape((*landscapeTest).rollsBackInterruptedRelease)},
		{"orphan-cluster", withLandscape((*landscapeTest).orphansACluster)},
	}
}

// landscapeTest is a corednsconfig that manages its own cluster by a kubeconfig, and forwards a zone to BIND.
type landscapeTest struct {
	*terminal
	originalCorefile string // from before the procedure
}

const corednsconfigValues = `image: {repository: registry.example.org/spokedns/corednsconfig}
replicas: 1
fullnameOverride: dns-corednsconfig
sources: [Kubeconfig]
discover: 5s
resync: 30s
extraArgs: [--drift=5s]`

// withLandscape runs a procedure once the DNSForwarding is ready. No query for the cluster's own names may fail meanwhile.
func withLandscape(do func(*landscapeTest)) func(*suite) {
	return func(h *suite) {
		l := &landscapeTest{terminal: h.newTerminal("landscape"), originalCorefile: h.corefile()}
		if !h.isInstalled(l.namespace, "forwarding") {
			l.write(valuesFile, corednsconfigValues)
			l.runDocumented(forwardingPage, `(helm install forwarding .*)`)
		}

		lookups, err := h.Cluster.AskNames(h.Context(), h.lookupsProgram, minLookupsFlag)
		h.must(err)
		defer l.reset()
		defer h.describeFailure(l.namespace)
		l.useCertificate()
		l.applyForwarding()
		l.awaitState("Ready")

		do(l)
		h.expectNoFailures(h.procedureName(), h.stopLookups(lookups))
	}
}

// applyForwarding applies the page's DNSForwarding without its probes, changed to forward AddedZone to the public BIND.
func (l *landscapeTest) applyForwarding() {
	const exampleZones, exampleUpstreams = "corp.example.org, 18.172.in-addr.arpa", "10.0.0.53, 10.0.1.53"
	manifest := l.documented(forwardingPage, `(?s)(apiVersion: .*?)  probes:`)
	l.apply(l.replaced(manifest,
		replace("mode: Plan", "mode: Apply"),
		replace(exampleZones, release.AddedZone),
		replace(exampleUpstreams, `"`+l.Public.Addr+`"`)))
}

// ownForwarding adapts a command for the DNSForwarding of the tutorial to that of forwardingPage.
func ownForwarding() replacement { return replace("dnsforwarding landscape", forwarding) }

// reset removes what a procedure has left in the cluster.
func (l *landscapeTest) reset() {
	l.useCertificate()
	l.kubectlInNamespace("delete", forwarding, "--ignore-not-found", "--timeout="+waitTimeout.String())
	l.kubectl("kube-system", "delete", tokenSecret, "secret/spokedns-corednsconfig", "--ignore-not-found")
	l.restoreOriginalCorefile()
}

func (l *landscapeTest) restoreOriginalCorefile() {
	l.kubectl("kube-system", "patch", "configmap/coredns", fmt.Sprintf(`--patch={"data":{"Corefile":%q}}`, l.originalCorefile))
}

func (l *landscapeTest) awaitState(state string) {
	l.Helper()
	l.await("jsonpath={.status.clusters[0].state}="+state, forwarding)
}

// setKubeconfig writes the Secret with which corednsconfig reaches the cluster.
func (l *landscapeTest) setKubeconfig(text []byte) {
	const kubeconfigPlaceholder = "…"
	secret := l.documented(landscapeClustersPage, "(?s)(apiVersion: v1\nkind: Secret.*?)```")
	l.apply(l.replaced(secret,
		replace("namespace: dns", "namespace: "+l.namespace),
		replace(kubeconfigPlaceholder, fmt.Sprintf("%q", text))))
}

func (l *landscapeTest) useCertificate() {
	text, err := os.ReadFile(l.Cluster.Kubeconfig)
	l.must(err)
	l.setKubeconfig(text)
}

func (l *landscapeTest) useToken(token string) {
	config, err := clientcmd.LoadFromFile(l.Cluster.Kubeconfig)
	l.must(err)
	for user := range config.AuthInfos {
		config.AuthInfos[user] = &clientcmdapi.AuthInfo{Token: token}
	}
	text, err := clientcmd.Write(*config)
	l.must(err)
	l.setKubeconfig(text)
}

// renewsKubeconfig replaces a certificate by a token, which ends the alert. The rules are then removed with the token.
func (l *landscapeTest) renewsKubeconfig() {
	const runbook = "docs/runbooks/SpokednsForwardingCertificateExpires.md"
	const expiryMetric = "certificate_expiry_timestamp_seconds{"

	// The runbook's commands show when the certificate expires: in the metrics, and in the kubeconfig.
	l.expectContains(l.askLeader(runbook), expiryMetric)
	l.expectContains(l.runDocumented(runbook, `\$ (kubectl .* get secret (?:.*\\\n)*.*)`), "notAfter=")

	// The pages' commands create a ServiceAccount and a Secret for its token, and print the token.
	l.addProgram("corednsconfig", "corednsconfig")
	l.runDocumented(landscapePermissionsPage, `(corednsconfig rights \| .*)`)
	currentContext := replace(`--context "$cluster" `, "")
	l.runDocumented(landscapePage, `(?s)(kubectl --context \S+ -n kube-system apply .*?\nEND)`, currentContext)
	l.kubectl("kube-system", "wait", "--for=jsonpath={.data.token}", tokenSecret, "--timeout="+waitTimeout.String())
	token := l.runDocumented(landscapePage, `token=\$\((.*)\)`, currentContext)
	l.useToken(token)
	l.eventually(func(context.Context) error {
		metrics := l.kubectlInNamespace("get", "--raw", "/api/v1/namespaces/landscape/services/dns-corednsconfig:http/proxy/metrics")
		if strings.Contains(metrics, expiryMetric) {
			return errors.New("the certificate is still reported")
		}
		return nil
	})

	l.runDocumented(landscapeClustersPage, `(kubectl delete dnsforwarding .*)`, ownForwarding(),
		replace("delete", "delete --timeout="+waitTimeout.String()))
	if l.corefile() != l.originalCorefile {
		l.Error("the Corefile is not restored")
	}
}

// retries removes the forwarding rules from the Corefile until corednsconfig gives up. The retry annotation makes it write them again.
func (l *landscapeTest) retries() {
	l.eventually(func(context.Context) error {
		l.restoreOriginalCorefile()
		if state := l.kubectlInNamespace("get", forwarding, "--output=jsonpath={.status.clusters[0].state}"); state != "Conflict" {
			return fmt.Errorf("the cluster is %s, want Conflict", state)
		}
		return nil
	})
	l.runDocumented(forwardingPage, `(kubectl annotate dnsforwarding .*)`)
	l.awaitState("Ready")
	l.expectContains(l.corefile(), release.AddedZone)
}

// externalDNSPatch makes a DNSForwarding install external-dns in its clusters. The arguments are a zone and the address of its BIND.
const externalDNSPatch = `spec:
  externalDNS:
    installs:
      - secrets: [{source: tsig, target: tsig}]
        values:
          image: {repository: registry.example.org/spokedns/webhook}
          secrets: [{secretName: tsig, mountPath: /etc/tsig}]
          externalDNS: {sources: [ingress], txtOwnerId: spoke-1, policy: upsert-only}
          config:
            views:
              - name: public
                addresses: [public, private]
                zones: [%s]
                rules: [{action: keep}]
                backend:
                  rfc2136:
                    servers: [%q]
                    tsig: {name: externaldns, secretFile: /etc/tsig/secret}`

// rollsBackInterruptedRelease kills helm while it upgrades the external-dns that corednsconfig has installed.
func (l *landscapeTest) rollsBackInterruptedRelease() {
	const name = "external-dns" // of the release and its namespace
	awaitReason := func(reason string) {
		l.Helper()
		l.awaitOutput(`"reason":"`+reason, "get", forwarding, `--output=jsonpath={.status.clusters[0].conditions[?(@.type=="ExternalDNS")]}`)
	}
	l.must(l.Secret(l.Context(), l.namespace, "tsig", map[string][]byte{"secret": []byte(l.Public.Key.Secret)}))
	l.kubectlInNamespace("patch", forwarding, "--type=merge", "--patch="+fmt.Sprintf(externalDNSPatch, release.AddedZone, l.Public.Addr))
	awaitReason("Installed")

	ctx, kill := context.WithCancel(l.Context())
	defer kill()
	go func() {
		// helm waits for a pod that no node can run, and fails when it is killed.
		_, _ = l.Helm(ctx, "upgrade", name, l.dir+"/charts/webhook", "--namespace", name,
			"--reuse-values", "--set=nodeSelector.node=missing", "--no-hooks", "--force-conflicts", "--wait")
	}()
	l.awaitOutput("Pending", "get", "pods", "--namespace", name)
	kill()
	awaitReason("Busy")

	// After the runbook's rollback, the release publishes names again.
	l.runDocumented("docs/runbooks/SpokednsForwardingExternalDNSFails.md", "`(helm rollback.*?)`")
	awaitReason("Installed")
	l.applyIngress("rolled-back", "public", "rolled-back."+release.AddedZone, ingressAddress)
	l.requireAnswer(l.Public.Addr, "rolled-back."+release.AddedZone, "A", ingressAddress)
}

// orphansACluster deletes the DNSForwarding while its cluster is unreachable. The deletion finishes, and the cluster keeps the rules.
func (l *landscapeTest) orphansACluster() {
	l.useToken("revoked")
	l.awaitState("Unreachable")
	l.runDocumented(landscapeClustersPage, `(kubectl delete dnsforwarding .*)`, ownForwarding(), replace("delete", "delete --wait=false"))
	l.runDocumented(landscapeClustersPage, `(kubectl patch dnsforwarding .*)`, ownForwarding()) // shortens spec.orphanAfter
	l.await("delete", forwarding)
	l.awaitOutput("Orphaned", "get", "events", "--all-namespaces", "--field-selector=involvedObject.kind=DNSForwarding")
	l.expectContains(l.corefile(), release.AddedZone)
}
