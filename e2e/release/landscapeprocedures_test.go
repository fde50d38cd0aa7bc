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
	landscapePage = "docs/landscape.md"
	forwarding    = "dnsforwarding/landscape"
	tokenSecret   = "secret/spokedns-corednsconfig-token"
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

func withLandscape(do func(*landscapeTest)) func(*suite) {
	return func(h *suite) {
		l := &landscapeTest{terminal: h.newTerminal("landscape"), originalCorefile: h.corefile()}
		if !h.isInstalled(l.namespace, "forwarding") {
			l.write(valuesFile, "image: {repository: registry.example.org/spokedns/corednsconfig}\n"+
				"replicas: 1\nfullnameOverride: dns-corednsconfig\nsources: [Kubeconfig]\ndiscover: 5s\nresync: 30s\nextraArgs: [--drift=5s]")
			l.follow(landscapePage, `(helm install forwarding .*)`)
		}

		lookups, err := h.Cluster.AskNames(h.Context(), h.lookupsProgram, minLookupsFlag)
		h.must(err)
		defer l.reset()
		defer h.describeFailure(l.namespace)
		l.useCertificate()
		l.apply(h.replaced(h.documented(landscapePage, `(?s)(apiVersion: .*?)  probes:`),
			"openmcp.cluster, 18.172.in-addr.arpa", release.AddedZone, "10.0.0.53, 10.0.1.53", `"`+h.Public.Addr+`"`))
		l.awaitState("Ready")

		do(l)
		h.expectNoFailures(h.procedureName(), h.stopLookups(lookups))
	}
}

// reset removes what a procedure has left in the cluster.
func (l *landscapeTest) reset() {
	l.useCertificate()
	l.kube("delete", forwarding, "--ignore-not-found", "--timeout="+waitTimeout.String())
	l.kubectl("kube-system", "delete", tokenSecret, "secret/spokedns-corednsconfig", "--ignore-not-found")
	l.deleteRules()
}

func (l *landscapeTest) deleteRules() {
	l.kubectl("kube-system", "patch", "configmap/coredns", fmt.Sprintf(`--patch={"data":{"Corefile":%q}}`, l.originalCorefile))
}

func (l *landscapeTest) awaitState(state string) {
	l.Helper()
	l.await("jsonpath={.status.clusters[0].state}="+state, forwarding)
}

func (l *landscapeTest) setKubeconfig(text []byte) {
	l.apply(l.replaced(l.documented(landscapePage, "(?s)(apiVersion: v1\nkind: Secret.*?)```"),
		"namespace: dns", "namespace: "+l.namespace, "…", fmt.Sprintf("%q", text)))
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
	const series = "certificate_expiry_timestamp_seconds{"
	l.contains(l.follow(runbook, `\$ (kubectl get --raw .*)`), series)
	l.contains(l.follow(runbook, `\$ (kubectl .* get secret .*)`), "notAfter=")

	l.addProgram("corednsconfig", "corednsconfig")
	l.follow(landscapePage, `(corednsconfig rights \| .*)`)
	l.follow(landscapePage, `(?s)(kubectl -n kube-system create .*? END)`)
	l.kubectl("kube-system", "wait", "--for=jsonpath={.data.token}", tokenSecret, "--timeout="+waitTimeout.String())
	l.useToken(l.follow(landscapePage, `(kubectl -n kube-system get secret .*)`))
	l.eventually(func(context.Context) error {
		if strings.Contains(l.kube("get", "--raw", "/api/v1/namespaces/landscape/services/dns-corednsconfig:http/proxy/metrics"), series) {
			return errors.New("the certificate is still reported")
		}
		return nil
	})

	l.follow(landscapePage, `(kubectl delete dnsforwarding .*)`, "delete", "delete --timeout="+waitTimeout.String())
	if l.corefile() != l.originalCorefile {
		l.Error("the Corefile is not restored")
	}
}

// retries deletes the rules until corednsconfig stops restoring them.
func (l *landscapeTest) retries() {
	l.eventually(func(context.Context) error {
		l.deleteRules()
		if state := l.kube("get", forwarding, "--output=jsonpath={.status.clusters[0].state}"); state != "Conflict" {
			return fmt.Errorf("the cluster is %s, want Conflict", state)
		}
		return nil
	})
	l.follow(landscapePage, `(kubectl annotate dnsforwarding .*)`)
	l.awaitState("Ready")
	l.contains(l.corefile(), release.AddedZone)
}

// rollsBackInterruptedRelease kills helm while it upgrades the release of corednsconfig.
func (l *landscapeTest) rollsBackInterruptedRelease() {
	const name = "external-dns" // of the release and its namespace
	awaitReason := func(reason string) {
		l.Helper()
		l.awaitOutput(`"reason":"`+reason, "get", forwarding, `--output=jsonpath={.status.clusters[0].conditions[?(@.type=="ExternalDNS")]}`)
	}
	l.must(l.Secret(l.Context(), l.namespace, "tsig", map[string][]byte{"secret": []byte(l.Public.Key.Secret)}))
	l.kube("patch", forwarding, "--type=merge", fmt.Sprintf(`--patch=spec: {externalDNS: {installs: [{
  secrets: [{source: tsig, target: tsig}],
  values: {
    image: {repository: registry.example.org/spokedns/webhook},
    secrets: [{secretName: tsig, mountPath: /etc/tsig}],
    externalDNS: {sources: [ingress], txtOwnerId: spoke-1, policy: upsert-only},
    config: {views: [{name: public, zones: [%s], rules: [{action: keep}],
      backend: {rfc2136: {servers: [%q], tsig: {name: externaldns, secretFile: /etc/tsig/secret}}}}]}}}]}}`,
		release.AddedZone, l.Public.Addr))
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
	l.follow("docs/runbooks/SpokednsForwardingExternalDNSFails.md", "`(helm rollback.*?)`")
	awaitReason("Installed")
	l.ingress("rolled-back", "public", "rolled-back."+release.AddedZone, ingressAddress)
	l.requireAnswer(l.Public.Addr, "rolled-back."+release.AddedZone, "A", ingressAddress)
}

// orphansACluster shortens a removal that waits for a cluster.
func (l *landscapeTest) orphansACluster() {
	l.useToken("revoked")
	l.awaitState("Unreachable")
	l.follow(landscapePage, `(kubectl delete dnsforwarding .*)`, "delete", "delete --wait=false")
	l.follow(landscapePage, `(kubectl patch dnsforwarding .*)`)
	l.await("delete", forwarding)
	l.awaitOutput("Orphaned", "get", "events", "--all-namespaces", "--field-selector=involvedObject.kind=DNSForwarding")
	l.contains(l.corefile(), release.AddedZone)
}
