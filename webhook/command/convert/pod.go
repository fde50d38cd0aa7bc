package convert

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

var (
	// ofOldRelease matches the labels and annotations that only describe the old release.
	ofOldRelease = regexp.MustCompile(`^(app|k8s-app|name|application|component|version|release|chart|heritage|pod-template-hash)$|` +
		`^checksum|^kubernetes\.azure\.com/managedby$|(^|\.)(app\.kubernetes\.io|helm\.sh|kubectl\.kubernetes\.io|fluxcd\.io|argoproj\.io)/`)
	// ofIdentity matches the keys that the chart sets from the value identity.
	ofIdentity = regexp.MustCompile(`^(eks\.amazonaws\.com/role-arn|iam\.gke\.io/gcp-service-account|` +
		`azure\.workload\.identity/(use|client-id))$`)
	// mayBeIdentity matches the keys with which other agents give credentials to a pod.
	mayBeIdentity = regexp.MustCompile(`(?i)role|identity|idbinding|iam\.|vault`)
)

// externalDNSMetricsPort is that of the chart.
const externalDNSMetricsPort = "7979"

// convertPod converts the settings of the pod. The new pod has those of the first instance.
func (in *instance) convertPod() {
	first := in.instances[0]
	if in == first {
		maps.Copy(in.values, in.scheduling())
	}
	if !reflect.DeepEqual(in.scheduling(), first.scheduling()) {
		in.note("Check that its DNS service can be reached from the nodes of %s, whose scheduling the values have.", first.object)
	}

	in.convertMetadata("podLabels", func(owner *instance) map[string]string { return owner.Metadata.Labels })
	in.convertMetadata("podAnnotations", func(owner *instance) map[string]string { return owner.Metadata.Annotations })
	in.convertMetadata("serviceAccount.labels", func(owner *instance) map[string]string { return owner.account.Labels })
	in.convertMetadata("serviceAccount.annotations", func(owner *instance) map[string]string { return owner.account.Annotations })
	in.reportUnconvertedPodSettings()
}

func (in *instance) reportUnconvertedPodSettings() {
	if unused := in.unusedPodSettings(); unused != nil {
		in.note("Check that it works without these parts of its pod, which are left out: %s.", strings.Join(unused, ", "))
	}
	hasOwnResolver := in.Pod.DNSConfig != nil && len(in.Pod.DNSConfig.Nameservers)+len(in.Pod.DNSConfig.Searches) > 0
	if in.Pod.HostNetwork || hasOwnResolver || len(in.Pod.HostAliases) > 0 {
		in.problem("The chart has no hostNetwork, dnsConfig or hostAliases. Make sure that an ordinary pod can reach the DNS service.")
	}
	for _, c := range in.otherContainers() {
		if mount := in.sharedDirectory(c); mount != "" {
			in.problem("Container %s is left out, but may write the files in %s. Provide them in a Secret.", c.Name, mount)
		}
	}
}

// scheduling returns the values that determine where the pod can run.
func (in *instance) scheduling() tree {
	values := tree{}
	values.set("nodeSelector", in.Pod.NodeSelector)
	values.set("tolerations", in.Pod.Tolerations)
	values.set("priorityClassName", in.Pod.PriorityClassName)
	values.set("imagePullSecrets", in.Pod.ImagePullSecrets)
	if in.Pod.Affinity != nil {
		values.set("affinity", corev1.Affinity{NodeAffinity: in.Pod.Affinity.NodeAffinity, PodAffinity: in.Pod.Affinity.PodAffinity})
	}
	return values
}

// convertMetadata adds labels or annotations to a value of the chart, unless they would give one instance's identity to another.
func (in *instance) convertMetadata(path string, read func(*instance) map[string]string) {
	converted, isSetByEarlierInstance := in.values.get(path).(map[string]string)
	if !isSetByEarlierInstance {
		converted = map[string]string{}
	}
	for _, key := range slices.Sorted(maps.Keys(read(in))) {
		value := read(in)[key]
		hasOtherValueInSameCloud := func(other *instance) bool { return other.cloud() == in.cloud() && read(other)[key] != value }
		earlier, exists := converted[key]
		conflicts := exists && earlier != value
		differsBetweenInstances := conflicts || slices.ContainsFunc(in.instances, hasOtherValueInSameCloud)
		switch {
		case ofIdentity.MatchString(key) && in.values["identity"] != nil: // the chart sets it
		case ofOldRelease.MatchString(key): // it does not apply to the new pod
		case key == "prometheus.io/port":
			converted[key] = externalDNSMetricsPort
			in.values.set(path, converted)
		case isCredential(key), hasCredential(value):
			in.problem("%s may contain a credential, and is not printed. Add it to webhook.%s.", key, path)
		case mayBeIdentity.MatchString(key) && differsBetweenInstances:
			in.problem("%s is left out, because it would apply to the views of other instances, too. Therefore %s.", key, ownRelease)
		case conflicts:
			in.note("Its %s differs from the one in webhook.%s. Choose one of them.", key, path)
		default:
			converted[key] = value
			in.values.set(path, converted)
		}
	}
}

// unusedPodSettings names the settings that the chart lacks, and on which the DNS service or the cluster may depend.
func (in *instance) unusedPodSettings() (names []string) {
	settings := map[string]bool{
		"runtimeClassName": in.Pod.RuntimeClassName != nil,
		"schedulerName":    in.Pod.SchedulerName != "" && in.Pod.SchedulerName != corev1.DefaultSchedulerName,
		"dnsPolicy":        in.Pod.DNSPolicy == corev1.DNSDefault,
	}
	for name, isSet := range settings {
		if isSet {
			names = append(names, name)
		}
	}
	for _, c := range in.otherContainers() {
		names = append(names, "container "+c.Name)
	}
	slices.Sort(names)
	return names
}

// otherContainers returns the containers that run neither external-dns nor its provider.
func (in *instance) otherContainers() []corev1.Container {
	return slices.DeleteFunc(slices.Concat(in.Pod.InitContainers, in.Pod.Containers), func(c corev1.Container) bool {
		isProvider := in.Sidecar() != nil && c.Name == in.Sidecar().Name
		return c.Name == in.Container.Name || isProvider
	})
}

// sharedDirectory returns where external-dns mounts an emptyDir of another container, or "".
func (in *instance) sharedDirectory(other corev1.Container) string {
	for _, mount := range in.Container.VolumeMounts {
		isShared := slices.ContainsFunc(other.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == mount.Name })
		if isShared && in.volume(mount).EmptyDir != nil {
			return mount.MountPath
		}
	}
	return ""
}

// convertResources gives the new external-dns the sum of the instances' resources. Helm adds the chart's defaults for missing ones.
func (c *conversion) convertResources() {
	requests, limits := c.sumResources()
	const gibibyte = 1 << 30
	if memory := *requests.Memory(); memory.Value() > gibibyte && limits.Memory().IsZero() {
		// Without a limit, the chart's default would apply, which could be lower than the request.
		const limitPerRequest = 2
		memory.Mul(limitPerRequest)
		limits[corev1.ResourceMemory] = memory
	}
	if len(requests) > 0 {
		c.values.set("externalDNS.resources", corev1.ResourceRequirements{Requests: requests, Limits: limits})
	}
}

// sumResources adds up the resources of all instances. A resource only has a limit if every instance limits it.
func (c *conversion) sumResources() (requests, limits corev1.ResourceList) {
	requests, limits = corev1.ResourceList{}, corev1.ResourceList{}
	addTo := func(sum, more corev1.ResourceList) {
		for name, quantity := range more {
			total := sum[name]
			total.Add(quantity)
			sum[name] = total
		}
	}
	for _, in := range c.instances {
		requested := corev1.ResourceList{}
		maps.Copy(requested, in.Container.Resources.Limits) // the default of a request is its limit
		maps.Copy(requested, in.Container.Resources.Requests)
		addTo(requests, requested)
		addTo(limits, in.Container.Resources.Limits)
	}

	for name := range limits {
		isUnlimited := func(in *instance) bool { return in.Container.Resources.Limits.Name(name, "").IsZero() }
		if slices.ContainsFunc(c.instances, isUnlimited) {
			delete(limits, name)
		}
	}
	return requests, limits
}
