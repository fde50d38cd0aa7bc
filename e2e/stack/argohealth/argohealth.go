// Package argohealth judges the objects of our charts as Argo CD does, with the health checks of the manual.
package argohealth

import (
	"os"
	"path/filepath"

	lua "github.com/yuin/gopher-lua"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Health is the state of an object.
type Health string

// A sync waits while an object is Progressing, and fails if one is Degraded.
const (
	Healthy     Health = "Healthy"
	Progressing Health = "Progressing"
	Degraded    Health = "Degraded"
)

// Of returns the health of an object. A kind without a check is healthy.
func Of(u *unstructured.Unstructured) (Health, error) {
	if u.GroupVersionKind().Group == "dns.spokedns.io" {
		return byScript(u)
	}
	number := func(path ...string) int64 {
		n, _, _ := unstructured.NestedInt64(u.Object, path...)
		return n
	}
	isHealthy := true
	switch u.GetKind() {
	case "Deployment", "StatefulSet":
		replicas := number("spec", "replicas")
		isHealthy = number("status", "observedGeneration") == u.GetGeneration() && number("status", "replicas") == replicas &&
			number("status", "updatedReplicas") == replicas && number("status", "readyReplicas") == replicas
	case "Service":
		kind, _, _ := unstructured.NestedString(u.Object, "spec", "type")
		addresses, _, _ := unstructured.NestedSlice(u.Object, "status", "loadBalancer", "ingress")
		isHealthy = kind != "LoadBalancer" || len(addresses) > 0
	case "Job":
		if number("status", "failed") > number("spec", "backoffLimit") {
			return Degraded, nil
		}
		isHealthy = number("status", "succeeded") > 0
	}
	if isHealthy {
		return Healthy, nil
	}
	return Progressing, nil
}

// byScript runs the manual's check in Argo CD's interpreter, with only the base library.
func byScript(u *unstructured.Unstructured) (Health, error) {
	text, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "examples", "gitops", "argocd", "health.yaml"))
	if err != nil {
		return "", err
	}
	var patch corev1.ConfigMap
	if err := yaml.UnmarshalStrict(text, &patch); err != nil {
		return "", err
	}
	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer state.Close()
	lua.OpenBase(state)
	state.SetGlobal("obj", toLua(state, u.Object))
	if err := state.DoString(patch.Data["resource.customizations.health.dns.spokedns.io_"+u.GetKind()]); err != nil {
		return "", err
	}
	const topOfStack = -1
	return Health(state.GetField(state.Get(topOfStack), "status").String()), nil
}

func toLua(state *lua.LState, value any) lua.LValue {
	switch value := value.(type) {
	case string:
		return lua.LString(value)
	case int64:
		return lua.LNumber(value)
	case []any:
		list := state.NewTable()
		for _, item := range value {
			list.Append(toLua(state, item))
		}
		return list
	case map[string]any:
		fields := state.NewTable()
		for name, item := range value {
			fields.RawSetString(name, toLua(state, item))
		}
		return fields
	}
	return lua.LNil
}
