package fleet

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/charts"
	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/e2e/stack"
)

// desiredInstall returns an installation with one copied Secret.
func desiredInstall(t *testing.T, owner string) install.Wish {
	t.Helper()
	values, err := install.Values([]byte(`{
		"image": {"repository": "registry.example.org/spokedns/webhook", "tag": "1"},
		"externalDNS": {"txtOwnerId": "`+owner+`-<cluster.name>", "sources": ["service", "ingress"]},
		"secrets": [{"secretName": "etcd", "mountPath": "/etc/etcd"}],
		"config": {"views": [{"name": "internal", "zones": ["<cluster.name>.landscape.example"], `+
		`"backend": {"etcd": {"endpoints": ["http://192.0.2.1:2379"]}}, "rules": [{"action": "keep"}]}]}
	}`), install.Place{ClusterName: "spoke-1"})
	if err != nil {
		t.Fatal(err)
	}
	return install.Wish{
		Namespace: "external-dns", Release: "external-dns", Values: values, DrainTimeout: time.Minute,
		Secrets: []v1alpha1.SecretCopy{{Source: "etcd-of-spokes", Target: "etcd"}},
	}
}

// installFixture is an engine with only the permissions that it requests, on a real API server without pods.
type installFixture struct {
	*testing.T
	api           *stack.APIServer
	admin         *kubernetes.Clientset
	chart         *install.Chart
	engine        *install.Engine
	spoke         install.Cluster
	clockOffset   time.Duration // of the engine's clock
	withoutEvents bool          // omit the permission for Events, which older versions did not request
}

func newInstallFixture(t *testing.T) *installFixture {
	t.Helper()
	s := stack.ForTest(t)
	b := &installFixture{T: t}
	var err error
	if b.api, err = s.APIServer(t.Context(), stack.APIServerConfig{}); err != nil {
		t.Fatal(err)
	}
	if b.admin, err = kubernetes.NewForConfig(b.api.Config); err != nil {
		t.Fatal(err)
	}
	if b.chart, err = install.OpenChart(charts.Webhook, "webhook"); err != nil {
		t.Fatal(err)
	}

	platform, err := client.New(b.api.Config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	b.engine = install.New(install.Options{
		Chart:     b.chart,
		Platform:  platform,
		Namespace: "dns",
		Now:       func() time.Time { return time.Now().Add(b.clockOffset) },
	})
	b.namespace("dns")
	b.setSecret("dns", "etcd-of-spokes", "first")
	settle(t, b.api)
	return b
}

func (b *installFixture) namespace(name string) {
	b.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if _, err := b.admin.CoreV1().Namespaces().Create(b.Context(), namespace, metav1.CreateOptions{}); err != nil {
		b.Fatal(err)
	}
}

// setSecret creates or updates a Secret with a password.
func (b *installFixture) setSecret(namespace, name, password string) {
	b.Helper()
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Data: map[string][]byte{"password": []byte(password)}}
	_, err := b.admin.CoreV1().Secrets(namespace).Create(b.Context(), s, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		_, err = b.admin.CoreV1().Secrets(namespace).Update(b.Context(), s, metav1.UpdateOptions{})
	}
	if err != nil {
		b.Fatal(err)
	}
}

// grant makes the engine act as a user with exactly the permissions that w needs.
func (b *installFixture) grant(w install.Wish) {
	b.Helper()
	rights, err := b.engine.Rights(b.Context(), w)
	if err != nil {
		b.Fatal(err)
	}

	var clusterRules []rbacv1.PolicyRule
	for _, r := range rights {
		if r.Namespace == "" {
			clusterRules = slices.DeleteFunc(r.Rules, func(rule rbacv1.PolicyRule) bool {
				return b.withoutEvents && slices.Equal(rule.Resources, []string{"events"})
			})
			continue
		}
		if _, err := b.admin.CoreV1().Namespaces().Get(b.Context(), r.Namespace, metav1.GetOptions{}); err != nil {
			continue // as with an AccessRequest, the Role is created once the namespace exists
		}
		name := metav1.ObjectMeta{Namespace: r.Namespace, Name: "installer"}
		subjects := []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: "installer"}}
		kind := func(kind string) metav1.TypeMeta {
			return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: kind}
		}
		err := b.api.Apply(b.Context(), &rbacv1.Role{TypeMeta: kind("Role"), ObjectMeta: name, Rules: r.Rules},
			&rbacv1.RoleBinding{
				TypeMeta:   kind("RoleBinding"),
				ObjectMeta: name,
				Subjects:   subjects,
				RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "installer"},
			})
		if err != nil {
			b.Fatal(err)
		}
	}

	kubeconfig, err := b.api.Identity(b.Context(), "installer", clusterRules)
	if err != nil {
		b.Fatal(err)
	}
	config, err := stack.ConfigFor(kubeconfig)
	if err != nil {
		b.Fatal(err)
	}
	b.spoke = install.Cluster{Name: "spoke-1", Config: config}
}

// step runs one step of the engine, and requires this result.
func (b *installFixture) step(w install.Wish, state install.State, did install.Step) install.Report {
	b.Helper()
	r, err := b.engine.Step(b.Context(), b.spoke, w)
	if err != nil || r.State != state || r.Did != did {
		b.Fatalf("%+v, %v: want %s, did %q", r, err, state, did)
	}
	b.Logf("%s %s: %s", r.State, r.Did, r.Message)
	return r
}

// checkPlan checks that planning writes nothing, and that the plan contains the texts. Without texts, the plan must be empty.
func (b *installFixture) checkPlan(w install.Wish, wantText ...string) {
	b.Helper()
	before := snapshot(b.T, b.api)
	text, err := b.engine.Plan(b.Context(), b.spoke, w)
	isEmpty := text == ""
	wantEmpty := len(wantText) == 0
	if err != nil || isEmpty != wantEmpty {
		b.Fatalf("%v, %q", err, text)
	}
	for _, want := range wantText {
		if !strings.Contains(text, want) {
			b.Errorf("the plan lacks %q:\n%s", want, text)
		}
	}
	checkUnchanged(b.T, before, snapshot(b.T, b.api))
}

// markReady sets the status of the Deployment as the Deployment controller would.
func (b *installFixture) markReady(namespace string) {
	b.Helper()
	list, err := b.admin.AppsV1().Deployments(namespace).List(b.Context(), metav1.ListOptions{})
	if err != nil || len(list.Items) != 1 {
		b.Fatalf("%v, %v", list, err)
	}
	d := list.Items[0]
	d.Status.ObservedGeneration = d.Generation
	d.Status.Replicas = 1
	d.Status.UpdatedReplicas = 1
	d.Status.AvailableReplicas = 1
	d.Status.ReadyReplicas = 1
	if _, err := b.admin.AppsV1().Deployments(namespace).UpdateStatus(b.Context(), &d, metav1.UpdateOptions{}); err != nil {
		b.Fatal(err)
	}
}

// mustInstall runs all steps until w is installed.
func (b *installFixture) mustInstall(w install.Wish) {
	b.Helper()
	b.grant(w)
	r := b.step(w, install.Installing, install.DoNothing)
	if !r.NamespaceReady {
		b.Fatalf("%+v: want the namespace made", r)
	}
	b.grant(w)
	b.step(w, install.Installing, install.Install)
	b.step(w, install.Installing, install.DoNothing)
	b.markReady(w.Namespace)
	b.step(w, install.Installed, install.DoNothing)
}

// The test covers installation, repair, upgrade and removal.
func TestInstallNeedsOnlyRequestedPermissions(t *testing.T) {
	b := newInstallFixture(t)
	before := snapshot(t, b.api)
	w := desiredInstall(t, "west")
	b.grant(w)
	b.checkPlan(w, "+ namespace external-dns\n", "= Secret etcd-of-spokes as external-dns/etcd\n",
		"install release", `+ externalDNS.txtOwnerId: "west-spoke-1"`)
	b.mustInstall(w)
	b.checkPlan(w)

	copied := func() string {
		s, err := b.admin.CoreV1().Secrets("external-dns").Get(t.Context(), "etcd", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return string(s.Data["password"])
	}
	if copied() != "first" {
		t.Errorf("the copy holds %q", copied())
	}

	// A step without changes writes no object.
	installed := snapshot(t, b.api)
	b.step(w, install.Installed, install.DoNothing)
	checkUnchanged(t, installed, snapshot(t, b.api))

	// The copy of a Secret follows its source.
	b.setSecret("dns", "etcd-of-spokes", "second")
	b.step(w, install.Installed, install.DoNothing)
	if copied() != "second" {
		t.Errorf("the copy holds %q", copied())
	}

	// Manual changes and deletions are reverted. Additions are kept.
	config, err := b.admin.CoreV1().ConfigMaps("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	original := config.Data["config.yaml"]
	config.Labels["somebody"], config.Data["config.yaml"] = "was-here", "views: []"
	if _, err := b.admin.CoreV1().ConfigMaps("external-dns").Update(t.Context(), config, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	b.step(w, install.Installing, install.Repair)
	b.markReady(w.Namespace)
	b.step(w, install.Installed, install.DoNothing)
	config, err = b.admin.CoreV1().ConfigMaps("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{})
	if err != nil || config.Data["config.yaml"] != original || config.Labels["somebody"] != "was-here" {
		t.Errorf("%v, %+v", err, config)
	}
	if err := b.admin.CoreV1().Services("external-dns").Delete(t.Context(), "external-dns-webhook", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	b.step(w, install.Installing, install.Repair)

	// New values cause an upgrade.
	other := desiredInstall(t, "east")
	b.checkPlan(other, "upgrade release", `~ externalDNS.txtOwnerId: "east-spoke-1"`)
	b.step(other, install.Installing, install.Upgrade)
	b.markReady(w.Namespace)
	b.step(other, install.Installed, install.DoNothing)

	// The removal first drains the records. No external-dns runs here to delete them, so the drain lasts until its deadline.
	removal := install.Wish{Namespace: w.Namespace, Release: w.Release, DrainTimeout: time.Minute}
	b.checkPlan(removal, "drain and uninstall release")
	b.step(removal, install.Draining, install.Drain)
	d, err := b.admin.AppsV1().Deployments("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{})
	if err != nil || !slices.Contains(d.Spec.Template.Spec.Containers[0].Args, "--source=ingress") {
		t.Errorf("%v: it does not drain: %+v", err, d)
	}
	b.step(removal, install.Draining, install.DoNothing)
	b.clockOffset = time.Minute
	if r := b.step(removal, install.Removing, install.Uninstall); !r.Left {
		t.Errorf("%+v: want a report that records may be left", r)
	}
	checkInstallLeavesNothing(t, b, before)
}

// checkInstallLeavesNothing compares the objects after a removal with the snapshot from before the installation.
func checkInstallLeavesNothing(t *testing.T, b *installFixture, before map[string]string) {
	// Namespaces are emptied by a controller that does not run here.
	ns, err := b.admin.CoreV1().Namespaces().Get(t.Context(), "external-dns", metav1.GetOptions{})
	if err != nil || ns.DeletionTimestamp == nil {
		t.Fatalf("%v: the namespace stays: %+v", err, ns)
	}
	for _, gone := range []string{"external-dns:external-dns-webhook", "external-dns:external-dns-webhook:external-dns"} {
		if _, err := b.admin.RbacV1().ClusterRoles().Get(t.Context(), gone, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			t.Errorf("ClusterRole %s: %v", gone, err)
		}
	}

	for what := range snapshot(t, b.api) {
		_, existedBefore := before[what]
		isOfFixture := strings.Contains(what, "installer")
		isTerminatingNamespace := strings.HasSuffix(what, "/external-dns")
		isBuiltIn := strings.Contains(what, "kube-root-ca.crt") || strings.Contains(what, " kube-system/") || strings.Contains(what, " default/")
		if !existedBefore && !isOfFixture && !isTerminatingNamespace && !isBuiltIn {
			t.Errorf("left: %s", what)
		}
	}
}

func TestInstallerCannotEscalatePermissions(t *testing.T) {
	b := newInstallFixture(t)
	w := desiredInstall(t, "west")
	b.mustInstall(w)
	user, err := kubernetes.NewForConfig(rest.CopyConfig(b.spoke.Config))
	if err != nil {
		t.Fatal(err)
	}

	ctx := t.Context()
	role := func(name string, rules ...rbacv1.PolicyRule) error {
		roles := user.RbacV1().ClusterRoles()
		_, err := roles.Patch(ctx, name, "application/apply-patch+yaml", toJSON(t, &rbacv1.ClusterRole{
			TypeMeta:   metav1.TypeMeta{APIVersion: "rbac.authorization.k8s.io/v1", Kind: "ClusterRole"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Rules:      rules,
		}), metav1.PatchOptions{FieldManager: "x", Force: new(true)})
		return err
	}
	bind := func(name, to string) error {
		_, err := user.RbacV1().ClusterRoleBindings().Patch(ctx, name, "application/apply-patch+yaml", toJSON(t, &rbacv1.ClusterRoleBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: "rbac.authorization.k8s.io/v1", Kind: "ClusterRoleBinding"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: to},
			Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: "installer"}},
		}), metav1.PatchOptions{FieldManager: "x", Force: new(true)})
		return err
	}
	pod := func(namespace string) error {
		_, err := user.CoreV1().Pods(namespace).Create(ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "x"}}, metav1.CreateOptions{})
		return err
	}
	const own = "external-dns:external-dns-webhook"
	read := func(namespace string) error {
		_, err := user.CoreV1().Secrets(namespace).List(ctx, metav1.ListOptions{})
		return err
	}

	if err := role(own, rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"services"}, Verbs: []string{"list"}}); err != nil {
		t.Fatalf("granting a held permission in its own role: %v", err)
	}
	for what, err := range map[string]error{
		"more in its own role": role(
			own, rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get"}},
		),
		"everything in its own role": role(
			own, rbacv1.PolicyRule{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}},
		),
		"a role of another name":                role("x"),
		"cluster-admin by its own binding":      bind(own+":external-dns-2", "cluster-admin"),
		"cluster-admin by another binding":      bind("x", "cluster-admin"),
		"Secrets elsewhere":                     read("kube-system"),
		"Secrets everywhere":                    read(""),
		"a pod":                                 pod("external-dns"),
		"a pod elsewhere":                       pod("kube-system"),
		"another namespace":                     user.CoreV1().Namespaces().Delete(ctx, "dns", metav1.DeleteOptions{}),
		"a ConfigMap that the chart never made": user.CoreV1().ConfigMaps("external-dns").Delete(ctx, "kube-root-ca.crt", metav1.DeleteOptions{}),
		"the cluster's DNS":                     user.CoreV1().ConfigMaps("kube-system").Delete(ctx, "coredns", metav1.DeleteOptions{}),
	} {
		if !apierrors.IsForbidden(err) {
			t.Errorf("%s: %v: want it forbidden", what, err)
		}
	}

	// If the chart grants more than the installer holds, the API server refuses it, and the report contains the error.
	more := desiredInstall(t, "west")
	more.Values["rbac"] = map[string]any{
		"extraRules": []any{map[string]any{"apiGroups": []any{""}, "resources": []any{"secrets"}, "verbs": []any{"get"}}},
	}
	r, err := b.engine.Step(ctx, b.spoke, more)
	if err != nil || r.State != install.Failed || r.Reason != install.HelmFailed ||
		!strings.Contains(r.Message, "attempting to grant RBAC permissions not currently held") {
		t.Errorf("%+v, %v", r, err)
	}
	t.Log(r.Message)

	// With the additional permissions, the upgrade succeeds.
	b.grant(more)
	b.step(more, install.Installing, install.Upgrade)
}

// Publishing names does not need the permission for Events, so it is omitted while the installer cannot grant it.
func TestOptionalPermissionIsGrantedOncePossible(t *testing.T) {
	b := newInstallFixture(t)
	w := desiredInstall(t, "west")
	canCreateEvents := func() bool {
		t.Helper()
		role, err := b.admin.RbacV1().ClusterRoles().Get(t.Context(), "external-dns:external-dns-webhook", metav1.GetOptions{})
		if err != nil || len(role.Rules) < 2 {
			t.Fatalf("%v: %+v", err, role)
		}
		return slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.Resources, "events") })
	}

	b.withoutEvents = true
	b.mustInstall(w)
	if canCreateEvents() {
		t.Error("the webhook has a permission that the installer cannot grant")
	}
	b.step(w, install.Installed, install.DoNothing)

	b.withoutEvents = false
	b.grant(w)
	b.step(w, install.Installing, install.Repair)
	if !canCreateEvents() {
		t.Error("the permission for Events is still missing")
	}
	b.markReady(w.Namespace)
	b.step(w, install.Installed, install.DoNothing)
}

// The installer holds only the reduced permissions, because docs/landscape.md tells users to generate them again.
func TestUpgradeCanReducePermissions(t *testing.T) {
	b := newInstallFixture(t)
	more := desiredInstall(t, "west")
	more.Values["rbac"] = map[string]any{
		"extraRules": []any{map[string]any{"apiGroups": []any{""}, "resources": []any{"secrets"}, "verbs": []any{"get"}}},
	}
	b.mustInstall(more)
	w := desiredInstall(t, "west")
	b.grant(w)
	b.step(w, install.Installing, install.Upgrade)
}

func TestForbiddenDrainEndsAtItsDeadline(t *testing.T) {
	b := newInstallFixture(t)
	more := desiredInstall(t, "west")
	more.Values["rbac"] = map[string]any{
		"extraRules": []any{map[string]any{"apiGroups": []any{""}, "resources": []any{"secrets"}, "verbs": []any{"get"}}},
	}
	b.mustInstall(more)
	b.grant(desiredInstall(t, "west"))
	removal := install.Wish{Namespace: more.Namespace, Release: more.Release, DrainTimeout: time.Minute}
	for range 5 {
		r, err := b.engine.Step(t.Context(), b.spoke, removal)
		t.Logf("%+v, %v", r, err)
		if r.Did == install.Uninstall {
			return
		}
		b.clockOffset += time.Minute
	}
	t.Error("the drain never ends")
}

func TestInstallRecoversInterruptedReleases(t *testing.T) {
	b := newInstallFixture(t)
	w := desiredInstall(t, "west")
	b.mustInstall(w)
	interruptAt := func(status string) {
		t.Helper()
		list, err := b.admin.CoreV1().Secrets("external-dns").List(t.Context(), metav1.ListOptions{LabelSelector: "owner=helm"})
		if err != nil {
			t.Fatal(err)
		}
		newest := list.Items[0]
		for _, s := range list.Items {
			if s.CreationTimestamp.After(newest.CreationTimestamp.Time) || s.Name > newest.Name {
				newest = s
			}
		}
		setReleaseStatus(t, b.admin, &newest, status)
	}

	// An interrupted first installation is retried without deleting its objects.
	interruptAt("pending-install")
	r, err := b.engine.Step(t.Context(), b.spoke, w)
	if err != nil || r.Reason != install.Busy {
		t.Fatalf("%+v, %v: want reason Busy", r, err)
	}
	b.clockOffset = 6 * time.Minute
	b.step(w, install.Installing, install.Release)
	b.step(w, install.Installing, install.Retry)
	b.clockOffset = 0
	b.markReady(w.Namespace)
	b.step(w, install.Installed, install.DoNothing)

	// An interrupted upgrade is rolled back and then repeated.
	other := desiredInstall(t, "east")
	b.step(other, install.Installing, install.Upgrade)
	interruptAt("pending-upgrade")
	b.clockOffset = 6 * time.Minute
	b.step(other, install.Installing, install.Rollback)
	b.clockOffset = 0
	b.step(other, install.Installing, install.Upgrade)
	b.markReady(w.Namespace)
	b.step(other, install.Installed, install.DoNothing)

	// An interrupted uninstallation is completed, and the release is installed again.
	interruptAt("uninstalling")
	b.step(other, install.Installing, install.Uninstall)
	b.step(other, install.Installing, install.Install)
}

// Invalid input and conflicts with unmanaged objects are reported before anything is written.
func TestInstallKeepsUnmanagedObjects(t *testing.T) {
	b := newInstallFixture(t)
	w := desiredInstall(t, "west")
	b.namespace("external-dns")
	b.grant(w)
	fails := func(w install.Wish, reason install.Reason, wantText ...string) {
		t.Helper()
		before := snapshot(t, b.api)
		r, err := b.engine.Step(t.Context(), b.spoke, w)
		if err != nil || r.State != install.Failed || r.Reason != reason {
			t.Fatalf("%+v, %v: want %s", r, err, reason)
		}
		for _, want := range wantText {
			if !strings.Contains(r.Message, want) {
				t.Errorf("%q lacks %q", r.Message, want)
			}
		}
		t.Logf("%s: %s", r.Reason, r.Message)
		checkUnchanged(t, before, snapshot(t, b.api))
	}

	bad := desiredInstall(t, "west")
	bad.Values["externalDNS"].(map[string]any)["policy"] = "everything"
	fails(bad, install.BadValues, "policy", "sync")

	missing := w
	missing.Secrets = []v1alpha1.SecretCopy{{Source: "nowhere", Target: "etcd"}}
	fails(missing, install.SecretMissing, "nowhere", "dns")

	b.setSecret("external-dns", "etcd", "theirs")
	fails(w, install.SecretTaken, "external-dns/etcd")
	if err := b.admin.CoreV1().Secrets("external-dns").Delete(t.Context(), "etcd", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}

	kubeconfig, err := b.admin.CoreV1().Secrets("dns").Get(t.Context(), "etcd-of-spokes", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	kubeconfig.Labels = map[string]string{v1alpha1.KubeconfigLabel: "true"}
	if _, err := b.admin.CoreV1().Secrets("dns").Update(t.Context(), kubeconfig, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	fails(w, install.SecretRefused, "kubeconfig")
	b.setSecret("dns", "etcd-of-spokes", "first") // without the label

	// Without the label, the release looks like one that a user installed with helm.
	b.step(w, install.Installing, install.Install)
	list, err := b.admin.CoreV1().Secrets("external-dns").List(t.Context(), metav1.ListOptions{LabelSelector: "owner=helm"})
	if err != nil || len(list.Items) != 1 {
		t.Fatalf("%v, %v", list, err)
	}
	theirs := list.Items[0]
	delete(theirs.Labels, "app.kubernetes.io/managed-by")
	if _, err := b.admin.CoreV1().Secrets("external-dns").Update(t.Context(), &theirs, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	fails(w, install.ForeignRelease, "releaseName")
	removal := install.Wish{Namespace: w.Namespace, Release: w.Release, DrainTimeout: time.Minute}
	if r := b.step(removal, install.Gone, install.DoNothing); !strings.Contains(r.Message, "did not create it") {
		t.Errorf("%+v", r)
	}
	if _, err := b.admin.AppsV1().Deployments("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{}); err != nil {
		t.Error(err)
	}
}
