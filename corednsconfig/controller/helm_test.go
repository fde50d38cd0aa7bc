package controller_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/internal/sleep"
)

// helm is a fake controller.Installer. It succeeds unless a test sets another behavior for a cluster.
type helm struct {
	mu       sync.Mutex
	releases map[string]string // "namespace/release values" by cluster
	draining map[string]bool
	behavior map[string]string // fail, hang, panic
	log      []string

	subdomains map[string]string // of the joined clusters
}

// crashing is a value with which the pods of a release never become ready.
const crashing = "crashing"

func newHelm() *helm {
	return &helm{
		releases: map[string]string{}, draining: map[string]bool{}, behavior: map[string]string{}, subdomains: map[string]string{},
	}
}

func shortName(cluster string) string { return cluster[strings.LastIndex(cluster, "/")+1:] }

// releaseText describes a release by its namespace, its name, and the chart value "a", which the tests vary.
func releaseText(w install.Wish) string {
	return fmt.Sprintf("%s/%s %v", w.Namespace, w.Release, w.Values["a"])
}

// Step implements controller.Installer. It takes five seconds. After installing or draining, it requests the next step in ten seconds.
func (h *helm) Step(ctx context.Context, c install.Cluster, w install.Wish) (install.Report, error) {
	h.mu.Lock()
	behavior := h.behavior[shortName(c.Name)]
	h.mu.Unlock()
	switch behavior {
	case "hang":
		_ = sleep.For(ctx, 14*time.Minute) // nearly the timeout of a job
		return install.Report{}, context.DeadlineExceeded
	case "panic":
		panic("a fault of Helm's")
	case "error":
		return install.Report{}, errors.New("connection refused")
	case "taken":
		return install.Report{State: install.Failed, Reason: install.SubdomainRefused}, nil
	case "foreign":
		return install.Report{State: install.Failed, Reason: install.ForeignRelease}, nil
	case "fail":
		return install.Report{State: install.Failed, Reason: install.HelmFailed, Message: "attempting to grant"}, nil
	}
	_ = sleep.For(ctx, 5*time.Second)
	h.mu.Lock()
	defer h.mu.Unlock()
	name := shortName(c.Name)
	installed := h.releases[name]
	if w.Subdomain != "" {
		h.subdomains[name] = w.Subdomain
	}
	removes := w.Values == nil
	record := func(what install.Step) { h.log = append(h.log, string(what)+" "+name) }
	switch {
	case removes && installed == "":
		return install.Report{State: install.Gone}, nil
	case removes && !strings.HasPrefix(installed, w.Namespace+"/"+w.Release+" "):
		return install.Report{}, fmt.Errorf("%s/%s is to go, and there is %s", w.Namespace, w.Release, installed)
	case removes && !h.draining[name]:
		h.draining[name] = true
		record(install.Drain)
		return install.Report{State: install.Draining, Did: install.Drain, NamespaceReady: true, Again: 10 * time.Second}, nil
	case removes:
		delete(h.releases, name)
		delete(h.draining, name)
		record(install.Uninstall)
		return install.Report{State: install.Gone, Did: install.Uninstall}, nil
	case installed != releaseText(w) || h.draining[name]:
		delete(h.draining, name)
		h.releases[name] = releaseText(w)
		record(install.Install)
		return install.Report{State: install.Installing, Did: install.Install, NamespaceReady: true, Again: 10 * time.Second}, nil
	case behavior == "no nodes" || w.Values["a"] == crashing:
		return install.Report{State: install.Failed, Reason: install.Unhealthy, NamespaceReady: true}, nil
	}
	return install.Report{State: install.Installed, NamespaceReady: true, Message: "it is installed as specified"}, nil
}

// Plan implements controller.Installer.
func (h *helm) Plan(_ context.Context, c install.Cluster, w install.Wish) (string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.releases[shortName(c.Name)] == releaseText(w) {
		return "", nil
	}
	return "install " + releaseText(w) + "\n", nil
}

// Digest implements controller.Installer.
func (h *helm) Digest(w install.Wish) string { return releaseText(w) }

// Rights implements controller.Installer.
func (h *helm) Rights(_ context.Context, w install.Wish) ([]install.Right, error) {
	rule := func(what string) []rbacv1.PolicyRule {
		return []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{what}, Verbs: []string{"get"}}}
	}
	return []install.Right{{Rules: rule(fmt.Sprint(w.Values["a"]))}, {Namespace: w.Namespace, Rules: rule("secrets")}}, nil
}

func rightsText(rights []install.Right, known bool) string {
	var out []string
	for _, r := range rights {
		out = append(out, r.Namespace+":"+r.Rules[0].Resources[0])
	}
	return fmt.Sprint(known, out)
}

// contents returns the release in each cluster.
func (h *helm) contents() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	var out []string
	for _, name := range slices.Sorted(maps.Keys(h.releases)) {
		out = append(out, name+"="+h.releases[name])
	}
	return strings.Join(out, "; ")
}

// takeActions returns the actions since its last call.
func (h *helm) takeActions() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := strings.Join(h.log, "; ")
	h.log = nil
	return out
}

func (h *helm) setBehavior(name, behavior string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.behavior[name] = behavior
}
