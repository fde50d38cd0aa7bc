package convert

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// servedByExternalDNS reports whether the chart runs the instance's provider in a container of external-dns, which always has port 8888.
func (in *instance) servedByExternalDNS() bool {
	const names = "alibabacloud civo cloudflare dnsimple exoscale godaddy linode ns1 oci ovh pdns pihole scaleway"
	return slices.Contains(strings.Fields(names), in.provider)
}

// convertBuiltInProvider adds the instance's provider to the chart's providers, and returns the settings of backend chain.
func (in *instance) convertBuiltInProvider() tree {
	if !in.servedByExternalDNS() {
		in.problem("The chart has no --provider=%s. Use the service's webhook (docs/backends/services.md).", in.provider)
	}
	entry := in.providerEntry(in.Container, in.env)
	if in.isPihole() {
		in.convertPiholeVersion(entry)
	}
	// The provider takes its own flags, such as --pdns-server, and the general ones for TLS, zones and batches.
	prefix := regexp.QuoteMeta(strings.Replace(in.provider, "alibabacloud", "alibaba", 1))
	for _, flag := range in.flagsMatching("^(" + prefix + "|tls|zone|batch)-") {
		in.addProviderFlag(entry, flag)
		delete(in.flags, flag)
	}
	return tree{"provider": in.addProvider(entry)}
}

// addProviderFlag adds a flag to an entry of the chart's providers, with the variables that it refers to. A credential goes into a Secret.
func (in *instance) addProviderFlag(entry tree, flag string) {
	values := in.flags[flag]
	args := externaldns.FormatFlag(flag, values)
	if isUnknown := args == nil && values != nil; isUnknown {
		in.problem("--%s is unknown here. If the chart's external-dns has it, add it to webhook.providers.%s.args.", flag, in.provider)
		return
	}
	if isCredential(flag) || slices.ContainsFunc(values, hasCredential) {
		entry.add("env", corev1.EnvVar{Name: variableOf(flag), ValueFrom: in.ensureSecret("--"+flag, values[0])})
		return
	}

	for _, arg := range args {
		entry.add("args", arg)
	}
	for _, e := range in.Container.Env {
		if isReferenced := strings.Contains(strings.Join(args, " "), "$("+e.Name+")"); isReferenced {
			entry.add("env", e)
		}
	}
}

// addProvider adds one of external-dns's providers to the values, and returns its name. Instances with the same settings share it.
func (in *instance) addProvider(entry tree) (name string) {
	in.providerSettings = maps.Clone(entry)
	// The chart gives Pi-hole's provider another port than the others.
	hasProvider := func(other *instance) bool { return other.providerSettings != nil && other.isPihole() == in.isPihole() }
	firstWithProvider := in.instances[slices.IndexFunc(in.instances, hasProvider)] // possibly this instance itself
	switch {
	case firstWithProvider == in:
		in.values.set("providers."+in.provider, entry)
	case firstWithProvider.provider != in.provider || !reflect.DeepEqual(firstWithProvider.providerSettings, entry):
		in.problem("--provider=%s: a release can have only one of external-dns's providers besides Pi-hole's, "+
			"each with one set of flags and credentials, so %s.", in.provider, ownRelease)
		return "missing-" + in.provider // the chart refuses this, so that the view cannot use the other instance's credentials
	}
	for _, zone := range in.scope.zones {
		in.values.add("providers."+in.provider+".args", "--domain-filter="+zone)
	}
	return in.provider
}

// providerEntry returns an entry of the chart's providers with the variables and files of a container.
func (in *instance) providerEntry(c *corev1.Container, env []corev1.EnvVar) tree {
	entry := tree{}
	entry.set("envFrom", c.EnvFrom)
	for _, e := range env {
		entry.add("env", in.printable(e))
	}
	for _, mount := range c.VolumeMounts {
		isUnneeded := c == in.Container && mount.MountPath == "/tmp" // external-dns writes no files
		if secret := in.volume(mount).Secret; secret != nil && mount.SubPath == "" {
			mounted := tree{"secretName": secret.SecretName, "mountPath": mount.MountPath}
			mounted.set("items", secret.Items)
			entry.add("secrets", mounted)
		} else if !isUnneeded {
			in.problem("A provider can only mount whole Secrets. If it needs %s, add one to its secrets in webhook.providers.", mount.MountPath)
		}
	}
	return entry
}

// convertSidecar adds the instance's sidecar to the chart's providers, and returns the settings of backend chain.
func (in *instance) convertSidecar() tree {
	c := in.Sidecar()
	oldPort := in.WebhookURL().Port()
	if c == nil { // the provider runs outside the pod, and stays there
		return tree{"url": in.take("webhook-provider-url")}
	}
	if !externaldns.AreLongFlags(c.Args) {
		in.problem("The arguments of container %s may contain credentials, and are not printed. Add its flags to webhook.providers.%s.args.",
			c.Name, in.name)
		c.Args = nil
	}

	port := in.assignPorts(c, oldPort)
	entry := in.providerEntry(c, c.Env)
	entry["image"] = c.Image
	entry["port"] = json.Number(port)
	in.addSidecarFlags(entry, c.Args)
	in.values.set("providers."+in.name, entry)
	return tree{"provider": in.name}
}

// assignPorts gives a sidecar its own ports, because all providers run in one pod. It gets the port at which the sidecar has served the
// webhook protocol, and returns the new one.
func (in *instance) assignPorts(c *corev1.Container, port string) string {
	const defaultPort, firstFreePort, firstHealthPort = "8888", 8889, 8081
	position := slices.Index(in.instances, in)
	protocolSetting, healthSetting := portSettings(c.Image)
	defaultMayBeTaken := position > 0 || slices.ContainsFunc(in.instances, (*instance).servedByExternalDNS)
	if defaultMayBeTaken || port != defaultPort {
		port = strconv.Itoa(firstFreePort + position)
		setPort(c, cmp.Or(protocolSetting, "SERVER_PORT="), port)
	}
	if healthSetting != "" {
		setPort(c, healthSetting, strconv.Itoa(firstHealthPort+position))
	}
	isUnknownImage := protocolSetting == ""
	if isUnknownImage || c.Command != nil {
		in.problem("Check that webhook.providers.%s needs no command, listens on port %s, and does not need port 8080.", in.name, port)
	}
	return port
}

// addSidecarFlags adds flags to an entry of the chart's providers. A value that may be a credential is passed in a variable from a Secret,
// as in --pw=$(pw0).
func (in *instance) addSidecarFlags(entry tree, args []string) {
	flags := externaldns.AllFlags(args)
	for _, flag := range slices.Sorted(maps.Keys(flags)) {
		for i, value := range flags[flag] {
			variable := in.printable(corev1.EnvVar{Name: flag, Value: value})
			if isInSecret := variable.ValueFrom != nil; isInSecret {
				variable.Name = fmt.Sprint(flag, i)
				value = "$(" + variable.Name + ")"
				entry.add("env", variable)
			}
			entry.add("args", "--"+flag+strings.TrimSuffix("="+value, "=true")) // a switch has no value
		}
	}
}

// portSettings returns the flags or variables that set the ports of a known webhook image. The caller appends the port number.
func portSettings(image string) (protocol, health string) {
	for _, known := range []struct{ image, protocol, health string }{
		{"adguard", "SERVER_PORT=", "HEALTHZ_PORT="},
		{"digitalocean", "--port=", "--health-port="},
		{"hetzner/", "WEBHOOK_ADDRESS=localhost:", "METRICS_ADDRESS=:"},
		{"infoblox", "SERVER_PORT=", "HEALTH_CHECK_PORT="},
		{"ionos", "SERVER_PORT=", "METRICS_PORT="},
		{"mikrotik", "SERVER_PORT=", ""},
		{"opnsense", "SERVER_PORT=", ""},
		{"stackit", "--api-port=", ""},
		{"technitium", "LISTEN_PORT=", ""},
		{"unifi", "SERVER_PORT=", "HEALTH_SERVER_ADDR=:"},
	} {
		if strings.Contains(image, known.image) {
			return known.protocol, known.health
		}
	}
	return "", ""
}

// setPort sets a port in a container. setting is the beginning of a flag or a variable, such as "--port=" or "METRICS_ADDRESS=:".
func setPort(c *corev1.Container, setting, port string) {
	name, value, _ := strings.Cut(setting+port, "=")
	if strings.HasPrefix(name, "--") {
		c.Args = externaldns.MergeFlags([]string{setting + port}, c.Args)
	} else {
		c.Env = append(slices.DeleteFunc(c.Env, named(name)), corev1.EnvVar{Name: name, Value: value})
	}
}
