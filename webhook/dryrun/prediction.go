package dryrun

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

// This file decides whether the webhook knows exactly which names its external-dns publishes. Only then may it create names itself.

// harmlessFlags returns the flags that have no effect on new names, or one that the webhook knows, besides repeatedFlags.
func harmlessFlags() []string {
	return []string{
		"provider", "policy", "interval", "events", "min-event-sync-interval", "log-level", "log-format", "metrics-address",
		"request-timeout", "kube-api-request-timeout", "kube-api-qps", "kube-api-burst",
		"managed-record-types", "exclude-record-types", "domain-filter", "exclude-domains",
		"annotation-prefix", externaldns.LegacyPrefixFlag, "gateway-listener-sets",
	}
}

// OwnExternalDNS returns what reads the external-dns in this program's pod, or nil outside a pod.
func OwnExternalDNS() commandline.ReadExternalDNS {
	namespace, name := os.Getenv("POD_NAMESPACE"), os.Getenv("POD_NAME")
	if namespace == "" || name == "" {
		return nil
	}
	return func(ctx context.Context, cluster *rest.Config) (commandline.Predict, error) {
		api, err := listwatch.New(cluster)
		if err != nil {
			return nil, err
		}
		var pod corev1.Pod
		err = api.Get(ctx, "/api/v1/namespaces/"+namespace+"/pods/"+name, &pod)
		return func(f *config.File) immediate.Prediction { return Predict(&pod.Spec, f) }, err
	}
}

// Predict returns what the external-dns in a pod publishes beside a webhook with a configuration.
func Predict(pod *corev1.PodSpec, f *config.File) immediate.Prediction {
	var all []*externaldns.Running
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		if r := externaldns.RunningIn(&corev1.PodSpec{Containers: []corev1.Container{c}}); r != nil {
			all = append(all, r)
		}
	}
	if len(all) != 1 || !isOnlyClientOf(all[0], f.Server.Listen) {
		return immediate.Prediction{WhyUnknown: "the webhook does not serve exactly one external-dns, in its own pod and on loopback"}
	}
	r := all[0]
	if why := cmp.Or(whyUnknownProgram(r), whyUnknownFlags(r), whyOtherSettings(r, f)); why != "" {
		return immediate.Prediction{WhyUnknown: why}
	}
	selection, err := externaldns.NewSelection(r.Flags)
	if err != nil {
		return immediate.Prediction{WhyUnknown: "the flags of external-dns are invalid"}
	}
	if selection.Interval() > maxInterval {
		return immediate.Prediction{WhyUnknown: "the --interval of external-dns is above one second, so it is unknown whether it runs"}
	}
	return immediate.Prediction{Manages: selection.ManagesRecord}
}

const maxInterval = time.Second

func isOnlyClientOf(r *externaldns.Running, listen string) bool {
	isLoopback := func(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
	provider, _ := externaldns.FlagValue(r.Flags, "provider")
	host, port, _ := net.SplitHostPort(listen)
	return provider == "webhook" && isLoopback(host) && isLoopback(r.WebhookURL().Hostname()) && r.WebhookURL().Port() == port
}

func whyUnknownProgram(r *externaldns.Running) string {
	isFile := func(arg string) bool { return strings.HasPrefix(arg, "@") }
	switch c := r.Container; {
	case !r.IsSupported():
		return fmt.Sprintf("the image of external-dns has no tag from v0.%d to v0.%d", externaldns.Oldest, externaldns.Latest)
	case len(c.Command)+len(c.EnvFrom) > 0 || slices.ContainsFunc(c.Args, isFile):
		return "external-dns may get further flags from its command, from envFrom or from a file"
	}
	return ""
}

func whyUnknownFlags(r *externaldns.Running) string {
	texts, lists := repeatedFlags(&config.File{})
	delete(texts, "txt-encrypt-aes-key")
	_, unknown := externaldns.SplitHidden(r.Flags)
	for _, name := range slices.Sorted(maps.Keys(externaldns.ChangedFlags(r.Flags))) {
		if texts[name] == nil && lists[name] == nil && !slices.Contains(harmlessFlags(), name) && !strings.HasPrefix(name, "webhook-provider-") {
			unknown = append(unknown, "--"+name)
		}
	}
	if registry, _ := externaldns.FlagValue(r.Flags, "registry"); !slices.Contains([]string{"", "txt", "noop"}, registry) {
		unknown = append(unknown, "--registry="+registry)
	}
	if unknown = slices.Concat(unknown, r.Unknown); len(unknown) == 0 {
		return ""
	}
	slices.Sort(unknown)
	return "the webhook does not imitate these flags of external-dns: " + strings.Join(slices.Compact(unknown), ", ")
}

// whyOtherSettings returns which flag the configuration does not repeat, or "".
func whyOtherSettings(r *externaldns.Running, f *config.File) string {
	configured := *f
	configured.Filters = f.Policy().Filters
	texts, lists := repeatedFlags(&configured)
	flags := externaldns.MergeFlags(r.Flags, []string{"--registry=txt", "--txt-owner-id=default"})
	sorted := func(values []string) []string { return slices.Compact(slices.Sorted(slices.Values(values))) }

	var differing []string
	for name, setting := range texts {
		if value, _ := externaldns.FlagValue(flags, name); lists[name] == nil && value != *setting {
			differing = append(differing, name)
		}
	}
	for name, setting := range lists {
		values := slices.DeleteFunc(externaldns.FlagValues(flags, name), func(value string) bool { return value == "" })
		if !slices.Equal(sorted(values), sorted(*setting)) {
			differing = append(differing, name)
		}
	}

	prefix, _ := externaldns.FlagValue(flags, "annotation-prefix")
	prefixes := []string{prefix}
	if externaldns.IsOn(flags, externaldns.LegacyPrefixFlag) && !r.Before(23) {
		prefixes = append(prefixes, externaldns.AlphaPrefix)
		if strings.Contains(f.Filters.AnnotationFilter, prefix) && prefix != externaldns.AlphaPrefix {
			return "the --annotation-filter of external-dns also applies to annotations with the older prefix"
		}
	}
	if !slices.Equal(sorted(prefixes), sorted(server.MetadataKeys(f).Prefixes)) {
		differing = append(differing, "annotation-prefix")
	}
	if differing == nil {
		return ""
	}
	return "externalDNS or externalDNSFilters in the configuration does not repeat the flag --" + slices.Min(differing) + " of external-dns"
}
