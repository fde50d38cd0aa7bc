package convert

import (
	"strings"
	"testing"
)

const ownedByOperator = "ownerReferences: [{apiVersion: example.org/v1, kind: ExternalDNS, name: main, uid: one}]"

// withWorkloadMetadata adds fields to the metadata of the first Deployment.
func withWorkloadMetadata(fields, manifests string) string {
	return strings.Replace(manifests, "metadata: {", "metadata: {"+fields+", ", 1)
}

func TestAnOperatorIsNamedBeforeTheInstanceIsStopped(t *testing.T) {
	for _, c := range []struct{ metadata, want string }{
		{ownedByOperator, "belongs to ExternalDNS main"},
		{"labels: {app.kubernetes.io/managed-by: aks-app-routing-operator}", "az aks approuting zone delete"},
		{"labels: {addonmanager.kubernetes.io/mode: Reconcile}", "an add-on of the cluster"},
		{"labels: {app.kubernetes.io/managed-by: platform}", "is managed by platform"},
		{"labels: {app.kubernetes.io/managed-by: Helm}", ""},
		{"labels: {app.kubernetes.io/managed-by: kustomize-v5.4.0}", ""},
		{"labels: {}", ""},
	} {
		got, err := converted(t, withWorkloadMetadata(c.metadata, plain("a", inMemoryFlags)))
		before, _, _ := strings.Cut(got, "Stop the old instances")
		if err != nil || !strings.Contains(before, c.want) || strings.Contains(before, "restart") != (c.want != "") {
			t.Errorf("%+v: error %v:\n%s", c, err, got)
		}
	}
}

func TestTheNewPodIsNotLabeledAsManagedByAKS(t *testing.T) {
	got, err := converted(t, withMetadata("labels: {kubernetes.azure.com/managedby: aks}")(plain("a", inMemoryFlags)))
	if err != nil || strings.Contains(got, "managedby") {
		t.Errorf("error %v:\n%s", err, got)
	}
}

func TestObjectsOfTheOldReleaseAreNamed(t *testing.T) {
	const ofHelm = "annotations: {meta.helm.sh/release-name: old}"
	mounted := extras{container: mountAtEtcKubernetes, pod: secretVolume("key")}
	for _, c := range []struct {
		use                              extras
		kind, ofWorkload, ofObject, want string
	}{
		{mounted, "Secret", ofHelm, ofHelm, "That deletes Secret key,"},
		{mounted, "Secret", ownedByOperator, ownedByOperator, "That deletes Secret key,"},
		{mounted, "Secret", ofHelm, "annotations: {meta.helm.sh/release-name: other}", "The values use Secret key."},
		{mounted, "ConfigMap", ofHelm, ofHelm, "The values use Secret key."}, // the Secret cannot be read
		{extras{container: "envFrom: [{configMapRef: {name: key}}]"}, "ConfigMap", ofHelm, ofHelm, "That deletes ConfigMap key,"},
		{extras{container: "envFrom: [{secretRef: {name: key}}]"}, "Secret", ofHelm, ofHelm, "That deletes Secret key,"},
		{extras{pod: "imagePullSecrets: [{name: key}]"}, "Secret", ofHelm, ofHelm, "That deletes Secret key,"},
		{extras{pod: secretVolume("key")}, "Secret", ofHelm, ofHelm, "uninstall the old releases.\n"}, // it is not mounted
	} {
		manifests := withWorkloadMetadata(c.ofWorkload, deployment("a", "--provider=cloudflare", c.use))
		got, err := converted(t, manifests+object(c.kind, "name: key, "+c.ofObject, "data: {CF_API_TOKEN: YQ==}"))
		if err != nil || !strings.Contains(got, c.want) {
			t.Errorf("%+v: error %v:\n%s", c, err, got)
		}
	}
}

func TestControlCharactersOfAManifestStayText(t *testing.T) {
	const odd = `first\e[2J\nsecond`
	for _, manifests := range []string{
		withWorkloadMetadata(`labels: {app.kubernetes.io/managed-by: "`+odd+`"}`, plain("a", inMemoryFlags)),
		withWorkloadMetadata(`ownerReferences: [{kind: Operator, name: "`+odd+`"}]`, plain("a", inMemoryFlags)),
		strings.Replace(plain("a", inMemoryFlags), "name: external-dns-a", `name: "`+odd+`"`, 1),
	} {
		got, _ := converted(t, manifests)
		if !strings.Contains(got, "first [2J second") || strings.Contains(got, "\x1b") {
			t.Errorf("for\n%s\ngot %q", manifests, got)
		}
	}
}
