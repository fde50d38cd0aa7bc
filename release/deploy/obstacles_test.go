package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/release/checkout"
)

func TestOnlyWhatTheUserMustCorrectIsAnObstacle(t *testing.T) {
	const spec = `{containers: [{name: a, image: "ghcr.io/me/webhook:new"}], imagePullSecrets: [{name: login}],
		volumes: [{name: a, secret: {secretName: tsig}}]}`
	p := plan{pods: []corev1.PodSpec{parsed[corev1.PodSpec](t, spec)}, registry: "ghcr.io/me", namespace: "dns"}
	waits := func(reason, message string) string {
		return `status: {phase: Pending, initContainerStatuses: [{image: "ghcr.io/me/webhook:new", state: {waiting: {reason: ` + reason +
			`, message: '` + message + `'}}}]}`
	}
	denied, creating := waits("ImagePullBackOff", "403 Forbidden"), waits("ContainerCreating", "")
	for name, c := range map[string]struct{ spec, rest, missing, want string }{
		"it starts":           {spec, creating, "secret/other", ""},
		"a missing Secret":    {spec, creating, "secret/tsig", "secret/tsig does not exist in namespace dns"},
		"a missing key":       {spec, waits("CreateContainerConfigError", "no key token in Secret dns/a"), "", "no key token"},
		"an awaited Secret":   {spec, waits("CreateContainerConfigError", `secret "issued" not found`), "", ""},
		"a private image":     {spec, denied, "", "403 Forbidden\nNew packages at GHCR are private"},
		"another platform":    {spec, waits("ErrImagePull", "no match for platform in manifest"), "", `ARCH="amd64 arm64"`},
		"an earlier image":    {strings.Replace(spec, ":new", ":old", 1), denied, "", ""},
		"an earlier login":    {strings.Replace(spec, "login", "old", 1), denied, "", ""},
		"an earlier Secret":   {strings.Replace(spec, "tsig", "old", 1), denied, "", ""},
		"an injected sidecar": {strings.Replace(spec, "containers: [", "containers: [{image: proxy}, ", 1), denied, "", "cannot pull"},
		"it ends":             {spec, denied + `, metadata: {deletionTimestamp: "2026-01-01T00:00:00Z"}`, "", ""},
		"it runs":             {spec, "status: {phase: Running}", "secret/tsig", ""},
	} {
		got := p.obstacle(parsed[corev1.Pod](t, "{spec: "+c.spec+", "+c.rest+"}"), strings.Fields(c.missing))
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyALastingObstacleEndsTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for period, ends := range map[int]bool{5: false, 1000: true} {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			polls := 0
			err := awaitObstacle(ctx, func() map[string]string {
				if polls++; polls%period == 0 {
					return nil
				}
				return map[string]string{"a": "no image"}
			})
			cancel()
			if (err != nil) != ends {
				t.Errorf("if the obstacle ends after %d polls: got %v", period, err)
			}
		}
	})
}

func TestInputsAreWhatAPodRequires(t *testing.T) {
	pod := parsed[corev1.PodSpec](t, `{
		volumes: [{secret: {secretName: a}}, {configMap: {name: b}}, {projected: {sources: [{secret: {name: c}}, {configMap: {name: d}}]}},
			{secret: {secretName: optional, optional: true}}],
		initContainers: [{env: [{value: x}, {valueFrom: {secretKeyRef: {name: e}}}, {valueFrom: {configMapKeyRef: {name: f}}}]}],
		containers: [{envFrom: [{secretRef: {name: g}}, {configMapRef: {name: h}}]}]}`)
	const want = "secret/a configmap/b secret/c configmap/d secret/e configmap/f secret/g configmap/h"
	if got := strings.Join(inputsOf(pod), " "); got != want {
		t.Errorf("got %s", got)
	}
}

func TestUsersOnlyCreateWhatTheReleaseDoesNot(t *testing.T) {
	root, charts := checkout.Root(), t.TempDir()
	t.Setenv("PATH", filepath.Join(root, ".tools")+":"+os.Getenv("PATH"))
	must(t, os.CopyFS(charts, os.DirFS(filepath.Join(root, "charts"))))
	const external = "webhook: {extraObjects: [{apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: tsig}}]}"
	for _, c := range []struct{ example, addition, want string }{
		{example: "quickstart", want: "secret/tsig"},
		{example: "quickstart", addition: external},
		{example: "split-horizon", want: "secret/etcd-client secret/tsig"},
		{example: "nothing-yet"}, // its values name the Secrets of its name servers
		{example: "landscape-center"},
	} {
		r := release{cluster: cluster{namespace: "dns"}, name: "dns", chart: filepath.Join(charts, "spokedns")}
		var err error
		example := filepath.Join(r.chart, "examples", c.example+".yaml")
		r.values, err = readValues(append([]string{example}, valuesFiles(t, c.addition)...), "a.test")
		must(t, err)
		rendered, err := r.render(t.Context())
		must(t, err)
		objects, err := rendered.contents()
		must(t, err)
		if got := strings.Join(objects.inputsOfUser(r.values), " "); got != c.want || len(objects.podsWith("a.test")) == 0 {
			t.Errorf("%+v: got %q, and %d pods with our images", c, got, len(objects.podsWith("a.test")))
		}
	}
}

func TestMissingSecretsOfUpdateURLsAreAnnounced(t *testing.T) {
	root, charts, path := checkout.Root(), t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(path, "kubectl"), []byte("#!/bin/sh\necho secret/exists"), 0o700))
	t.Setenv("PATH", path+":"+filepath.Join(root, ".tools")+":"+os.Getenv("PATH"))
	must(t, os.CopyFS(charts, os.DirFS(filepath.Join(root, "charts"))))
	const addition = `{install: {ipcontroller: true},
  ipcontroller: {updateURLs: [{secretName: exists}, {secretName: external}, {secretName: ntfy, post: "address={ipv4}"}]},
  webhook: {extraObjects: [{apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: external}}]}}`
	r := release{cluster: cluster{namespace: "dns"}, name: "dns", chart: filepath.Join(charts, "spokedns")}
	files := append([]string{filepath.Join(r.chart, "examples", "quickstart.yaml")}, valuesFiles(t, addition)...)
	var err error
	r.values, err = readValues(files, "a.test")
	must(t, err)
	rendered, err := r.render(t.Context())
	must(t, err)
	objects, err := rendered.contents()
	must(t, err)

	var got strings.Builder
	r.announceMissing(t.Context(), &got, objects, r.values)
	const want = "Create secret/tsig in namespace dns now, because the pods cannot start without it (docs/install.md#credentials).\n" +
		"Create secret/ntfy in namespace dns now, because ipcontroller reads an update URL from its key url (docs/wan-ip.md).\n"
	if got.String() != want {
		t.Errorf("got %s", &got)
	}
}
