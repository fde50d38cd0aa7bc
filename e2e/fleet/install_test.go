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
		"config": {
			"views": [{
				"name": "internal",
				"zones": ["<cluster.name>.landscape.example"],
				"backend": {"etcd": {"endpoints": ["http://192.0.2.1:2379"]}},
				"rules": [{"action": "keep"}]
			}]
		}
	}`), install.Place{ClusterName: "spoke-1"})
	if err != nil {
		t.Fatal(err)
	}
	return install.Wish{
		Namespace: "external-dns", Release: "external-dns", Values: values, DrainTimeout: time.Minute,
		Secrets: []v1alpha1.SecretCopy{{Source: "etcd-of-spokes", Target: "etcd"}},
	}
}

// installThatReadsSecrets returns an installation whose chart grants one more permission than that of desiredInstall.
func installThatReadsSecrets(t *testing.T) install.Wish {
	t.Helper()
	w := desiredInstall(t, "west")
	w.Values["rbac"] = map[string]any{
		"extraRules": []any{map[string]any{"apiGroups": []any{""}, "resources": []any{"secrets"}, "verbs": []any{"get"}}},
	}
	return w
}

// removalOf returns the desired state in which w is uninstalled: the same release, without values.
func removalOf(w install.Wish) install.Wish {
	return install.Wish{Namespace: w.Namespace, Release: w.Release, DrainTimeout: time.Minute}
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
	withoutPods   bool          // omit the permission to get pods, for the same reason
}

func newInstallFixture(t *testing.T) *installFixture {
	t.Helper()
	s := stack.ForTest(t)
	f := &installFixture{T: t}
	var err error
	if f.api, err = s.APIServer(t.Context(), stack.APIServerConfig{}); err != nil {
		t.Fatal(err)
	}
	if f.admin, err = kubernetes.NewForConfig(f.api.Config); err != nil {
		t.Fatal(err)
	}
	if f.chart, err = install.OpenChart(charts.Webhook, "webhook"); err != nil {
		t.Fatal(err)
	}

	platform, err := client.New(f.api.Config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	f.engine = install.New(install.Options{
		Chart:     f.chart,
		Platform:  platform,
		Namespace: "dns",
		Call:      stack.Patience, // the API server gets little CPU time while another test runs a cluster with pods
		Now:       func() time.Time { return time.Now().Add(f.clockOffset) },
	})
	f.createNamespace("dns")
	f.setSecret("dns", "etcd-of-spokes", "first")
	settle(t, f.api)
	return f
}

func (f *installFixture) createNamespace(name string) {
	f.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if _, err := f.admin.CoreV1().Namespaces().Create(f.Context(), namespace, metav1.CreateOptions{}); err != nil {
		f.Fatal(err)
	}
}

// setSecret creates or updates a Secret with a password.
func (f *installFixture) setSecret(namespace, name, password string) {
	f.Helper()
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Data: map[string][]byte{"password": []byte(password)}}
	_, err := f.admin.CoreV1().Secrets(namespace).Create(f.Context(), s, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		_, err = f.admin.CoreV1().Secrets(namespace).Update(f.Context(), s, metav1.UpdateOptions{})
	}
	if err != nil {
		f.Fatal(err)
	}
}

// grant makes the engine act as a user with exactly the permissions that w needs.
func (f *installFixture) grant(w install.Wish) {
	f.Helper()
	rights, err := f.engine.Rights(f.Context(), w)
	if err != nil {
		f.Fatal(err)
	}

	var clusterRules []rbacv1.PolicyRule
	for _, r := range rights {
		if f.withoutPods {
			r.Rules = slices.DeleteFunc(r.Rules, func(rule rbacv1.PolicyRule) bool { return slices.Equal(rule.Resources, []string{"pods"}) })
		}
		if r.Namespace == "" {
			clusterRules = r.Rules
		} else {
			f.grantInNamespace(r.Namespace, r.Rules)
		}
	}
	if f.withoutEvents {
		isForEvents := func(rule rbacv1.PolicyRule) bool { return slices.Equal(rule.Resources, []string{"events"}) }
		clusterRules = slices.DeleteFunc(clusterRules, isForEvents)
	}

	kubeconfig, err := f.api.Identity(f.Context(), "installer", clusterRules)
	if err != nil {
		f.Fatal(err)
	}
	config, err := stack.ConfigFor(kubeconfig)
	if err != nil {
		f.Fatal(err)
	}
	f.spoke = install.Cluster{Name: "spoke-1", Config: config}
}

// grantInNamespace gives the engine's user a Role with these rules.
func (f *installFixture) grantInNamespace(namespace string, rules []rbacv1.PolicyRule) {
	f.Helper()
	if _, err := f.admin.CoreV1().Namespaces().Get(f.Context(), namespace, metav1.GetOptions{}); err != nil {
		return // as with an AccessRequest, the Role is created once the namespace exists
	}
	name := metav1.ObjectMeta{Namespace: namespace, Name: "installer"}
	subjects := []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: "installer"}}
	kind := func(kind string) metav1.TypeMeta {
		return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: kind}
	}
	err := f.api.Apply(f.Context(), &rbacv1.Role{TypeMeta: kind("Role"), ObjectMeta: name, Rules: rules},
		&rbacv1.RoleBinding{
			TypeMeta:   kind("RoleBinding"),
			ObjectMeta: name,
			Subjects:   subjects,
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "installer"},
		})
	if err != nil {
		f.Fatal(err)
	}
}

// step runs one step of the engine, and requires that it reports this state and this action.
func (f *installFixture) step(w install.Wish, state install.State, did install.Step) install.Report {
	f.Helper()
	r, err := f.engine.Step(f.Context(), f.spoke, w)
	if err != nil || r.State != state || r.Did != did {
		f.Fatalf("%+v, %v: want %s, did %q", r, err, state, did)
	}
	f.Logf("%s %s: %s", r.State, r.Did, r.Message)
	return r
}

// checkPlan checks that planning writes nothing, and that the plan contains the texts. Without texts, the plan must be empty.
func (f *installFixture) checkPlan(w install.Wish, wantText ...string) {
	f.Helper()
	before := snapshot(f.T, f.api)
	text, err := f.engine.Plan(f.Context(), f.spoke, w)
	isEmpty := text == ""
	wantEmpty := len(wantText) == 0
	if err != nil || isEmpty != wantEmpty {
		f.Fatalf("%v, %q", err, text)
	}
	for _, want := range wantText {
		if !strings.Contains(text, want) {
			f.Errorf("the plan lacks %q:\n%s", want, text)
		}
	}
	checkUnchanged(f.T, before, snapshot(f.T, f.api))
}

func (f *installFixture) checkPlanIsEmpty(w install.Wish) {
	f.Helper()
	f.checkPlan(w)
}

// markReady sets the status of the Deployment as the Deployment controller would.
func (f *installFixture) markReady(namespace string) {
	f.Helper()
	list, err := f.admin.AppsV1().Deployments(namespace).List(f.Context(), metav1.ListOptions{})
	if err != nil || len(list.Items) != 1 {
		f.Fatalf("%v, %v", list, err)
	}
	d := list.Items[0]
	d.Status.ObservedGeneration = d.Generation
	d.Status.Replicas = 1
	d.Status.UpdatedReplicas = 1
	d.Status.AvailableReplicas = 1
	d.Status.ReadyReplicas = 1
	if _, err := f.admin.AppsV1().Deployments(namespace).UpdateStatus(f.Context(), &d, metav1.UpdateOptions{}); err != nil {
		f.Fatal(err)
	}
}

// mustInstall runs all steps until w is installed.
func (f *installFixture) mustInstall(w install.Wish) {
	f.Helper()
	f.grant(w)
	r := f.step(w, install.Installing, install.DoNothing)
	if !r.NamespaceReady {
		f.Fatalf("%+v: want the namespace made", r)
	}
	f.grant(w) // again, for the Role in the new namespace
	f.step(w, install.Installing, install.Install)
	f.step(w, install.Installing, install.DoNothing)
	f.markReady(w.Namespace)
	f.step(w, install.Installed, install.DoNothing)
}

// The test covers installation, repair, upgrade and removal.
func TestInstallNeedsOnlyRequestedPermissions(t *testing.T) {
	f := newInstallFixture(t)
	before := snapshot(t, f.api)
	w := desiredInstall(t, "west")
	f.grant(w)
	f.checkPlan(w, "+ namespace external-dns\n", "= Secret etcd-of-spokes as external-dns/etcd\n",
		"install release", `+ externalDNS.txtOwnerId: "west-spoke-1"`)
	f.mustInstall(w)
	f.checkPlanIsEmpty(w)

	copiedPassword := func() string {
		s, err := f.admin.CoreV1().Secrets("external-dns").Get(t.Context(), "etcd", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return string(s.Data["password"])
	}
	if copiedPassword() != "first" {
		t.Errorf("the copy holds %q", copiedPassword())
	}

	// A step without changes writes no object.
	installed := snapshot(t, f.api)
	f.step(w, install.Installed, install.DoNothing)
	checkUnchanged(t, installed, snapshot(t, f.api))

	// The copy of a Secret follows its source.
	f.setSecret("dns", "etcd-of-spokes", "second")
	f.step(w, install.Installed, install.DoNothing)
	if copiedPassword() != "second" {
		t.Errorf("the copy holds %q", copiedPassword())
	}

	checkManualChangesAreRepaired(t, f, w)

	// New values cause an upgrade.
	other := desiredInstall(t, "east")
	f.checkPlan(other, "upgrade release", `~ externalDNS.txtOwnerId: "east-spoke-1"`)
	f.step(other, install.Installing, install.Upgrade)
	f.markReady(w.Namespace)
	f.step(other, install.Installed, install.DoNothing)

	checkDrainAndUninstall(t, f, w)
	checkInstallLeavesNothing(t, f, before)
}

// checkManualChangesAreRepaired checks that the engine reverts a changed ConfigMap and a deleted Service, but keeps an added label.
func checkManualChangesAreRepaired(t *testing.T, f *installFixture, w install.Wish) {
	config, err := f.admin.CoreV1().ConfigMaps("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	original := config.Data["config.yaml"]
	config.Labels["somebody"] = "was-here"
	config.Data["config.yaml"] = "views: []"
	if _, err := f.admin.CoreV1().ConfigMaps("external-dns").Update(t.Context(), config, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	f.step(w, install.Installing, install.Repair)
	f.markReady(w.Namespace)
	f.step(w, install.Installed, install.DoNothing)
	config, err = f.admin.CoreV1().ConfigMaps("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{})
	if err != nil || config.Data["config.yaml"] != original || config.Labels["somebody"] != "was-here" {
		t.Errorf("%v, %+v", err, config)
	}

	if err := f.admin.CoreV1().Services("external-dns").Delete(t.Context(), "external-dns-webhook", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	f.step(w, install.Installing, install.Repair)
}

// checkDrainAndUninstall removes w. The engine first drains it, which means that external-dns gets time to delete its records. No
// external-dns runs here, so the drain lasts until its deadline.
func checkDrainAndUninstall(t *testing.T, f *installFixture, w install.Wish) {
	removal := removalOf(w)
	f.checkPlan(removal, "drain and uninstall release")
	f.step(removal, install.Draining, install.Drain)
	d, err := f.admin.AppsV1().Deployments("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{})
	if err != nil || !slices.Contains(d.Spec.Template.Spec.Containers[0].Args, "--source=ingress") {
		t.Errorf("%v: it does not drain: %+v", err, d)
	}
	f.step(removal, install.Draining, install.DoNothing)

	f.clockOffset = removal.DrainTimeout
	if r := f.step(removal, install.Removing, install.Uninstall); !r.Left {
		t.Errorf("%+v: want a report that records may be left", r)
	}
}

// checkInstallLeavesNothing compares the objects after a removal with the snapshot from before the installation.
func checkInstallLeavesNothing(t *testing.T, f *installFixture, before map[string]string) {
	// Namespaces are emptied by a controller that does not run here.
	ns, err := f.admin.CoreV1().Namespaces().Get(t.Context(), "external-dns", metav1.GetOptions{})
	if err != nil || ns.DeletionTimestamp == nil {
		t.Fatalf("%v: the namespace stays: %+v", err, ns)
	}
	for _, gone := range []string{"external-dns:external-dns-webhook", "external-dns:external-dns-webhook:external-dns"} {
		if _, err := f.admin.RbacV1().ClusterRoles().Get(t.Context(), gone, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			t.Errorf("ClusterRole %s: %v", gone, err)
		}
	}

	for what := range snapshot(t, f.api) {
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
	f := newInstallFixture(t)
	w := desiredInstall(t, "west")
	f.mustInstall(w)
	checkEscalationsAreForbidden(t, f.spoke.Config)

	// If the chart grants more than the installer holds, the API server refuses it, and the report contains the error.
	readsSecrets := installThatReadsSecrets(t)
	r, err := f.engine.Step(t.Context(), f.spoke, readsSecrets)
	if err != nil || r.State != install.Failed || r.Reason != install.HelmFailed ||
		!strings.Contains(r.Message, "attempting to grant RBAC permissions not currently held") {
		t.Errorf("%+v, %v", r, err)
	}
	t.Log(r.Message)

	// With the additional permissions, the upgrade succeeds.
	f.grant(readsSecrets)
	f.step(readsSecrets, install.Installing, install.Upgrade)
}

// checkEscalationsAreForbidden uses the installer's credentials for requests that go beyond installing the chart.
func checkEscalationsAreForbidden(t *testing.T, installer *rest.Config) {
	user, err := kubernetes.NewForConfig(rest.CopyConfig(installer))
	if err != nil {
		t.Fatal(err)
	}

	ctx := t.Context()
	applyRole := func(name string, rules ...rbacv1.PolicyRule) error {
		roles := user.RbacV1().ClusterRoles()
		_, err := roles.Patch(ctx, name, "application/apply-patch+yaml", toJSON(t, &rbacv1.ClusterRole{
			TypeMeta:   metav1.TypeMeta{APIVersion: "rbac.authorization.k8s.io/v1", Kind: "ClusterRole"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Rules:      rules,
		}), metav1.PatchOptions{FieldManager: "x", Force: new(true)})
		return err
	}
	bindRole := func(name, to string) error {
		_, err := user.RbacV1().ClusterRoleBindings().Patch(ctx, name, "application/apply-patch+yaml", toJSON(t, &rbacv1.ClusterRoleBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: "rbac.authorization.k8s.io/v1", Kind: "ClusterRoleBinding"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: to},
			Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: "installer"}},
		}), metav1.PatchOptions{FieldManager: "x", Force: new(true)})
		return err
	}
	createPod := func(namespace string) error {
		_, err := user.CoreV1().Pods(namespace).Create(ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "x"}}, metav1.CreateOptions{})
		return err
	}
	listSecrets := func(namespace string) error {
		_, err := user.CoreV1().Secrets(namespace).List(ctx, metav1.ListOptions{})
		return err
	}

	const ownRole = "external-dns:external-dns-webhook" // the chart's ClusterRole, which the installer may write
	listServices := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"services"}, Verbs: []string{"list"}}
	getSecrets := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get"}}
	everything := rbacv1.PolicyRule{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}
	if err := applyRole(ownRole, listServices); err != nil {
		t.Fatalf("granting a held permission in its own role: %v", err)
	}
	for what, err := range map[string]error{
		"more in its own role":                  applyRole(ownRole, getSecrets),
		"everything in its own role":            applyRole(ownRole, everything),
		"a role of another name":                applyRole("x"),
		"cluster-admin by its own binding":      bindRole(ownRole+":external-dns-2", "cluster-admin"),
		"cluster-admin by another binding":      bindRole("x", "cluster-admin"),
		"Secrets elsewhere":                     listSecrets("kube-system"),
		"Secrets everywhere":                    listSecrets(metav1.NamespaceAll),
		"a pod":                                 createPod("external-dns"),
		"a pod elsewhere":                       createPod("kube-system"),
		"another namespace":                     user.CoreV1().Namespaces().Delete(ctx, "dns", metav1.DeleteOptions{}),
		"a ConfigMap that the chart never made": user.CoreV1().ConfigMaps("external-dns").Delete(ctx, "kube-root-ca.crt", metav1.DeleteOptions{}),
		"the cluster's DNS":                     user.CoreV1().ConfigMaps("kube-system").Delete(ctx, "coredns", metav1.DeleteOptions{}),
	} {
		if !apierrors.IsForbidden(err) {
			t.Errorf("%s: %v: want it forbidden", what, err)
		}
	}
}

// Publishing names does not need the permission for Events, so it is omitted while the installer cannot grant it.
func TestOptionalPermissionIsGrantedOncePossible(t *testing.T) {
	f := newInstallFixture(t)
	w := desiredInstall(t, "west")
	canCreateEvents := func() bool {
		t.Helper()
		role, err := f.admin.RbacV1().ClusterRoles().Get(t.Context(), "external-dns:external-dns-webhook", metav1.GetOptions{})
		if err != nil || len(role.Rules) < 2 {
			t.Fatalf("%v: %+v", err, role)
		}
		return slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.Resources, "events") })
	}

	f.withoutEvents = true
	f.mustInstall(w)
	if canCreateEvents() {
		t.Error("the webhook has a permission that the installer cannot grant")
	}
	f.step(w, install.Installed, install.DoNothing)

	f.withoutEvents = false
	f.grant(w)
	f.step(w, install.Installing, install.Repair)
	if !canCreateEvents() {
		t.Error("the permission for Events is still missing")
	}
	f.markReady(w.Namespace)
	f.step(w, install.Installed, install.DoNothing)
}

func TestAClusterThatHasJoinedWithoutThePermissionForPodsIsInstalled(t *testing.T) {
	f := newInstallFixture(t)
	w := desiredInstall(t, "west")
	externalDNS, _ := w.Values["externalDNS"].(map[string]any)
	externalDNS["sources"] = []any{"ingress"} // for Services, external-dns itself reads pods
	expectRules := func(want int) {
		t.Helper()
		role, err := f.admin.RbacV1().Roles(w.Namespace).Get(t.Context(), "external-dns-webhook-events", metav1.GetOptions{})
		if err != nil || len(role.Rules) != want || role.Rules[0].Resources[0] != "events" {
			t.Fatalf("want %d rules: %v: %+v", want, err, role)
		}
	}

	f.withoutPods = true
	f.mustInstall(w)
	expectRules(1)
	f.step(w, install.Installed, install.DoNothing)

	f.withoutPods = false
	f.grant(w)
	f.step(w, install.Installing, install.Repair)
	expectRules(2)
}

// The installer holds only the reduced permissions, because docs/landscape/external-dns.md tells users to generate them again.
func TestUpgradeCanReducePermissions(t *testing.T) {
	f := newInstallFixture(t)
	readsSecrets := installThatReadsSecrets(t)
	f.mustInstall(readsSecrets)
	w := desiredInstall(t, "west")
	f.grant(w)
	f.step(w, install.Installing, install.Upgrade)
}

// The installer loses a permission that the release grants, so it may no longer change the release to drain it. It must still uninstall.
func TestForbiddenDrainEndsAtItsDeadline(t *testing.T) {
	f := newInstallFixture(t)
	readsSecrets := installThatReadsSecrets(t)
	f.mustInstall(readsSecrets)
	f.grant(desiredInstall(t, "west"))
	removal := removalOf(readsSecrets)
	const maxSteps = 5
	for range maxSteps {
		r, err := f.engine.Step(t.Context(), f.spoke, removal)
		t.Logf("%+v, %v", r, err)
		if r.Did == install.Uninstall {
			return
		}
		f.clockOffset += time.Minute
	}
	t.Error("the drain never ends")
}

func TestInstallRecoversInterruptedReleases(t *testing.T) {
	f := newInstallFixture(t)
	w := desiredInstall(t, "west")
	f.mustInstall(w)
	// interruptAt sets the status of the newest Helm revision, as a killed Helm operation leaves it behind.
	interruptAt := func(status string) {
		t.Helper()
		list, err := f.admin.CoreV1().Secrets("external-dns").List(t.Context(), metav1.ListOptions{LabelSelector: "owner=helm"})
		if err != nil {
			t.Fatal(err)
		}
		newest := list.Items[0]
		for _, s := range list.Items {
			if s.CreationTimestamp.After(newest.CreationTimestamp.Time) || s.Name > newest.Name {
				newest = s
			}
		}
		setReleaseStatus(t, f.admin, &newest, status)
	}

	const untilAbandoned = 6 * time.Minute // after this time, a pending operation counts as interrupted

	// An interrupted first installation is retried without deleting its objects.
	interruptAt("pending-install")
	r, err := f.engine.Step(t.Context(), f.spoke, w)
	if err != nil || r.Reason != install.Busy {
		t.Fatalf("%+v, %v: want reason Busy", r, err)
	}
	f.clockOffset = untilAbandoned
	f.step(w, install.Installing, install.Release) // marks the interrupted installation as failed
	f.step(w, install.Installing, install.Retry)
	f.clockOffset = 0
	f.markReady(w.Namespace)
	f.step(w, install.Installed, install.DoNothing)

	// An interrupted upgrade is rolled back and then repeated.
	other := desiredInstall(t, "east")
	f.step(other, install.Installing, install.Upgrade)
	interruptAt("pending-upgrade")
	f.clockOffset = untilAbandoned
	f.step(other, install.Installing, install.Rollback)
	f.clockOffset = 0
	f.step(other, install.Installing, install.Upgrade)
	f.markReady(w.Namespace)
	f.step(other, install.Installed, install.DoNothing)

	// An interrupted uninstallation is completed, and the release is installed again.
	interruptAt("uninstalling")
	f.step(other, install.Installing, install.Uninstall)
	f.step(other, install.Installing, install.Install)
}

// Invalid input and conflicts with unmanaged objects are reported before anything is written.
func TestInstallKeepsUnmanagedObjects(t *testing.T) {
	f := newInstallFixture(t)
	w := desiredInstall(t, "west")
	f.createNamespace("external-dns")
	f.grant(w)
	failsWithoutWriting := func(w install.Wish, reason install.Reason, wantText ...string) {
		t.Helper()
		before := snapshot(t, f.api)
		r, err := f.engine.Step(t.Context(), f.spoke, w)
		if err != nil || r.State != install.Failed || r.Reason != reason {
			t.Fatalf("%+v, %v: want %s", r, err, reason)
		}
		for _, want := range wantText {
			if !strings.Contains(r.Message, want) {
				t.Errorf("%q lacks %q", r.Message, want)
			}
		}
		t.Logf("%s: %s", r.Reason, r.Message)
		checkUnchanged(t, before, snapshot(t, f.api))
	}

	bad := desiredInstall(t, "west")
	bad.Values["externalDNS"].(map[string]any)["policy"] = "everything"
	failsWithoutWriting(bad, install.BadValues, "policy", "sync")

	missing := w
	missing.Secrets = []v1alpha1.SecretCopy{{Source: "nowhere", Target: "etcd"}}
	failsWithoutWriting(missing, install.SecretMissing, "nowhere", "dns")

	// Another Secret already has the name of the copy.
	f.setSecret("external-dns", "etcd", "theirs")
	failsWithoutWriting(w, install.SecretTaken, "external-dns/etcd")
	if err := f.admin.CoreV1().Secrets("external-dns").Delete(t.Context(), "etcd", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}

	// A Secret that is labeled as a cluster's kubeconfig is never copied.
	kubeconfig, err := f.admin.CoreV1().Secrets("dns").Get(t.Context(), "etcd-of-spokes", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	kubeconfig.Labels = map[string]string{v1alpha1.KubeconfigLabel: "true"}
	if _, err := f.admin.CoreV1().Secrets("dns").Update(t.Context(), kubeconfig, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	failsWithoutWriting(w, install.SecretRefused, "kubeconfig")
	f.setSecret("dns", "etcd-of-spokes", "first") // removes the label again

	// Without its label managed-by, the release looks like one that a user installed with helm.
	f.step(w, install.Installing, install.Install)
	list, err := f.admin.CoreV1().Secrets("external-dns").List(t.Context(), metav1.ListOptions{LabelSelector: "owner=helm"})
	if err != nil || len(list.Items) != 1 {
		t.Fatalf("%v, %v", list, err)
	}
	theirs := list.Items[0]
	delete(theirs.Labels, "app.kubernetes.io/managed-by")
	if _, err := f.admin.CoreV1().Secrets("external-dns").Update(t.Context(), &theirs, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	failsWithoutWriting(w, install.ForeignRelease, "releaseName")
	removal := removalOf(w)
	if r := f.step(removal, install.Gone, install.DoNothing); !strings.Contains(r.Message, "did not create it") {
		t.Errorf("%+v", r)
	}
	if _, err := f.admin.AppsV1().Deployments("external-dns").Get(t.Context(), "external-dns-webhook", metav1.GetOptions{}); err != nil {
		t.Error(err)
	}
}
