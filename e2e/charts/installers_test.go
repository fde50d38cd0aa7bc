package charts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

const outputPolicy = "helm.sh/hook-output-log-policy"

// The library renders as Flux does, and without a cluster as Argo CD does.
func TestNoHookHarmsFluxOrArgoCD(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		r := render(t, dir, values)
		for _, u := range r.objects {
			if u.GetAnnotations()[outputPolicy] != "" {
				t.Errorf("%s %s would crash Flux", u.GetKind(), u.GetName())
			}
		}
		for _, job := range all[batchv1.Job](r, "Job") {
			if slices.Contains(job.Spec.Template.Spec.Containers[0].Args, "remove") {
				t.Errorf("Argo CD would run %s although the objects are to stay", job.Name)
			}
		}
	})
}

const helmReleases = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
  metadata: {name: helmreleases.helm.toolkit.fluxcd.io},
  spec: {group: helm.toolkit.fluxcd.io, scope: Namespaced, names: {plural: helmreleases, kind: HelmRelease}, versions: [
    {name: v2, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`

// Helm's command prints the logs of hooks, and its uninstallation is intended unless the installation has failed.
func (s server) choosesHooksByTool(t *testing.T) {
	dir, values := chartDir(t, "spokedns"), exampleFile("landscape-center")
	run := func(args ...string) string {
		t.Helper()
		out, err := helm(t, append(args, "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig)...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	expect := func(step, verb string, wantLogs, wantCondition bool) {
		t.Helper()
		run(verb, "edge", dir, "--values", values, "--no-hooks")
		hooks := run("get", "hooks", "edge")
		job := get[batchv1.Job](parsed(t, hooks), "Job", "edge-corednsconfig-removal")
		if args := job.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "landscape") {
			t.Errorf("%s: uninstalling leaves the DNSForwarding: %q", step, args)
		}
		hasCondition := requiresSuccess(job)
		if hasLogs := strings.Contains(hooks, outputPolicy); hasLogs != wantLogs || hasCondition != wantCondition {
			t.Errorf("%s: hooks print logs: %t; the removal requires a successful revision: %t", step, hasLogs, hasCondition)
		}
	}
	addHelmRelease := func(name string) {
		s.runShell([]string{"kubectl apply --filename " +
			yamlFile(t, "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {namespace: dns, name: "+name+"}}")})
	}

	expect("an installation", "install", true, true)
	s.runShell([]string{"kubectl apply --filename " + yamlFile(t, helmReleases), "kubectl wait --for=condition=Established crds --all"})
	addHelmRelease("other")
	expect("an upgrade beside Flux", "upgrade", true, false)
	addHelmRelease("edge")
	expect("an upgrade of a release of Flux", "upgrade", false, true)
	s.runShell([]string{"kubectl delete helmreleases --all --namespace dns"})

	// A stopped controller is turned off without its hook, as by a rollback. Its DNSForwarding then stays in deletion.
	s.runShell([]string{
		`kubectl patch dnsforwarding landscape --type=merge --patch='{"metadata": {"finalizers": ["dns.spokedns.io/corednsconfig"]}}'`,
		"kubectl scale deployment/edge-corednsconfig --namespace dns --replicas=0",
	})
	upgrade := []string{"upgrade", "edge", dir, "--values", values, "--no-hooks", "--force-conflicts"}
	expectRetirement := func(wantHooks string, flags ...string) {
		t.Helper()
		run(append(upgrade, flags...)...)
		job := get[batchv1.Job](parsed(t, run("get", "hooks", "edge")), "Job", "edge-corednsconfig-removal")
		if hooks := job.Annotations["helm.sh/hook"]; hooks != wantHooks || !requiresSuccess(job) {
			t.Errorf("%s: the Job runs at %s, want %s; it has %v", flags, hooks, wantHooks, job.Spec.Template.Spec.Containers[0].Env)
		}
	}
	expectRetirement("pre-upgrade", "--set=install.corednsconfig=false")
	_, refusal := helm(t, append(upgrade, "--set=corednsconfig.rbac.create=false", "-n", namespace, "--kubeconfig", s.api.Kubeconfig)...)
	_, advice, isRefused := strings.Cut(fmt.Sprint(refusal), "First run: ")
	if !isRefused {
		t.Fatalf("got %v, want no new controller beside a DNSForwarding in deletion", refusal)
	}
	expectRetirement("pre-install,pre-upgrade,pre-delete")
	command, _, _ := strings.Cut(advice, "\n")
	s.runShell([]string{command, "kubectl wait --for=delete dnsforwarding/landscape"})
	run("uninstall", "edge", "--no-hooks")
}

// requiresSuccess reports whether a Job only deletes DNSForwardings after a successful revision.
func requiresSuccess(job *batchv1.Job) bool {
	return slices.ContainsFunc(job.Spec.Template.Spec.Containers[0].Env, func(v corev1.EnvVar) bool { return v.Name == "REVISION_ID" })
}
