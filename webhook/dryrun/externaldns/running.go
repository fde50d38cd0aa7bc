package externaldns

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/rest"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/listwatch"
)

// Running describes the external-dns that runs in a cluster.
type Running struct {
	Flags   []string
	Renamed []string // flags that have another name since external-dns v0.22
	Unknown []string // flags that the linked version does not have
	Release string   // the tag of its image; "" if it has none

	Workload  metav1.ObjectMeta // of the Deployment, or whichever object has the pod
	Metadata  metav1.ObjectMeta // of the pod
	Pod       *corev1.PodSpec
	Container *corev1.Container // the container in Pod that runs external-dns
}

// Before reports whether its release is known to be older than v0.MINOR.
func (r *Running) Before(minor uint) bool { return isBefore(r.Release, minor) }

// IsSupported reports whether its release is known to be one from Oldest to Latest.
func (r *Running) IsSupported() bool { return !r.Before(Oldest) && r.Before(Latest+1) }

func isBefore(release string, minor uint) bool {
	v, err := version.ParseGeneric(release)
	return err == nil && v.LessThan(version.MajorMinor(0, minor))
}

// Sidecar returns the container that serves --provider=webhook, or nil if the provider is not in this pod. Among several
// other containers, it prefers one with "webhook" in its name.
func (r *Running) Sidecar() (found *corev1.Container) {
	provider, _ := FlagValue(r.Flags, "provider")
	isLocal := slices.Contains([]string{"localhost", "127.0.0.1", "::1", "0.0.0.0"}, r.WebhookURL().Hostname())
	if provider != "webhook" || !isLocal {
		return nil
	}
	for i, c := range slices.Concat(r.Pod.Containers, r.Pod.InitContainers) {
		isInitContainer := i >= len(r.Pod.Containers)
		endsBeforeStart := isInitContainer && c.RestartPolicy == nil
		if endsBeforeStart || c.Name == r.Container.Name {
			continue
		}
		if found == nil || strings.Contains(c.Name, "webhook") {
			found = &c
		}
	}
	return found
}

// WebhookURL returns the --webhook-provider-url of external-dns, or its default. The URL is empty if the flag is invalid.
func (r *Running) WebhookURL() *url.URL {
	text, _ := FlagValue(r.Flags, "webhook-provider-url")
	parsed, _ := url.Parse(cmp.Or(text, "http://localhost:8888"))
	return cmp.Or(parsed, &url.URL{})
}

// HasOtherProvider reports whether its provider is known not to be a spokedns with a configuration file.
func (r *Running) HasOtherProvider() bool {
	if c := r.Sidecar(); c != nil {
		hasFile := HasFlag(c.Args, "config") || slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == "CONFIG" })
		return !hasFile && !strings.Contains(c.Image, "spokedns")
	}
	provider, _ := FlagValue(r.Flags, "provider")
	return provider != "webhook"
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

// IsObject reports whether a text names an object that can run external-dns, such as deployment/external-dns, instead of a file.
func IsObject(text string) bool {
	info, err := os.Stat(text)
	isFile := err == nil && !info.IsDir()
	hasKindAndName := pathOf("", text) != ""
	return hasKindAndName && !isFile
}

// FindRunning reads the flags and the release of external-dns from an object such as deployment/external-dns.
func FindRunning(ctx context.Context, cluster *rest.Config, namespace, object string) (*Running, error) {
	api, err := listwatch.New(cluster)
	if err != nil {
		return nil, err
	}
	var found struct {
		Metadata metav1.ObjectMeta
		Spec     struct {
			corev1.PodSpec
			Template corev1.PodTemplateSpec
		}
	}
	if err := api.Get(ctx, pathOf(namespace, object), &found); err != nil {
		return nil, err
	}
	pod := found.Spec.Template
	if found.Spec.Containers != nil { // the object is a Pod
		pod = corev1.PodTemplateSpec{ObjectMeta: found.Metadata, Spec: found.Spec.PodSpec}
	}
	if r := RunningIn(&pod.Spec); r != nil {
		r.Workload, r.Metadata = found.Metadata, pod.ObjectMeta
		return r, nil
	}
	return nil, fmt.Errorf("no container in namespace %s runs external-dns with a --source", namespace)
}

// RunningIn returns the external-dns among the containers of a pod, or nil.
func RunningIn(pod *corev1.PodSpec) *Running {
	for i, c := range pod.Containers {
		flags := flagsOf(c)
		isOnlyProvider := IsOn(flags, "webhook-server") // it serves another external-dns
		if !HasFlag(flags, "source") || isOnlyProvider {
			continue
		}
		r := &Running{Release: releaseOf(c.Image), Pod: pod, Container: &pod.Containers[i]}
		for old := range RenamedFlags() {
			if HasFlag(flags, old) {
				r.Renamed = append(r.Renamed, old)
			}
		}
		r.Flags, r.Unknown = SplitKnown(withDefaultPrefix(flags, r.Release))
		return r
	}
	return nil
}

// withDefaultPrefix adds the default --annotation-prefix of a release, unless the flag is set, or the release is no version number.
func withDefaultPrefix(flags []string, release string) []string {
	if _, err := version.ParseGeneric(release); err != nil {
		return flags
	}
	prefix := Prefix
	if isBefore(release, 22) {
		prefix = AlphaPrefix
	}
	return MergeFlags(flags, []string{"--annotation-prefix=" + prefix})
}

// flagsOf returns the arguments of a container, and the flags in its environment variables that the arguments do not contain. $(NAME)
// remains if the value is in another object.
func flagsOf(c corev1.Container) []string {
	return MergeFlags(expandedArgs(c), flagsInVariables(c.Env))
}

// valueOrReference returns the value of a variable, or $(NAME) if the value is in another object.
func valueOrReference(e corev1.EnvVar) string {
	if e.ValueFrom != nil {
		return "$(" + e.Name + ")"
	}
	return e.Value
}

// flagsInVariables converts variables such as EXTERNAL_DNS_TXT_OWNER_ID=hub to flags such as --txt-owner-id=hub.
func flagsInVariables(variables []corev1.EnvVar) (flags []string) {
	app := upstream.App(upstream.NewConfig())
	for _, e := range variables {
		name, isFlag := strings.CutPrefix(e.Name, "EXTERNAL_DNS_")
		value := valueOrReference(e)
		if !isFlag || value == "" {
			continue
		}
		name = strings.ToLower(strings.ReplaceAll(name, "_", "-"))
		definition := app.GetFlag(name)
		isSwitch := definition != nil && definition.Model().IsBoolFlag()
		flags = append(flags, environmentFlags(name, value, isSwitch)...)
	}
	return flags
}

// expandedArgs returns the arguments of a container after the program, with the values of its variables in place of $(NAME).
func expandedArgs(c corev1.Container) []string {
	env := map[string]string{}
	for _, e := range c.Env {
		env[e.Name] = valueOrReference(e)
	}
	args := slices.Concat(c.Command, c.Args)
	for len(args) > 0 && !strings.HasPrefix(args[0], "-") { // the program
		args = args[1:]
	}
	for i, arg := range args {
		for name, value := range env {
			arg = strings.ReplaceAll(arg, "$("+name+")", value)
		}
		args[i] = arg
	}
	return args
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
	parts := strings.Split(image, "/") // the first part can have a colon, too: before a port
	_, tag, _ := strings.Cut(parts[len(parts)-1], ":")
	return tag
}
