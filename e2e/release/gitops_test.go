package release_test

import (
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

// gitOps applies rendered manifests, as Argo CD does. A Job of the chart generates the keys with which the name server starts.
// The Job of a later revision must keep them.
func (h *suite) gitOps() {
	const namespace = "gitops"
	h.must(h.Namespace(h.Context(), namespace))
	applyAndReadKeys := func(revision string) (keys string) {
		args := []string{
			"template", release.Release, h.Package.Dir, "--namespace", namespace, "--no-hooks",
			"--values", filepath.Join(h.Package.Dir, "examples", "nothing-yet.yaml"),
			"--set=publicDNS.replicas=1,publicDNS.podLabels.revision=" + revision,
		}
		h.must(h.Apply(h.Context(), publicNameServerObjects(h.helm(args...))))
		h.kubectl(namespace, "wait", "jobs", "--all", "--for=condition=Complete", "--timeout=5m")
		return h.kubectl(namespace, "get", "secrets", "public-dns-tsig", "public-dns-control", "--output=jsonpath={.items[*].data}")
	}

	keys := applyAndReadKeys("first")
	h.kubectl(namespace, "wait", "pod/public-dns-0", "--for=create", "--timeout=5m")
	h.kubectl(namespace, "wait", "pod/public-dns-0", "--for=jsonpath={.status.containerStatuses[0].started}=true", "--timeout=5m")
	if applyAndReadKeys("second") != keys {
		h.Error("the second Job has changed the keys")
	}
	h.kubectl(namespace, "delete", "statefulset,configmap,poddisruptionbudget,job,networkpolicy,serviceaccount,role,rolebinding",
		"--selector=app.kubernetes.io/part-of=spokedns")
}

// publicNameServerObjects selects rendered objects by their template, which helm names in a comment above each object.
func publicNameServerObjects(rendered string) string {
	var objects []string
	for object := range strings.SplitSeq(rendered, "\n---\n") {
		// The zones and DNSServers are left out, because another release's controller would manage them.
		for _, file := range []string{"secrets", "configmap", "statefulset"} {
			if strings.Contains(object, "publicDNS/templates/"+file) {
				objects = append(objects, object)
			}
		}
	}
	return strings.Join(objects, "\n---\n")
}

// correctsASecret checks that an invalid key in a Secret blocks an upgrade, unless the upgrade itself could correct the Secret.
func (h *suite) correctsASecret(s release.Scenario) {
	// The chart's check fails the upgrade, but not the automatic rollback.
	h.must(h.Secret(h.Context(), s.Namespace, "tsig", map[string][]byte{"secret": []byte("no base64")}))
	h.helmFails("has been rolled back", h.Args("upgrade", s, "--rollback-on-failure")...)
	h.expectContains(h.helm("status", release.Release, "--namespace", s.Namespace), "STATUS: deployed")

	// If the Secret belongs to the release, as that of a parent chart does, the check only warns.
	h.kubectl(s.Namespace, "annotate", "secret/tsig", "meta.helm.sh/release-name="+release.Release)
	h.expectContains(h.helm(h.Args("upgrade", s)...), "base64", "This release may correct that")

	// Later tests need the original Secret.
	h.kubectl(s.Namespace, "annotate", "secret/tsig", "meta.helm.sh/release-name-")
	h.must(h.Secret(h.Context(), s.Namespace, "tsig", map[string][]byte{"secret": []byte(h.Public.Key.Secret)}))
}
