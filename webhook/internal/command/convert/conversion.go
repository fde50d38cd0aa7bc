package convert

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/backendkind"
	"github.com/spokedns/spokedns/webhook/internal/externaldns"
)

// conversion merges several instances of external-dns into the values of one Helm release.
type conversion struct {
	instances  []*instance
	zones      []string // from --zone
	values     tree     // the resulting values for the chart webhook
	webhookEnv map[string]corev1.EnvVar
	planFlags  []string // the flags of the new external-dns that the webhook's configuration does not repeat

	problems, notes, preparations []string
}

// instance is one external-dns. Flags and variables are removed when they are converted, so that the rest can be reported.
type instance struct {
	*conversion
	*externaldns.Running
	namespace, object string
	name              string // the name of the view that replaces the instance
	provider          string
	sources, domains  []string
	ownership         []string // the values of ownershipFlags
	flags             map[string][]string
	env               []corev1.EnvVar
	get               getter
}

// getter reads a Secret, ConfigMap or ServiceAccount in an instance's namespace. It returns false if the object cannot be read.
type getter func(kind, name string, into any) bool

var notInViewName = regexp.MustCompile(`external-?dns|\bdns\b|[^a-z0-9]+`)

func (c *conversion) add(namespace, object string, running *externaldns.Running, get getter) error {
	if running == nil || running.Sidecar() != nil && !running.HasOtherProvider() {
		return errors.New("it already runs spokedns")
	}
	in := &instance{conversion: c, Running: running, namespace: namespace, object: object, get: get}
	in.readFlags()
	in.provider, in.sources = in.value("provider"), in.list("source")
	words := strings.Fields(notInViewName.ReplaceAllString(path.Base(object), " "))
	in.name = cmp.Or(strings.TrimRight(fmt.Sprintf("%.30s", strings.Join(words, "-")), "-"), in.provider)
	if slices.ContainsFunc(c.instances, func(other *instance) bool { return other.name == in.name }) {
		in.name += fmt.Sprint("-", len(c.instances)+1)
	}
	c.instances = append(c.instances, in)
	return nil
}

func (c *conversion) convert() {
	c.convertSharedSettings()
	for _, in := range c.instances {
		view := tree{"name": in.name}
		in.convertFilters(view)
		in.convertProvider(view)
		in.convertPod()
		c.values.add("config.views", view)
	}
	c.convertRemainingFlags()
	text, err := json.Marshal(c.values["config"])
	if err == nil && len(c.problems) == 0 { // validation would report the known problems a second time
		_, err = config.Decode("config", text, backendkind.All())
	}
	if err != nil {
		c.problems = append(c.problems, "The configuration is invalid. Correct it in the values: "+err.Error())
	}
}

// problem reports what could not be converted.
func (in *instance) problem(format string, args ...any) {
	in.problems = append(in.problems, in.object+": "+fmt.Sprintf(format, args...))
}

func (in *instance) note(format string, args ...any) {
	in.notes = append(in.notes, in.object+": "+fmt.Sprintf(format, args...))
}

// prepare adds a step before the installation.
func (in *instance) prepare(format string, args ...any) {
	in.preparations = append(in.preparations, fmt.Sprintf(format, args...))
}

// convertPod converts the scheduling settings and pull secrets of the pod.
func (in *instance) convertPod() {
	first := in.instances[0]
	if in == first {
		in.values.set("nodeSelector", in.Pod.NodeSelector)
		in.values.set("tolerations", in.Pod.Tolerations)
		in.values.set("priorityClassName", in.Pod.PriorityClassName)
		in.values.set("imagePullSecrets", in.Pod.ImagePullSecrets)
	}
	if in.Pod.HostNetwork || in.Pod.DNSConfig != nil || len(in.Pod.HostAliases) > 0 {
		in.problem("The chart has no hostNetwork, dnsConfig or hostAliases. Make sure that an ordinary pod can reach the DNS service.")
	}
	if in.namespace != first.namespace {
		in.prepare("Copy the Secrets and ConfigMaps that %s uses from namespace %s to %s.", in.object, in.namespace, first.namespace)
	}
}
