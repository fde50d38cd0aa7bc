package externaldns

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/listwatch"
)

// Running describes the external-dns that runs in a cluster.
type Running struct {
	Flags   []string
	Renamed []string // flags that have another name since external-dns v0.22
	Unknown []string // flags that the linked version does not have
	Release string   // the tag of its image; "" if it has none
}

// pathOf returns the API path of an object such as deployment/external-dns; "" if the text is no such object.
func pathOf(namespace, object string) string {
	kind, name, _ := strings.Cut(object, "/")
	path, ok := map[string]string{
		"deployment":  "/apis/apps/v1/namespaces/%s/deployments/%s",
		"deploy":      "/apis/apps/v1/namespaces/%s/deployments/%s",
		"statefulset": "/apis/apps/v1/namespaces/%s/statefulsets/%s",
		"pod":         "/api/v1/namespaces/%s/pods/%s",
	}[strings.ToLower(kind)]
	if !ok || name == "" {
		return ""
	}
	return fmt.Sprintf(path, namespace, name)
}

// IsObject reports whether a text names an object that can run external-dns, such as deployment/external-dns.
func IsObject(text string) bool { return pathOf("", text) != "" }

// FindRunning reads the flags and the release of external-dns from such an object.
func FindRunning(ctx context.Context, cluster *rest.Config, namespace, object string) (*Running, error) {
	api, err := listwatch.New(cluster)
	if err != nil {
		return nil, err
	}
	var found struct {
		Spec struct {
			corev1.PodSpec
			Template corev1.PodTemplateSpec
		}
	}
	if err := api.Get(ctx, pathOf(namespace, object), &found); err != nil {
		return nil, err
	}
	if r := RunningIn(slices.Concat(found.Spec.Containers, found.Spec.Template.Spec.Containers)); r != nil {
		return r, nil
	}
	return nil, fmt.Errorf("no container in namespace %s runs external-dns with a --source", namespace)
}

// RunningIn returns the external-dns among the containers of a pod, or nil.
func RunningIn(containers []corev1.Container) *Running {
	for _, c := range containers {
		flags := flagsOf(c)
		if !HasFlag(flags, "source") || IsOn(flags, "webhook-server") {
			continue
		}
		r := &Running{Release: releaseOf(c.Image)}
		for old := range RenamedFlags() {
			if HasFlag(flags, old) {
				r.Renamed = append(r.Renamed, old)
			}
		}
		if v, err := version.ParseGeneric(r.Release); err == nil {
			prefix := Prefix
			if v.LessThan(version.MajorMinor(0, 22)) {
				prefix = AlphaPrefix
			}
			flags = MergeFlags(flags, []string{"--annotation-prefix=" + prefix})
		}
		r.Flags, r.Unknown = splitKnown(flags)
		return r
	}
	return nil
}

// flagsOf returns the arguments of a container, and the flags in its environment variables that the arguments do not contain. $(NAME)
// remains if the value is in another object.
func flagsOf(c corev1.Container) []string {
	app := upstream.App(upstream.NewConfig())
	env := map[string]string{}
	var fromEnv []string
	for _, e := range c.Env {
		if e.ValueFrom != nil {
			e.Value = "$(" + e.Name + ")"
		}
		env[e.Name] = e.Value
		if name, ok := strings.CutPrefix(e.Name, "EXTERNAL_DNS_"); ok && e.Value != "" {
			name = strings.ToLower(strings.ReplaceAll(name, "_", "-"))
			f := app.GetFlag(name)
			fromEnv = append(fromEnv, environmentFlags(name, e.Value, f != nil && f.Model().IsBoolFlag())...)
		}
	}
	args := slices.DeleteFunc(slices.Concat(c.Command, c.Args), func(arg string) bool {
		return !strings.HasPrefix(arg, "-") && strings.Contains(arg, "external-dns")
	})
	for i, arg := range args {
		for name, value := range env {
			arg = strings.ReplaceAll(arg, "$("+name+")", value)
		}
		args[i] = arg
	}
	return MergeFlags(args, fromEnv)
}

// environmentFlags converts an environment variable to flags, like external-dns: a switch is true or false, and a list has one value per
// line.
func environmentFlags(name, text string, isSwitch bool) (args []string) {
	if on, err := strconv.ParseBool(text); err == nil && isSwitch {
		if on {
			return []string{"--" + name}
		}
		return []string{"--no-" + name}
	}
	for value := range strings.Lines(text) {
		args = append(args, "--"+name+"="+strings.TrimRight(value, "\r\n"))
	}
	return args
}

// releaseOf returns the tag of an image, such as v0.22.0 for external-dns:v0.22.0@sha256:….
func releaseOf(image string) string {
	image, _, _ = strings.Cut(image, "@")
	_, name, _ := strings.Cut(image[strings.LastIndex(image, "/")+1:], ":")
	return name
}
