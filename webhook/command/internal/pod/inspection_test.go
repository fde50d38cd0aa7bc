package pod

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/listwatch"
)

// expectTexts decodes each object, and checks that its description contains a text. "" expects no description.
func expectTexts[T any](t *testing.T, describe func(*T) string, wants map[string]string) {
	t.Helper()
	for text, want := range wants {
		var object T
		if err := yaml.Unmarshal([]byte(text), &object); err != nil {
			t.Fatal(err)
		}
		got := strings.Trim(describe(&object), "[]") // an empty list is printed as []
		isUnexpected := want == "" && got != ""
		if isUnexpected || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestProblemsOfAWorkload(t *testing.T) {
	expectTexts(t, func(w *workload) string { return fmt.Sprint(w.problems("deployment")) }, map[string]string{
		`{spec: {replicas: 1}, status: {replicas: 1}}`: "",
		`{spec: {replicas: 0}}`:                        "is scaled to 0 unless it was stopped on purpose",
		`{spec: {replicas: 1}}`:                        "has no pod",
		`{spec: {replicas: 1, paused: true}}`:          "rollout resume",

		`{spec: {replicas: 1}, status: {conditions: [{type: ReplicaFailure, status: "True", message: quota}]}}`: "a pod: quota",
	})
}

func TestProblemsOfAService(t *testing.T) {
	pods := []corev1.Pod{{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "a"}}}}
	expectTexts(t, func(s *corev1.Service) string { return fmt.Sprint(serviceProblems(s, pods)) }, map[string]string{
		`spec: {selector: {app: a}}`: "",
		`spec: {selector: {app: b}}`: "selects no pod with app=b",
		`spec: {type: LoadBalancer}`: "has no address",
		`{spec: {type: LoadBalancer}, status: {loadBalancer: {ingress: [{ip: 10.0.0.53}]}}}`: "",
	})
}

func TestTroubleInConditions(t *testing.T) {
	const ready = `{type: Ready, status: "True", observedGeneration: 1}`
	expectTexts(t, (*zoneObject).trouble, map[string]string{
		`status: {conditions: [` + ready + `]}`:                                                 "",
		`{metadata: {generation: 2}, status: {conditions: [` + ready + `]}}`:                    "no current status",
		`status: {conditions: [{type: Ready, status: "False", reason: Invalid, message: ttl}]}`: "(Invalid): ttl",
		`status: {conditions: [` + ready + `, {type: Degraded, status: "True"}]}`:               "is degraded",
	})
}

// A field is manual if kubectl has set it, except for metadata, replicas, and fields that a server-side apply has set, too.
func TestManualFields(t *testing.T) {
	expectTexts(t, func(entries *[]metav1.ManagedFieldsEntry) string { return fmt.Sprint(manualFields(*entries)) }, map[string]string{
		`[{manager: helm, fieldsV1: {"f:data": {}}}, {manager: kubectl-edit}]`:                     "",
		`[{manager: kubectl-patch, fieldsV1: {"f:metadata": {}, "f:spec": {"f:replicas": {}}}}]`:   "",
		`[{operation: Apply, fieldsV1: &a {"f:a": {}}}, {manager: kubectl-edit, fieldsV1: *a}]`:    "",
		`[{manager: kubectl-set, fieldsV1: {"f:containers": {"k:{}": {".": {}, "f:image": {}}}}}]`: ".containers.image",
	})
}

// Optional Secrets are not required, nor are those of a Job (restartPolicy: Never).
func TestRequiredSecrets(t *testing.T) {
	expectTexts(t, func(p *corev1.Pod) string { return fmt.Sprint(requiredSecrets(p)) }, map[string]string{
		`spec: {restartPolicy: Always, volumes: [{secret: {secretName: a}}, {projected: {sources: [{secret: {name: b}}]}}]}`: "a b",
		`spec: {restartPolicy: Always, volumes: [{secret: {secretName: a, optional: true}}]}`:                                "",
		`spec: {restartPolicy: Never, volumes: [{secret: {secretName: a}}]}`:                                                 "",
	})
}

// A "soft error" is omitted, because it comes from the webhook, which explains it better.
func TestOnlyRepeatedWarningsAreReported(t *testing.T) {
	log := `level=error msg="once"` + strings.Repeat(`
		time="t" level=warning msg="the label \"a\" is too long"
		{"level":"error","msg":"as JSON","time":"t"}
		time="t" level=error msg="Failed to do run once: soft error"
		time="t" level=info msg="All records are already up to date"`, 3)
	if got, want := repeatedWarnings(log), []string{`the label "a" is too long`, "as JSON"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Roles are decoded as RoleBindings, too. They differ in having no roleRef.
func TestUnpairedRoles(t *testing.T) {
	const role, binding = `{metadata: {name: a}}`, `{metadata: {name: a}, roleRef: {name: a}}`
	expectTexts(t, func(objects *[]rbacv1.RoleBinding) string { return fmt.Sprint(unpairedRoles(*objects)) }, map[string]string{
		"[" + role + ", " + binding + "]": "",
		"[" + role + "]":                  "has no binding",
		"[" + binding + "]":               "does not exist",

		`[{metadata: {name: a, labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}}}]`: "",
	})
}

func TestOnlyAnOutdatedPodBlocksAStatefulSet(t *testing.T) {
	pods := []corev1.Pod{{ObjectMeta: metav1.ObjectMeta{
		Name: "dns-0", Labels: map[string]string{"controller-revision-hash": "old"},
		OwnerReferences: []metav1.OwnerReference{{UID: "a", Controller: new(true)}},
	}}}
	expectTexts(t, func(w *workload) string { return fmt.Sprint(w.blockingPods(pods)) }, map[string]string{
		`{metadata: {uid: a}, status: {updateRevision: new}}`: "delete pod dns-0",
		`{metadata: {uid: a}, status: {updateRevision: old}}`: "",
		`{metadata: {uid: b}, status: {updateRevision: new}}`: "",
	})
}

func TestRulesThatNoPrometheusSelects(t *testing.T) {
	namespace := metav1.ObjectMeta{Name: "dns", Labels: map[string]string{"team": "net"}}
	rule := metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: "dns-webhook", Labels: map[string]string{"a": "b"}}}
	// These are the defaults of kube-prometheus-stack.
	const stack = `{metadata: {namespace: m, name: p}, spec: {ruleNamespaceSelector: {}, ruleSelector: {matchLabels: {release: kps}}}}`
	expectTexts(t, func(servers *[]prometheus) string {
		return fmt.Sprint(monitoringKinds()[1].ignored([]metav1.PartialObjectMetadata{rule}, *servers, namespace))
	}, map[string]string{
		`[]`:              "install one",
		"[" + stack + "]": "alerts are not loaded m/p selects release=kps: set these labels in the value prometheusRule.labels",

		"[" + stack + ", {spec: {ruleNamespaceSelector: {}, ruleSelector: {matchLabels: {a: b}}}}]": "",

		`[{spec: {ruleNamespaceSelector: {matchLabels: {team: net}}, ruleSelector: {}}}]`: "",
		`[{metadata: {namespace: dns}, spec: {ruleSelector: {}}}]`:                        "",
		`[{metadata: {namespace: m}, spec: {ruleSelector: {}}}]`:                          "add the namespace dns",
		`[{metadata: {namespace: dns}}]`:                                                  "no Prometheus selects prometheusrule/dns-webhook",
	})
}

func TestMonitoringIsReadFromTheCluster(t *testing.T) {
	const list = `{"metadata": {"resourceVersion": "1"}, "items": `
	bodies := map[string]string{
		"dns":             `{"metadata": {"name": "dns"}}`,
		"servicemonitors": list + `[{"metadata": {"name": "a", "labels": {"release": "kps"}}}]}`,
		"prometheusrules": list + `[{"metadata": {"name": "a"}}]}`,
		"prometheuses": list + `[{"spec": {"ruleNamespaceSelector": {}, "ruleSelector": {"matchLabels": {"release": "kps"}},
			"serviceMonitorNamespaceSelector": {}, "serviceMonitorSelector": {"matchLabels": {"release": "kps"}}}}]}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, exists := bodies[path.Base(r.URL.Path)]
		if !exists {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprint(w, body)
	}))
	defer server.Close()
	api, err := listwatch.New(&rest.Config{Host: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	in := &inspection{Pod: &Pod{Namespace: "dns", api: api, replicas: []*corev1.Pod{{}}}}
	in.checkMonitoring(t.Context())
	if len(in.problems) != 1 || !strings.Contains(in.problems[0].Message, "prometheusrule/a") || len(in.unread) > 0 {
		t.Errorf("got %v, and %q is unread", in.problems, in.unread)
	}
}
