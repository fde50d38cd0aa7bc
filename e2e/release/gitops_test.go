package release_test

import (
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
)

// gitOps applies rendered manifests, as Argo CD does. A name server starts with the keys of the Job, and a later Job keeps them.
func (h *suite) gitOps() {
	const namespace = "gitops"
	h.must(h.Namespace(h.Context(), namespace))
	apply := func(revision string) (keys string) {
		args := []string{
			"template", release.Release, h.Package.Dir, "--namespace", namespace, "--no-hooks",
			"--values", filepath.Join(h.Package.Dir, "examples", "nothing-yet.yaml"),
			"--set=publicDNS.replicas=1,publicDNS.podLabels.revision=" + revision,
		}
		var objects []string
		for object := range strings.SplitSeq(h.helm(args...), "\n---\n") {
			// The zones and DNSServers are left out, because another release's controller would manage them.
			for _, file := range []string{"secrets", "configmap", "statefulset"} {
				if strings.Contains(object, "publicDNS/templates/"+file) {
					objects = append(objects, object)
				}
			}
		}
		h.must(h.Apply(h.Context(), strings.Join(objects, "\n---\n")))
		h.kubectl(namespace, "wait", "jobs", "--all", "--for=condition=Complete", "--timeout=5m")
		return h.kubectl(namespace, "get", "secrets", "public-dns-tsig", "public-dns-control", "--output=jsonpath={.items[*].data}")
	}

	keys := apply("first")
	h.kubectl(namespace, "wait", "pod/public-dns-0", "--for=create", "--timeout=5m")
	h.kubectl(namespace, "wait", "pod/public-dns-0", "--for=jsonpath={.status.containerStatuses[0].started}=true", "--timeout=5m")
	if apply("second") != keys {
		h.Error("the second Job has changed the keys")
	}
	h.kubectl(namespace, "delete", "statefulset,configmap,poddisruptionbudget,job,serviceaccount,role,rolebinding",
		"--selector=app.kubernetes.io/part-of=spokedns")
}

// correctsASecret makes the release's key invalid. The check fails, but the rollback does not. If the Secret belongs to the release, as
// that of a parent chart does, the check lets the upgrade correct the key.
func (h *suite) correctsASecret(s release.Scenario) {
	h.must(h.Secret(h.Context(), s.Namespace, "tsig", map[string][]byte{"secret": []byte("no base64")}))
	h.helmFails("has been rolled back", h.Args("upgrade", s, "--rollback-on-failure")...)
	h.contains(h.helm("status", release.Release, "--namespace", s.Namespace), "STATUS: deployed")
	h.kubectl(s.Namespace, "annotate", "secret/tsig", "meta.helm.sh/release-name="+release.Release)
	h.contains(h.helm(h.Args("upgrade", s)...), "base64", "This release may correct that")
	h.kubectl(s.Namespace, "annotate", "secret/tsig", "meta.helm.sh/release-name-")
	h.must(h.Secret(h.Context(), s.Namespace, "tsig", map[string][]byte{"secret": []byte(h.Public.Key.Secret)}))
}
