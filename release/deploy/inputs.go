package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// inputsOf returns the Secrets and ConfigMaps without which a pod does not start, in the form secret/NAME or configmap/NAME.
func inputsOf(pod corev1.PodSpec) (inputs []string) {
	add := func(kind, name string, optional *bool) {
		if optional == nil || !*optional {
			inputs = append(inputs, kind+"/"+name)
		}
	}
	for _, v := range pod.Volumes {
		switch {
		case v.Secret != nil:
			add("secret", v.Secret.SecretName, v.Secret.Optional)
		case v.ConfigMap != nil:
			add("configmap", v.ConfigMap.Name, v.ConfigMap.Optional)
		case v.Projected != nil:
			for _, source := range v.Projected.Sources {
				if s := source.Secret; s != nil {
					add("secret", s.Name, s.Optional)
				} else if m := source.ConfigMap; m != nil {
					add("configmap", m.Name, m.Optional)
				}
			}
		}
	}
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		for _, e := range c.Env {
			if from := e.ValueFrom; from != nil && from.SecretKeyRef != nil {
				add("secret", from.SecretKeyRef.Name, from.SecretKeyRef.Optional)
			} else if from != nil && from.ConfigMapKeyRef != nil {
				add("configmap", from.ConfigMapKeyRef.Name, from.ConfigMapKeyRef.Optional)
			}
		}
		for _, from := range c.EnvFrom {
			if s := from.SecretRef; s != nil {
				add("secret", s.Name, s.Optional)
			} else if m := from.ConfigMapRef; m != nil {
				add("configmap", m.Name, m.Optional)
			}
		}
	}
	return inputs
}

// inputsOfUser returns the inputs that only the user can create. The values name them, but no other object of the release does, such as a
// Certificate or an ExternalSecret.
func (c contents) inputsOfUser(values userValues) (inputs []string) {
	for _, pod := range c.pods {
		for _, input := range inputsOf(pod) {
			if _, name, _ := strings.Cut(input, "/"); values.texts[name] && !strings.Contains(c.others+c.roles, strconv.Quote(name)) {
				inputs = append(inputs, input)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(inputs)))
}

// updateURLsOfUser returns the Secrets with update URLs that only the user can create, in the form secret/NAME. They are no inputs, because
// ipcontroller starts without them, and reads them through the API. So its Role always names them.
func (c contents) updateURLsOfUser() (secrets []string) {
	for _, pod := range c.pods {
		for _, container := range pod.Containers {
			for _, arg := range container.Args {
				target, isURL := strings.CutPrefix(arg, "--update-urls=")
				if name, _, _ := strings.Cut(target, "="); isURL && !strings.Contains(c.others, strconv.Quote(name)) {
					secrets = append(secrets, "secret/"+name)
				}
			}
		}
	}
	return secrets
}

// missing returns the inputs that do not exist, or none if that is unknown.
func (c cluster) missing(ctx context.Context, inputs []string) []string {
	if len(inputs) == 0 {
		return nil
	}
	existing, err := output(quiet(c.kubectl(ctx, append([]string{"get", "--ignore-not-found", "--output=name"}, inputs...)...)))
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(inputs), func(input string) bool { return slices.Contains(strings.Fields(existing), input) })
}

// announceMissing lets the user create what is missing during the build. That is no error yet, because a controller may copy it into a new
// namespace.
func (c cluster) announceMissing(ctx context.Context, to io.Writer, objects contents, values userValues) {
	announce := func(needed []string, reason string) {
		for _, name := range c.missing(ctx, needed) {
			fmt.Fprintf(to, "Create %s in namespace %s now, because %s.\n", name, c.namespace, reason)
		}
	}
	announce(objects.inputsOfUser(values), "the pods cannot start without it (docs/install.md#credentials)")
	announce(objects.updateURLsOfUser(), "ipcontroller reads an update URL from its key url (docs/wan-ip.md)")
}
