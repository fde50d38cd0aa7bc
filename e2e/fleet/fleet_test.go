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

// getAccessRequest returns the object in which the controller asks openMCP for access to the cluster "mcp".
func getAccessRequest(ctx context.Context, platform *stack.APIServer) (*unstructured.Unstructured, error) {
	return platform.Dynamic.Resource(accessRequests()).Namespace("landscape").Get(ctx, "mcp.spokedns-corednsconfig", metav1.GetOptions{})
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
	registerClusterObjects(t, platform)
	registerKubeconfigs(t, platform, spoke)

	kubeconfig := documentedAccount(t, program, platform)
	start(t, s, "corednsconfig", program, kubeconfig)
	startOpenMCP(t, platform, mcp) // runs in the background, because the AccessRequest does not exist yet

	apply(t, platform, forwardingYAML("plan", "Plan", "openmcp.cluster", "10.0.0.53"))
	awaitGrant(t, platform)

	clusters := map[string]*stack.APIServer{"spoke": spoke, "mcp": mcp}
	before := map[string]map[string]string{}
	for name, api := range clusters {
		before[name] = snapshot(t, api)
	}
	checkNoWrites := func(t *testing.T) {
		t.Helper()
		for name, api := range clusters {
			if diff := cmp.Diff(before[name], snapshot(t, api)); diff != "" {
				t.Errorf("cluster %s was written to (-before +after)\n%s", name, diff)
			}
		}
	}

	t.Run("plan", func(t *testing.T) {
		f := await(t, platform, "plan", reachableClustersIn(v1alpha1.StatePlanned))
		checkPlanWithFailingClusters(t, f)
		checkNoWrites(t)
	})
	t.Run("access", func(t *testing.T) { testPlanRequestsOnlyReadAccess(ctx, t, platform) })
	t.Run("refused", func(t *testing.T) { testRefusals(t, platform, checkNoWrites) })
	t.Run("removal", func(t *testing.T) { testRemovalWithFailingClusters(ctx, t, platform, checkNoWrites) })
}

// registerClusterObjects creates the namespaces and two Clusters. "young" has no kubeconfig yet. To reach "mcp", the controller must ask
// openMCP for credentials with an AccessRequest.
func registerClusterObjects(t *testing.T, platform *stack.APIServer) {
	t.Helper()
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
}

// registerKubeconfigs creates a Secret with the spoke's kubeconfig, and five with kubeconfigs that are unusable in different ways.
func registerKubeconfigs(t *testing.T, platform, spoke *stack.APIServer) {
	t.Helper()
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
		if err := platform.Apply(t.Context(), &corev1.Secret{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
			ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name, Labels: map[string]string{v1alpha1.KubeconfigLabel: "true"}},
			StringData: map[string]string{"kubeconfig": text},
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// reachableClustersIn returns the expected states of all nine clusters, when the three reachable ones are in this state.
func reachableClustersIn(state v1alpha1.State) map[string]v1alpha1.State {
	return map[string]v1alpha1.State{
		"local":                      state,
		"kubeconfig/dns/spoke":       state,
		"openmcp/landscape/mcp":      state,
		"kubeconfig/dns/malformed":   v1alpha1.StateUnreachable,
		"kubeconfig/dns/expired":     v1alpha1.StateUnreachable,
		"kubeconfig/dns/program":     v1alpha1.StateUnreachable,
		"kubeconfig/dns/dead":        v1alpha1.StateUnreachable,
		"kubeconfig/dns/hung":        v1alpha1.StateUnreachable,
		"clusterapi/landscape/young": v1alpha1.StateUnreachable,
	}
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
	request, err := getAccessRequest(ctx, platform)
	if err != nil {
		t.Fatal(err)
	}
	if text := fmt.Sprint(request.Object["spec"]); strings.Contains(text, "cluster-admin") || strings.Contains(text, "[*]") {
		t.Errorf("the AccessRequest is too broad: %s", text)
	}
	for _, verb := range []string{"create", "update", "patch", "delete"} {
		if text := fmt.Sprint(request.Object["spec"]); strings.Contains(text, verb) {
			t.Errorf("in mode Plan, the AccessRequest contains %s: %s", verb, text)
		}
	}
}

// testRemovalWithFailingClusters deletes both DNSForwardings, and waits until they and the AccessRequest are gone.
func testRemovalWithFailingClusters(ctx context.Context, t *testing.T, platform *stack.APIServer, checkNoWrites func(*testing.T)) {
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
	checkNoWrites(t)

	accessRequestIsGone := func(ctx context.Context) error {
		_, err := getAccessRequest(ctx, platform)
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
func testRefusals(t *testing.T, platform *stack.APIServer, checkNoWrites func(*testing.T)) {
	ctx := t.Context()

	// The DNSForwarding "plan" already has this zone.
	apply(t, platform, forwardingYAML("applied", "Apply", "openmcp.cluster", "10.0.0.53"))
	everywhere := reachableClustersIn(v1alpha1.StateRefused)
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
	checkNoWrites(t)

	// This zone has no conflict, but the upstream is the cluster's own DNS.
	apply(t, platform, forwardingYAML("applied", "Apply", "other.example", "10.96.0.10"))
	f = await(t, platform, "applied", reachableClustersIn(v1alpha1.StateRefused))
	c = condition(t, f, "openmcp/landscape/mcp", "Validated")
	if c.Status != metav1.ConditionFalse || c.Reason != "Loop" || !strings.Contains(c.Message, "10.96.0.10") {
		t.Errorf("Validated is %+v", c)
	}
	checkNoWrites(t)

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
	checkNoWrites(t)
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

// startOpenMCP simulates openMCP until the test ends: it grants the AccessRequest whenever that changes.
func startOpenMCP(t *testing.T, platform, mcp *stack.APIServer) {
	t.Helper()
	go func() {
		ctx := t.Context()
		for ctx.Err() == nil {
			request, err := getAccessRequest(ctx, platform)
			if err == nil && !isGranted(request) {
				err = grantAccess(ctx, platform, mcp, request)
			}
			isTransient := apierrors.IsNotFound(err) || apierrors.IsConflict(err)
			if err != nil && ctx.Err() == nil && !isTransient {
				t.Errorf("grant: %v", err)
			}
			time.Sleep(100 * time.Millisecond)
		}
	}()
}

func isGranted(request *unstructured.Unstructured) bool {
	seen, _, _ := unstructured.NestedInt64(request.Object, "status", "observedGeneration")
	return seen == request.GetGeneration()
}

// grantAccess gives a service account in mcp the requested permissions, and reports its kubeconfig in the status of the AccessRequest.
func grantAccess(ctx context.Context, platform, mcp *stack.APIServer, request *unstructured.Unstructured) error {
	if err := applyRequestedRoles(ctx, mcp, request); err != nil {
		return err
	}
	if err := storeAccountKubeconfig(ctx, platform, mcp); err != nil {
		return err
	}

	request.SetManagedFields(nil)
	_ = unstructured.SetNestedField(request.Object, "Granted", "status", "phase")
	_ = unstructured.SetNestedField(request.Object, request.GetGeneration(), "status", "observedGeneration")
	_ = unstructured.SetNestedField(request.Object, "mcp.kubeconfig", "status", "secretRef", "name")
	_, err := platform.Dynamic.Resource(accessRequests()).Namespace("landscape").UpdateStatus(ctx, request, metav1.UpdateOptions{})
	return err
}

// applyRequestedRoles creates the service account, with exactly the permissions in the AccessRequest.
func applyRequestedRoles(ctx context.Context, mcp *stack.APIServer, request *unstructured.Unstructured) error {
	var spec struct {
		Token struct {
			Permissions []struct {
				Namespace string              `json:"namespace"`
				Rules     []rbacv1.PolicyRule `json:"rules"`
			} `json:"permissions"`
		} `json:"token"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(request.Object["spec"].(map[string]any), &spec); err != nil {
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
	return mcp.Apply(ctx, objects...)
}

// storeAccountKubeconfig issues a token for the service account in mcp, and writes a kubeconfig with it to a Secret in platform.
func storeAccountKubeconfig(ctx context.Context, platform, mcp *stack.APIServer) error {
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
	return platform.Apply(ctx, secret)
}

// awaitGrant waits until the AccessRequest is granted, so that the cluster no longer changes.
func awaitGrant(t *testing.T, platform *stack.APIServer) {
	t.Helper()
	err := stack.Eventually(t.Context(), time.Minute, func(ctx context.Context) error {
		request, err := getAccessRequest(ctx, platform)
		if err != nil {
			return err
		}
		if !isGranted(request) {
			return errors.New("not granted yet")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
