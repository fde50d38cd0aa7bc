package fleet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/e2e/stack"
)

func accessRequests() schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: "clusters.openmcp.cloud", Version: "v1alpha1", Resource: "accessrequests"}
}

// The controller runs against three real API servers and several unreachable clusters. Each failure appears only in the status of its
// cluster, and mode Plan writes to no cluster.
func TestFailingClustersDoNotAffectOthers(t *testing.T) {
	ctx := t.Context()
	s := stack.ForTest(t)
	program := build(t)
	platform := startCluster(t, s, "platform", kubeadmCorefile("cluster.local"))
	spoke := startCluster(t, s, "spoke", kubeadmCorefile("cluster.local"))
	mcp := startCluster(t, s, "mcp", kubeadmCorefile("cluster.local"))
	if err := platform.ApplyCRDs(ctx, crdPath(), "testdata/clusters.yaml"); err != nil {
		t.Fatal(err)
	}
	apply(t, platform, `
apiVersion: v1
kind: Namespace
metadata: {name: dns}
---
apiVersion: v1
kind: Namespace
metadata: {name: landscape}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: young, namespace: landscape}
---
apiVersion: clusters.openmcp.cloud/v1alpha1
kind: Cluster
metadata: {name: mcp, namespace: landscape, labels: {stage: live}}
spec: {profile: kind, purposes: [mcp], tenancy: Exclusive}
`)

	const expiredToken = "e30.eyJleHAiOjE3MDAwMDAwMDB9.c2ln" // a JWT that expired in November 2023
	good, err := os.ReadFile(spoke.Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"spoke":     string(good),
		"malformed": "clusters: [",
		"expired":   replaceUser(string(good), "token: "+expiredToken),
		"program":   replaceUser(string(good), "exec: {apiVersion: client.authentication.k8s.io/v1, command: /bin/sh, interactiveMode: Never}"),
		"dead":      strings.Replace(string(good), spoke.Config.Host, "https://127.0.0.1:9", 1),
		"hung":      strings.Replace(string(good), spoke.Config.Host, "https://"+hangingServer(t), 1),
	} {
		if err := platform.Apply(ctx, &corev1.Secret{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
			ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name, Labels: map[string]string{v1alpha1.KubeconfigLabel: "true"}},
			StringData: map[string]string{"kubeconfig": text},
		}); err != nil {
			t.Fatal(err)
		}
	}

	kubeconfig := documentedAccount(t, program, platform)
	start(t, s, "corednsconfig", program, kubeconfig)
	grant(t, platform, mcp) // runs in the background, because the AccessRequest does not exist yet

	before := map[string]map[string]string{}
	clusters := map[string]*stack.APIServer{"spoke": spoke, "mcp": mcp}
	apply(t, platform, forwardingYAML("plan", "Plan", "openmcp.cluster", "10.0.0.53"))
	awaitGrant(t, platform)
	for name, api := range clusters {
		before[name] = snapshot(t, api)
	}
	unchanged := func(t *testing.T) {
		t.Helper()
		for name, api := range clusters {
			if diff := cmp.Diff(before[name], snapshot(t, api)); diff != "" {
				t.Errorf("cluster %s was written to (-before +after)\n%s", name, diff)
			}
		}
	}

	failing := map[string]v1alpha1.State{
		"kubeconfig/dns/malformed":   v1alpha1.StateUnreachable,
		"kubeconfig/dns/expired":     v1alpha1.StateUnreachable,
		"kubeconfig/dns/program":     v1alpha1.StateUnreachable,
		"kubeconfig/dns/dead":        v1alpha1.StateUnreachable,
		"kubeconfig/dns/hung":        v1alpha1.StateUnreachable,
		"clusterapi/landscape/young": v1alpha1.StateUnreachable,
	}
	statesWith := func(state v1alpha1.State) map[string]v1alpha1.State {
		all := map[string]v1alpha1.State{"local": state, "kubeconfig/dns/spoke": state, "openmcp/landscape/mcp": state}
		for name, s := range failing {
			all[name] = s
		}
		return all
	}

	t.Run("plan", func(t *testing.T) {
		f := await(t, platform, "plan", statesWith(v1alpha1.StatePlanned))
		checkPlanWithFailingClusters(t, f)
		unchanged(t)
	})
	t.Run("access", func(t *testing.T) { testPlanRequestsOnlyReadAccess(ctx, t, platform) })
	t.Run("refused", func(t *testing.T) { testRefusals(t, platform, statesWith, unchanged) })
	t.Run("removal", func(t *testing.T) { testRemovalWithFailingClusters(ctx, t, platform, unchanged) })
}

// checkPlanWithFailingClusters checks the diff of each reachable cluster, and the reason of each unreachable one.
func checkPlanWithFailingClusters(t *testing.T, f *v1alpha1.DNSForwarding) {
	for _, c := range f.Status.Clusters {
		if c.State != v1alpha1.StatePlanned {
			continue
		}
		if !strings.Contains(c.Diff, "+openmcp.cluster:53") || c.Dialect != "corefile" {
			t.Errorf("%s: dialect %s, diff\n%s", c.Name, c.Dialect, c.Diff)
		}
	}

	for cluster, want := range map[string]struct{ reason, message string }{
		"kubeconfig/dns/malformed":   {"BadKubeconfig", "Secret dns/malformed, key kubeconfig: "},
		"kubeconfig/dns/expired":     {"Expired", "was valid until 2023-11-14T22:13:20Z"},
		"kubeconfig/dns/program":     {"Unsafe", "exec is set"},
		"kubeconfig/dns/dead":        {"NoConnection", "connection refused"},
		"kubeconfig/dns/hung":        {"Timeout", ""},
		"clusterapi/landscape/young": {"NoKubeconfig", "landscape/young-kubeconfig"},
	} {
		c := condition(t, f, cluster, v1alpha1.Reachable)
		if c.Status != metav1.ConditionFalse || c.Reason != want.reason || !strings.Contains(c.Message, want.message) {
			t.Errorf("%s: Reachable is %s, %s: %s; want %v", cluster, c.Status, c.Reason, c.Message, want)
		}
	}

	s := f.Status
	// Six of the nine clusters are unreachable. The three planned ones count as progressing.
	countsMatch := s.Ready == "0/9" && s.Summary.Failed == 6 && s.Summary.Progressing == 3
	if !countsMatch || s.ObservedGeneration != f.Generation {
		t.Errorf("%+v", s.Summary)
	}
}

func testPlanRequestsOnlyReadAccess(ctx context.Context, t *testing.T, platform *stack.APIServer) {
	u, err := platform.Dynamic.Resource(accessRequests()).Namespace("landscape").Get(ctx, "mcp.spokedns-corednsconfig", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if text := fmt.Sprint(u.Object["spec"]); strings.Contains(text, "cluster-admin") || strings.Contains(text, "[*]") {
		t.Errorf("the AccessRequest is too broad: %s", text)
	}
	for _, verb := range []string{"create", "update", "patch", "delete"} {
		if text := fmt.Sprint(u.Object["spec"]); strings.Contains(text, verb) {
			t.Errorf("in mode Plan, the AccessRequest contains %s: %s", verb, text)
		}
	}
}

// testRemovalWithFailingClusters deletes both DNSForwardings, and waits until they and the AccessRequest are gone.
func testRemovalWithFailingClusters(ctx context.Context, t *testing.T, platform *stack.APIServer, unchanged func(*testing.T)) {
	for _, name := range []string{"plan", "applied"} {
		if err := platform.Dynamic.Resource(forwardings()).Delete(ctx, name, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"plan", "applied"} {
		forwardingIsGone := func(ctx context.Context) error {
			_, err := platform.Dynamic.Resource(forwardings()).Get(ctx, name, metav1.GetOptions{})
			if apierrors.IsNotFound(err) {
				return nil
			}
			return fmt.Errorf("DNSForwarding %s is still there: %w", name, err)
		}
		if err := stack.Eventually(ctx, time.Minute, forwardingIsGone); err != nil {
			t.Error(err)
		}
	}
	unchanged(t)

	accessRequestIsGone := func(ctx context.Context) error {
		_, err := platform.Dynamic.Resource(accessRequests()).Namespace("landscape").Get(ctx, "mcp.spokedns-corednsconfig", metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil
		}
		return fmt.Errorf("the AccessRequest still exists: %w", err)
	}
	if err := stack.Eventually(ctx, time.Minute, accessRequestIsGone); err != nil {
		t.Error(err)
	}
}

// testRefusals applies DNSForwardings that every cluster must refuse. No pods run in these clusters, so even a valid change would not be
// written: no replica could confirm it.
func testRefusals(
	t *testing.T, platform *stack.APIServer, statesWith func(v1alpha1.State) map[string]v1alpha1.State, unchanged func(*testing.T),
) {
	ctx := t.Context()
	apply(t, platform, forwardingYAML("applied", "Apply", "openmcp.cluster", "10.0.0.53"))
	everywhere := statesWith(v1alpha1.StateRefused)
	for name := range everywhere {
		everywhere[name] = v1alpha1.StateRefused // the conflict also applies to unreachable clusters
	}
	f := await(t, platform, "applied", everywhere)
	const wantText = "zone openmcp.cluster is forwarded by DNSForwarding plan, which is older"
	c := condition(t, f, "kubeconfig/dns/spoke", "Conflict")
	if c.Status != metav1.ConditionTrue || c.Reason != "ZoneTaken" || !strings.Contains(c.Message, wantText) {
		t.Errorf("Conflict is %+v", c)
	}
	accepted := meta.FindStatusCondition(f.Status.Conditions, v1alpha1.Accepted)
	if accepted == nil || accepted.Status != metav1.ConditionFalse || !strings.Contains(accepted.Message, wantText) {
		t.Errorf("Accepted is %+v", accepted)
	}
	unchanged(t)

	// This zone has no conflict, but the upstream is the cluster's own DNS.
	apply(t, platform, forwardingYAML("applied", "Apply", "other.example", "10.96.0.10"))
	f = await(t, platform, "applied", statesWith(v1alpha1.StateRefused))
	c = condition(t, f, "openmcp/landscape/mcp", "Validated")
	if c.Status != metav1.ConditionFalse || c.Reason != "Loop" || !strings.Contains(c.Message, "10.96.0.10") {
		t.Errorf("Validated is %+v", c)
	}
	unchanged(t)

	// The running controller detects an invalid Corefile, and reports the line.
	setDNS(t, platform, kubeadmCorefile("cluster.local")+"example.org {\n    forward . 10.0.0.1\n")
	apply(t, platform, forwardingYAML("applied", "Apply", "other.example", "10.0.0.54"))
	localIsUnsupported := func(context.Context) error {
		f = forwardingOf(t, platform, "applied")
		for _, c := range f.Status.Clusters {
			if c.Name == "local" && c.State == v1alpha1.StateUnsupported {
				return nil
			}
		}
		return fmt.Errorf("%+v", f.Status.Clusters)
	}
	if err := stack.Eventually(ctx, time.Minute, localIsUnsupported); err != nil {
		t.Fatal(err)
	}
	c = condition(t, f, "local", "Supported")
	if c.Reason != "BadCorefile" || !strings.Contains(c.Message, "Corefile:22: the block of line 21 is not closed") {
		t.Errorf("Supported is %+v", c)
	}
	unchanged(t)
}

func apply(t *testing.T, api *stack.APIServer, manifest string) {
	t.Helper()
	if err := api.ApplyYAML(t.Context(), manifest); err != nil {
		t.Fatal(err)
	}
}

func forwardingYAML(name, mode, zone, upstream string) string {
	return fmt.Sprintf(`
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSForwarding
metadata: {name: %s}
spec: {mode: %s, rules: [{zones: [%s], upstreams: [%s]}]}
`, name, mode, zone, upstream)
}

// replaceUser gives a kubeconfig of the stack other credentials.
func replaceUser(kubeconfig, user string) string {
	before, _, _ := strings.Cut(kubeconfig, "users:")
	return before + "users: [{name: stack, user: {" + user + "}}]\n"
}

// hangingServer returns the address of a server that accepts connections and never responds.
func hangingServer(t *testing.T) string {
	t.Helper()
	return stack.Accept(t, func(c net.Conn) {
		<-t.Context().Done()
		_ = c.Close()
	})
}

// account is the service account to which openMCP grants permissions.
const account = "spokedns"

// grant simulates openMCP. Whenever the AccessRequest changes, it grants exactly the requested permissions to a service account, and writes
// the account's kubeconfig to a Secret.
func grant(t *testing.T, platform, mcp *stack.APIServer) {
	t.Helper()
	go func() {
		ctx := t.Context()
		for ctx.Err() == nil {
			u, err := platform.Dynamic.Resource(accessRequests()).Namespace("landscape").Get(ctx, "mcp.spokedns-corednsconfig", metav1.GetOptions{})
			if err == nil && !settled(u) {
				err = grantOne(ctx, platform, mcp, u)
			}
			isTransient := apierrors.IsNotFound(err) || apierrors.IsConflict(err)
			if err != nil && ctx.Err() == nil && !isTransient {
				t.Errorf("grant: %v", err)
			}
			time.Sleep(100 * time.Millisecond)
		}
	}()
}

func settled(u *unstructured.Unstructured) bool {
	seen, _, _ := unstructured.NestedInt64(u.Object, "status", "observedGeneration")
	return seen == u.GetGeneration()
}

func grantOne(ctx context.Context, platform, mcp *stack.APIServer, u *unstructured.Unstructured) error {
	var spec struct {
		Token struct {
			Permissions []struct {
				Namespace string              `json:"namespace"`
				Rules     []rbacv1.PolicyRule `json:"rules"`
			} `json:"permissions"`
		} `json:"token"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object["spec"].(map[string]any), &spec); err != nil {
		return err
	}

	kind := func(k string) metav1.TypeMeta {
		return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: k}
	}
	subjects := []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: "default", Name: account}}
	objects := []runtime.Object{&corev1.ServiceAccount{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ServiceAccount"},
		ObjectMeta: metav1.ObjectMeta{Name: account, Namespace: "default"},
	}}
	for i, p := range spec.Token.Permissions {
		roleMeta := metav1.ObjectMeta{Name: fmt.Sprintf("%s-%d", account, i), Namespace: p.Namespace}
		if p.Namespace == "" {
			objects = append(objects, &rbacv1.ClusterRole{TypeMeta: kind("ClusterRole"), ObjectMeta: roleMeta, Rules: p.Rules},
				&rbacv1.ClusterRoleBinding{
					TypeMeta:   kind("ClusterRoleBinding"),
					ObjectMeta: roleMeta,
					Subjects:   subjects,
					RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: roleMeta.Name},
				})
			continue
		}
		objects = append(objects, &rbacv1.Role{TypeMeta: kind("Role"), ObjectMeta: roleMeta, Rules: p.Rules},
			&rbacv1.RoleBinding{
				TypeMeta:   kind("RoleBinding"),
				ObjectMeta: roleMeta,
				Subjects:   subjects,
				RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: roleMeta.Name},
			})
	}
	if err := mcp.Apply(ctx, objects...); err != nil {
		return err
	}

	client, err := kubernetes.NewForConfig(mcp.Config)
	if err != nil {
		return err
	}
	token, err := client.CoreV1().ServiceAccounts("default").CreateToken(ctx,
		account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	text, err := os.ReadFile(mcp.Kubeconfig)
	if err != nil {
		return err
	}
	secret := &corev1.Secret{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{Namespace: "landscape", Name: "mcp.kubeconfig"},
		StringData: map[string]string{"kubeconfig": replaceUser(string(text), "token: "+token.Status.Token)},
	}
	if err := platform.Apply(ctx, secret); err != nil {
		return err
	}

	u.SetManagedFields(nil)
	_ = unstructured.SetNestedField(u.Object, "Granted", "status", "phase")
	_ = unstructured.SetNestedField(u.Object, u.GetGeneration(), "status", "observedGeneration")
	_ = unstructured.SetNestedField(u.Object, "mcp.kubeconfig", "status", "secretRef", "name")
	_, err = platform.Dynamic.Resource(accessRequests()).Namespace("landscape").UpdateStatus(ctx, u, metav1.UpdateOptions{})
	return err
}

// awaitGrant waits until the AccessRequest is granted, so that the cluster no longer changes.
func awaitGrant(t *testing.T, platform *stack.APIServer) {
	t.Helper()
	err := stack.Eventually(t.Context(), time.Minute, func(ctx context.Context) error {
		u, err := platform.Dynamic.Resource(accessRequests()).Namespace("landscape").Get(ctx, "mcp.spokedns-corednsconfig", metav1.GetOptions{})
		if err != nil {
			return err
		}
		if !settled(u) {
			return errors.New("not granted yet")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
