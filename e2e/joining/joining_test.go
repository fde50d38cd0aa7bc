// Package joining tests how clusters join and leave a landscape, with the compiled corednsconfig, real API servers, etcd and CoreDNS.
// No pods run here; package uses has a landscape with pods.
package joining

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/centertest"
)

// center adds members to a centertest.Center.
type center struct{ *centertest.Center }

// landscape is a center with its members, by subdomain. east and west have API servers of their own.
type landscape struct {
	*center
	members map[string]member
}

func kubeconfigLabel() map[string]string { return map[string]string{v1alpha1.KubeconfigLabel: "true"} }

// The DNSForwarding is created once, and never edited.
func TestTwentyClustersJoinAndOneLeaves(t *testing.T) {
	c := &center{centertest.Start(t)}
	c.StartController("--discover=1s", "--resync=20s")
	l := landscape{c, map[string]member{"east": c.startMember("east"), "west": c.startMember("west")}}
	c.reportPodsAsReady(c.API)
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"no credential is given before etcd has authentication", l.waitsForSetup},
		{"twenty clusters join", l.twentyJoin},
		{"a credential writes only its own subdomain", l.writesOnlyOwnSubdomain},
		{"only the cluster stores the key of its credential", l.storesKeyOnlyInCluster},
		{"sources follow the APIs of a cluster", l.addsSources},
		{"no subdomain is given twice", l.refusesSubdomains},
		{"central-setup keeps the users, and refuses their zones", l.survivesSetup},
		{"a rebuilt etcd gets the users and names again", l.survivesRebuild},
		{"a replaced cluster loses its credential", l.revokesReplacedCluster},
		{"a deleted credential is replaced, and so are the pods", l.replacesDeletedCredential},
		{"a deleted credential is revoked although the cluster gets no new one", l.revokesWhileRefused},
		{"a renamed Secret keeps its names and its credential", l.survivesRename},
		{"a lost or restored ConfigMap changes no credential", l.survivesLostConfigMap},
		{"a deleted cluster loses its names and its credential", l.oneLeaves},
	} {
		t.Log(step.name)
		step.do()
	}
}

func (l landscape) subdomains() []string { return slices.Sorted(maps.Keys(l.members)) }

// forwarding returns the DNSForwarding of the manual, with a shorter timeout and the members' namespace.
func (c *center) forwarding() string {
	return strings.NewReplacer("orphanAfter: 5m", "orphanAfter: 30s", "namespace: spokedns-external-dns", "namespace: "+releaseNamespace).
		Replace(c.Forwarding())
}

func (l landscape) waitsForSetup() {
	forwarding := l.forwarding()
	l.Must(l.API.ApplyYAML(l.Context(), forwarding))
	rights := l.Command("rights", "--forwarding", stack.TempFile(l.T, "forwarding.yaml", []byte(forwarding)))
	l.Must(l.members["west"].api.ApplyYAML(l.Context(), rights))
	l.addSecret("west", l.members["west"], kubeconfigLabel())
	l.awaitCondition("kubeconfig/dns/west", "JoinFailed", "run central-setup")
	l.MustSetup()
}

func (l landscape) twentyJoin() {
	l.addCluster("project-a", "east", l.members["east"])
	for i := len(l.members); i < 20; i++ {
		name := fmt.Sprint("c", i)
		l.members[name] = l.simulateMember(i)
		l.addSecret(name, l.members[name], kubeconfigLabel())
	}
	l.AwaitUsers(l.subdomains())
	l.Eventually(func(ctx context.Context) error {
		status, err := l.status(ctx)
		installed := meta.FindStatusCondition(status.Conditions, v1alpha1.ExternalDNSInstalled)
		if err == nil && (installed == nil || installed.Status != metav1.ConditionTrue || len(status.Clusters) != len(l.members)) {
			err = fmt.Errorf("%d clusters: %v", len(status.Clusters), installed)
		}
		return err
	})
}

func (l landscape) writesOnlyOwnSubdomain() {
	for own, m := range l.members {
		credential := l.credentialOf(m)
		l.Must(l.Publish(credential, own))
		l.AwaitAnswer("app."+own, "10.1.0.4")
		for _, other := range []string{"c2", "c19", "east", "listed", "dns", own + "0"} {
			if other != own {
				l.wantDenied(credential, other)
			}
		}
	}
	l.AwaitAnswer("east") // the subdomain itself does not have the addresses of its names
}

func (l landscape) wantDenied(credential map[string][]byte, subdomain string) {
	l.Helper()
	if err := l.Publish(credential, subdomain); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		l.Errorf("a write to %s: %v, want that it is denied", subdomain, err)
	}
}

func (l landscape) storesKeyOnlyInCluster() {
	east := l.members["east"]
	partOfKey := strings.Split(string(l.credentialOf(east)["tls.key"]), "\n")[1] // the line after the header of PEM
	holdersIn := func(api *stack.APIServer) (holders []string) {
		secrets, err := api.Clientset.CoreV1().Secrets(metav1.NamespaceAll).List(l.Context(), metav1.ListOptions{})
		l.Must(err)
		for _, s := range secrets.Items {
			if strings.Contains(fmt.Sprintf("%s", s.Data), partOfKey) {
				holders = append(holders, "Secret "+s.Name)
			}
		}
		configMaps, err := api.Clientset.CoreV1().ConfigMaps(metav1.NamespaceAll).List(l.Context(), metav1.ListOptions{})
		l.Must(err)
		for _, cm := range configMaps.Items {
			if strings.Contains(fmt.Sprint(cm.Data), partOfKey) {
				holders = append(holders, "ConfigMap "+cm.Name)
			}
		}
		return holders
	}
	inCluster, atCenter := holdersIn(east.api), holdersIn(l.API)
	if !slices.Equal(inCluster, []string{"Secret " + v1alpha1.CredentialSecret}) || len(atCenter) > 0 {
		l.Errorf("the key is in %q of the cluster and in %q of the center, want only the cluster's credential", inCluster, atCenter)
	}
}

func (l landscape) addsSources() {
	east := l.members["east"]
	l.awaitSources(east, "ingress service")
	crds, err := stack.GatewayAPICRDs("standard")
	l.Must(err)
	const prefix = "gateway.networking.k8s.io_"
	l.Must(east.api.ApplyCRDs(l.Context(), filepath.Join(crds, prefix+"gateways.yaml"), filepath.Join(crds, prefix+"httproutes.yaml")))
	l.awaitSources(east, "ingress service gateway-httproute")
	l.awaitSources(l.members["west"], "ingress service")
}

func (l landscape) refusesSubdomains() {
	second := l.simulateMember(30)
	l.addCluster("project-b", "east", second)
	refused := map[string]string{"listed": "must not overlap listed.openmcp.cluster", "dns": "neither dns nor any", "x.east": "a DNS label"}
	for i, name := range slices.Sorted(maps.Keys(refused)) {
		l.addSecret(name, l.simulateMember(31+i), kubeconfigLabel())
	}
	for name, why := range refused {
		l.awaitCondition("kubeconfig/dns/"+name, "SubdomainRefused", why)
	}
	l.awaitCondition("openmcp/project-b/east", "SubdomainRefused", "openmcp/project-a/east has it")
	l.AwaitUsers(l.subdomains())

	l.Must(l.API.ApplyYAML(l.Context(), fmt.Sprintf(clusterObject, "project-b", "east", v1alpha1.SubdomainLabel+": east-b")))
	l.members["east-b"] = second
	l.Must(l.Publish(l.credentialOf(second), "east-b"))
	l.wantDenied(l.credentialOf(second), "east")
}

func (l landscape) survivesSetup() {
	l.MustSetup()
	l.Must(l.Publish(l.credentialOf(l.members["west"]), "west"))

	l.List("listed", "west") // without the first, the refused cluster of that name could join
	if out, err := l.Setup(); err == nil || !strings.Contains(out, "outside the subdomain of the joined cluster west") {
		l.Errorf("central-setup with the zone of a joined cluster: %v\n%s", err, out)
	}
	l.List("listed")
	l.MustSetup()
	l.AwaitUsers(l.subdomains())
	l.AwaitAnswer("app.west", "10.1.0.4")
}

const webhookConfig = `views:
  - name: internal
    zones: [west.openmcp.cluster]
    backend: {etcd: {endpoints: [%[1]q], tls: {caFile: %[2]s/ca.crt, certFile: %[2]s/tls.crt, keyFile: %[2]s/tls.key}}}
    rules: [{action: keep}]
`

const ingress = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %[1]s, namespace: default}
spec: {rules: [{host: %[1]s.west.openmcp.cluster}]}
status: {loadBalancer: {ingress: [{ip: 10.2.0.8}]}}
`

func (l landscape) survivesRebuild() {
	west := l.members["west"]
	credentials := map[string]map[string][]byte{}
	for subdomain, m := range l.members {
		credentials[subdomain] = l.credentialOf(m)
	}
	l.Mount("west-credential", credentials["west"])
	webhook, err := l.Stack.Webhook(l.Context(), stack.WebhookConfig{
		ConfigYAML: fmt.Sprintf(webhookConfig, l.EtcdURL(), l.Path("west-credential")), Cluster: west.api,
	})
	l.Must(err)
	_, err = l.Stack.ExternalDNS(l.Context(), stack.ExternalDNSConfig{Cluster: west.api, WebhookURL: webhook.API})
	l.Must(err)
	l.Must(west.api.ApplyYAML(l.Context(), fmt.Sprintf(ingress, "before")))
	l.AwaitAnswer("before.west", "10.2.0.8")

	l.Etcd.Kill()
	l.StartEmptyEtcd()
	l.MustSetup()
	l.AwaitUsers(l.subdomains())
	l.AwaitAnswer("app.west") // no program publishes this name again
	for subdomain, credential := range credentials {
		l.Eventually(func(context.Context) error { return l.Publish(credential, subdomain) })
	}
	l.wantDenied(credentials["west"], "east")
	l.Must(west.api.ApplyYAML(l.Context(), fmt.Sprintf(ingress, "after")))
	l.AwaitAnswer("after.west", "10.2.0.8")
	l.AwaitAnswer("before.west", "10.2.0.8")
}

func (l landscape) revokesReplacedCluster() {
	former := l.credentialOf(l.members["c2"])
	l.members["c2"] = l.simulateMember(40)
	l.addSecret("c2", l.members["c2"], kubeconfigLabel())
	l.Must(l.Publish(l.credentialOf(l.members["c2"]), "c2"))
	l.wantDenied(former, "c2")
}

func (l landscape) replacesDeletedCredential() {
	m := l.members["c3"]
	podAnnotations := func() map[string]string {
		d, err := m.api.Clientset.AppsV1().Deployments(m.namespace).Get(l.Context(), "external-dns-webhook", metav1.GetOptions{})
		l.Must(err)
		return d.Spec.Template.Annotations
	}
	former, before := l.credentialOf(m), podAnnotations()
	l.Must(m.api.Clientset.CoreV1().Secrets(m.namespace).Delete(l.Context(), v1alpha1.CredentialSecret, metav1.DeleteOptions{}))
	l.Must(l.Publish(l.credentialOf(m), "c3"))
	l.wantDenied(former, "c3")
	l.Eventually(func(context.Context) error {
		if maps.Equal(before, podAnnotations()) {
			return errors.New("the pods keep their connection with the revoked certificate")
		}
		return nil
	})
}

func (l landscape) revokesWhileRefused() {
	m := l.members["c6"]
	former := l.credentialOf(m)
	l.addSecret("c6", m, map[string]string{v1alpha1.KubeconfigLabel: "true", v1alpha1.SubdomainLabel: "c7"})
	l.awaitCondition("kubeconfig/dns/c6", "SubdomainRefused", "kubeconfig/dns/c7 has it")
	l.Must(l.Publish(former, "c6"))

	l.Must(m.api.Clientset.CoreV1().Secrets(m.namespace).Delete(l.Context(), v1alpha1.CredentialSecret, metav1.DeleteOptions{}))
	l.awaitEntry("c6", "skydns.joined.c6.revoked")
	l.wantDenied(former, "c6")
	l.AwaitAnswer("app.c6", "10.1.0.4")

	l.addSecret("c6", m, kubeconfigLabel())
	l.Must(l.Publish(l.credentialOf(m), "c6"))
	l.wantDenied(former, "c6")
}

func (l landscape) survivesRename() {
	m := l.members["c4"]
	credential := l.credentialOf(m)
	l.addSecret("renamed", m, map[string]string{v1alpha1.KubeconfigLabel: "true", v1alpha1.SubdomainLabel: "c4"})
	l.Must(l.API.Clientset.CoreV1().Secrets("dns").Delete(l.Context(), "c4", metav1.DeleteOptions{}))
	l.awaitEntry("c4", `"cluster":"kubeconfig/dns/renamed"`)
	l.AwaitAnswer("app.c4", "10.1.0.4")
	l.Must(l.Publish(credential, "c4"))
}

func (l landscape) survivesLostConfigMap() {
	configMaps := l.API.Clientset.CoreV1().ConfigMaps("dns")
	l.addSecret("rival", l.simulateMember(42), map[string]string{v1alpha1.KubeconfigLabel: "true", v1alpha1.SubdomainLabel: "c5"})
	l.awaitCondition("kubeconfig/dns/rival", "SubdomainRefused", "kubeconfig/dns/c5 has it")
	credential := l.credentialOf(l.members["c5"])
	backup, err := configMaps.Get(l.Context(), subdomainsConfigMap, metav1.GetOptions{})
	l.Must(err)

	l.Must(configMaps.Delete(l.Context(), subdomainsConfigMap, metav1.DeleteOptions{}))
	for _, subdomain := range l.subdomains() {
		l.awaitEntry(subdomain, backup.Data[subdomain])
	}
	l.Must(l.Publish(credential, "c5"))

	l.Must(l.API.Clientset.CoreV1().Secrets("dns").Delete(l.Context(), "rival", metav1.DeleteOptions{}))
	m := l.members["c5"]
	l.Must(m.api.Clientset.CoreV1().Secrets(m.namespace).Delete(l.Context(), v1alpha1.CredentialSecret, metav1.DeleteOptions{}))
	replaced := l.credentialOf(m)
	backup.ResourceVersion, backup.UID = "", ""
	_, err = configMaps.Update(l.Context(), backup, metav1.UpdateOptions{})
	l.Must(err)
	pair, err := tls.X509KeyPair(replaced["tls.crt"], replaced["tls.key"])
	l.Must(err)
	l.awaitEntry("c5", pair.Leaf.Subject.CommonName)
	l.wantDenied(credential, "c5")
}

const subdomainsConfigMap = "spokedns-corednsconfig-subdomains"

// awaitEntry waits until the entry of a subdomain in the ConfigMap contains a text.
func (l landscape) awaitEntry(subdomain, text string) {
	l.Helper()
	l.Eventually(func(ctx context.Context) error {
		all, err := l.API.Clientset.CoreV1().ConfigMaps("dns").Get(ctx, subdomainsConfigMap, metav1.GetOptions{})
		if err == nil && !strings.Contains(all.Data[subdomain], text) {
			err = fmt.Errorf("the entry of %s is %q, want %s", subdomain, all.Data[subdomain], text)
		}
		return err
	})
}

func (l landscape) oneLeaves() {
	former := l.credentialOf(l.members["west"])
	l.Must(l.API.Clientset.CoreV1().Secrets("dns").Delete(l.Context(), "west", metav1.DeleteOptions{}))
	delete(l.members, "west")
	l.AwaitUsers(l.subdomains())
	l.AwaitAnswer("before.west") // although its external-dns still runs
	l.wantDenied(former, "west")
	for subdomain := range l.members {
		l.AwaitAnswer("app."+subdomain, "10.1.0.4")
	}

	// The next cluster with that name does not make the former credential valid again.
	next := l.simulateMember(41)
	l.addSecret("west", next, kubeconfigLabel())
	l.Must(l.Publish(l.credentialOf(next), "west"))
	l.wantDenied(former, "west")
}

func (l landscape) forwardings() dynamic.ResourceInterface {
	return l.API.Dynamic.Resource(schema.GroupVersionResource{Group: v1alpha1.Group, Version: "v1alpha1", Resource: "dnsforwardings"})
}

func (l landscape) status(ctx context.Context) (v1alpha1.DNSForwardingStatus, error) {
	u, err := l.forwardings().Get(ctx, "landscape", metav1.GetOptions{})
	var f v1alpha1.DNSForwarding
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &f)
	}
	return f.Status, err
}

// awaitCondition waits until a cluster's condition ExternalDNS has this reason, and a message that contains the text.
func (l landscape) awaitCondition(cluster, reason, text string) {
	l.Helper()
	l.Eventually(func(ctx context.Context) error {
		status, err := l.status(ctx)
		i := slices.IndexFunc(status.Clusters, func(s v1alpha1.ClusterStatus) bool { return s.Name == cluster })
		if i < 0 {
			return errors.Join(err, fmt.Errorf("the status lacks %s", cluster))
		}
		c := meta.FindStatusCondition(status.Clusters[i].Conditions, v1alpha1.ExternalDNSInstalled)
		if c == nil || c.Reason != reason || !strings.Contains(c.Message, text) {
			return fmt.Errorf("%s: %v, want %s with %q", cluster, c, reason, text)
		}
		return nil
	})
}
