package install

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// Plan returns the next step in a cluster and the values that would change, or "". It only reads.
func (e *Engine) Plan(ctx context.Context, c Cluster, w Wish) (string, error) {
	release, err := e.connect(ctx, c, w)
	if invalid, ok := errors.AsType[*ValuesError](err); ok {
		return "refused: " + invalid.Error() + "\n", nil
	}
	if err != nil {
		return "", err
	}

	exists, deletionNotice, err := release.Namespace(ctx)
	if err != nil || deletionNotice != "" { // there is no step while the namespace is being deleted
		return deletionNotice, err
	}
	var f Found
	if exists {
		if f, err = release.Find(ctx); err != nil {
			return "", err
		}
	}

	if exists && w.joins() {
		if err := release.assumeCredential(ctx); err != nil {
			return "", err
		}
	}

	w = release.wish
	step, why := Decide(e.wantedDigest(w), f, w.DrainTimeout)
	if step == DoNothing {
		return "", nil
	}
	var oldValues map[string]any
	if release.last != nil {
		oldValues = release.last.Config
	}
	return describePlan(w, exists, step, why, oldValues), nil
}

// describePlan returns a plan as text: the step, its reason, and the changed values. Old values are not shown, because
// users who may read the plan may not be allowed to read Helm's Secret.
func describePlan(w Wish, namespaceExists bool, step Step, why string, oldValues map[string]any) string {
	var out strings.Builder
	if !namespaceExists {
		fmt.Fprintf(&out, "+ namespace %s\n", w.Namespace)
	}
	for _, s := range w.Secrets {
		fmt.Fprintf(&out, "= Secret %s as %s/%s\n", s.Source, w.Namespace, s.Target)
	}
	if w.joins() {
		fmt.Fprintf(&out, "= credential for subdomain %s as Secret %s/%s\n", w.Subdomain, w.Namespace, v1alpha1.CredentialSecret)
	}
	fmt.Fprintf(&out, "%s release %s/%s: %s\n", verb(step), w.Namespace, w.Release, why)
	if !w.wantsRelease() || step == Refuse {
		return out.String()
	}

	old, values := flatten(oldValues), flatten(w.Values)
	for _, path := range slices.Sorted(maps.Keys(values)) {
		oldValue, known := old[path]
		switch {
		case !known:
			fmt.Fprintf(&out, "+ %s: %s\n", path, values[path])
		case oldValue != values[path]:
			fmt.Fprintf(&out, "~ %s: %s\n", path, values[path])
		}
	}
	for _, path := range slices.Sorted(maps.Keys(old)) {
		if _, kept := values[path]; !kept {
			fmt.Fprintf(&out, "- %s\n", path)
		}
	}
	return out.String()
}

// verb returns the verb for a step.
func verb(s Step) string {
	switch s {
	case Install:
		return "install"
	case Drain, Uninstall:
		return "drain and uninstall"
	case Refuse:
		return "refuse"
	case Wait:
		return "wait for"
	}
	return "upgrade"
}

// flatten returns nested values by path.
func flatten(values map[string]any) map[string]string {
	out := map[string]string{}
	var walk func(path string, v any)
	walk = func(path string, v any) {
		if m, ok := v.(map[string]any); ok && len(m) > 0 {
			for key, v := range m {
				walk(path+"."+key, v)
			}
			return
		}
		text, _ := json.Marshal(v) // values were read from JSON
		out[path] = string(text)
	}
	for key, v := range values {
		walk(key, v)
	}
	return out
}
