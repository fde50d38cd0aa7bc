package externaldns

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/source/types"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Prefix is the prefix of external-dns's annotations since v0.22.
const Prefix = "external-dns.kubernetes.io/"

// AlphaPrefix is the prefix of external-dns's annotations before v0.22.
const AlphaPrefix = "external-dns.alpha.kubernetes.io/"

// Sources returns the sources that publish names for objects of the kinds. The kinds are those in the "resource" label of external-dns.
func Sources(kinds []string) []string {
	var sources []string
	for _, kind := range kinds {
		if source := claim.Source(kind); source != "" && !slices.Contains(sources, source) {
			sources = append(sources, source)
		}
	}
	return sources
}

// SourceOf returns the source for a kind of objects that the webhook does not watch, or "".
func SourceOf(kind schema.GroupKind) string {
	return map[schema.GroupKind]string{
		{Group: "route.openshift.io", Kind: "Route"}:            types.OpenShiftRoute,
		{Group: "projectcontour.io", Kind: "HTTPProxy"}:         types.ContourHTTPProxy,
		{Group: "getambassador.io", Kind: "Host"}:               types.AmbassadorHost,
		{Group: "gloo.solo.io", Kind: "Proxy"}:                  types.GlooProxy,
		{Group: "cis.f5.com", Kind: "VirtualServer"}:            types.F5VirtualServer,
		{Group: "cis.f5.com", Kind: "TransportServer"}:          types.F5TransportServer,
		{Group: "configuration.konghq.com", Kind: "TCPIngress"}: types.KongTCPIngress,
		{Group: "zalando.org", Kind: "RouteGroup"}:              types.SkipperRouteGroup,
	}[kind]
}

// flag is a flag of external-dns with its value, as one or two arguments.
type flag struct {
	name string
	args []string
}

// joined returns the flag as one argument: --name=value, or --name.
func (f flag) joined() string { return strings.Join(f.args, "=") }

// splitFlags splits arguments into flags.
func splitFlags(args []string) (flags []flag) {
	for i := 0; i < len(args); i++ {
		name, _, hasValue := strings.Cut(strings.TrimPrefix(args[i], "--"), "=")
		f := flag{strings.TrimPrefix(name, "no-"), args[i : i+1]}
		nextIsValue := i+1 < len(args) && !strings.HasPrefix(args[i+1], "--")
		if !hasValue && nextIsValue {
			f.args = args[i : i+2]
			i++
		}
		flags = append(flags, f)
	}
	return flags
}

// HasFlag reports whether the arguments contain a flag.
func HasFlag(args []string, name string) bool {
	return slices.ContainsFunc(splitFlags(args), func(f flag) bool { return f.name == name })
}

// FlagValue returns the value of a flag in the arguments. If the flag is repeated, it returns the last value.
func FlagValue(args []string, name string) (value string, given bool) {
	all := FlagValues(args, name)
	if len(all) == 0 {
		return "", false
	}
	return all[len(all)-1], true
}

// FlagValues returns all values of a flag in the arguments.
func FlagValues(args []string, name string) (all []string) {
	for _, f := range splitFlags(args) {
		if f.name == name {
			_, value, _ := strings.Cut(f.joined(), "=")
			all = append(all, value)
		}
	}
	return all
}

// MergeFlags returns args, followed by each flag in others that args does not set.
func MergeFlags(args, others []string) []string {
	all := slices.Clone(args)
	for _, f := range splitFlags(others) {
		if !HasFlag(args, f.name) {
			all = append(all, f.args...)
		}
	}
	return all
}

// IsOn reports whether the arguments turn on a switch.
func IsOn(args []string, name string) bool {
	return slices.Contains(args, "--"+name) || slices.Contains(args, "--"+name+"=true")
}

func withoutFlags(args []string, names ...string) (rest []string) {
	for _, f := range splitFlags(args) {
		if !slices.Contains(names, f.name) {
			rest = append(rest, f.args...)
		}
	}
	return rest
}

// WithValues returns the arguments with other values for a flag.
func WithValues(args []string, name string, values []string) []string {
	args = withoutFlags(args, name)
	for _, value := range values {
		args = append(args, "--"+name+"="+value)
	}
	return args
}

// SplitHidden separates the flags whose values are in another object, such as a Secret.
func SplitHidden(args []string) (rest, hidden []string) {
	for _, f := range splitFlags(args) {
		if strings.Contains(strings.Join(f.args, " "), "$(") {
			hidden = append(hidden, "--"+f.name)
		} else {
			rest = append(rest, f.args...)
		}
	}
	return rest, hidden
}

// flagDefinition describes a flag that external-dns has.
type flagDefinition struct {
	defaults []string
	isSwitch bool
}

// knownFlags returns the flags of the linked and of the latest release by name.
func knownFlags() map[string]flagDefinition {
	all := addedFlags()
	for _, f := range upstream.App(upstream.NewConfig()).Model().Flags {
		all[f.Name] = flagDefinition{defaults: f.Default, isSwitch: f.IsBoolFlag()}
	}
	return all
}

// SplitKnown separates knownFlags from other flags. Renamed flags get their new name.
func SplitKnown(args []string) (kept, unknown []string) {
	known := knownFlags()
	for _, f := range splitFlags(args) {
		if name := RenamedFlags()[f.name]; name != "" {
			f.args = []string{strings.Replace(f.joined(), f.name, name, 1)}
			f.name = name
		}
		_, isKnown := known[f.name]
		switch {
		case isKnown:
			kept = append(kept, f.args...)
		case !strings.HasPrefix(f.name, "webhook-provider-"): // the connection to the webhook does not matter here
			unknown = append(unknown, f.withPrintableName())
		}
	}
	return kept, unknown
}

// AllFlags returns the values of flags by name. A switch is "true" or "false".
func AllFlags(args []string) map[string][]string {
	all := map[string][]string{}
	for _, f := range splitFlags(args) {
		_, value, hasValue := strings.Cut(f.joined(), "=")
		if !hasValue {
			value = strconv.FormatBool(!strings.HasPrefix(f.args[0], "--no-"))
		}
		all[f.name] = append(all[f.name], value)
	}
	return all
}

// ChangedFlags is like AllFlags, but omits flags that are empty or have external-dns's default value.
func ChangedFlags(args []string) map[string][]string {
	known := knownFlags()
	all := AllFlags(args)
	maps.DeleteFunc(all, func(name string, values []string) bool {
		isEmpty := cmp.Or(values...) == ""
		return isEmpty || slices.Equal(values, known[name].defaults)
	})
	return all
}

// FormatFlag returns the arguments for a flag of ChangedFlags, or nil if the latest release does not have it.
func FormatFlag(name string, values []string) (args []string) {
	f, isKnown := knownFlags()[name]
	if !isKnown || name == removedFlag {
		return nil
	}
	for _, value := range values {
		args = append(args, environmentFlags(name, value, f.isSwitch)...)
	}
	return args
}

// WithoutFilters returns the arguments without the flags that select objects or names.
func WithoutFilters(args []string) []string {
	return withoutFlags(args, "source", "namespace", "label-filter", "annotation-filter", "ingress-class", "service-type-filter",
		"gateway-name", "gateway-namespace", "gateway-label-filter", "target-net-filter", "exclude-target-net",
		"domain-filter", "exclude-domains", "regex-domain-filter", "regex-domain-exclusion")
}

// Namespaces returns the namespaces that external-dns reads, or nil if it reads all.
func Namespaces(args []string) (all []string) {
	for _, list := range FlagValues(args, "namespace") {
		all = append(all, strings.Split(list, ",")...)
	}
	if slices.Contains(all, "") {
		return nil
	}
	slices.Sort(all)
	return slices.Compact(all)
}
