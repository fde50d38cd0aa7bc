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

	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
)

// servedByExternalDNS reports whether the chart runs the instance's provider in a container of external-dns, which always has port 8888.
func (in *instance) servedByExternalDNS() bool {
	const names = "alibabacloud civo cloudflare dnsimple exoscale godaddy linode ns1 oci ovh pdns pihole scaleway"
	return slices.Contains(strings.Fields(names), in.provider)
}

// providerOfExternalDNS adds the instance's provider to the chart's providers, and returns the settings of backend chain.
func (in *instance) providerOfExternalDNS() tree {
	if !in.servedByExternalDNS() {
		in.problem("The chart has no --provider=%s. Use the service's webhook (docs/backends/services.md).", in.provider)
	}
	p := in.providerEntry(in.Container, in.env)
	prefix := regexp.QuoteMeta(strings.Replace(in.provider, "alibabacloud", "alibaba", 1))
	for _, flag := range in.flagsMatching("^(" + prefix + "|tls|zone|batch)-") {
		values := in.flags[flag]
		args := externaldns.FormatFlag(flag, values)
		switch {
		case args == nil && values != nil:
			in.problem("--%s is unknown here. If the chart's external-dns has it, add it to webhook.providers.%s.args.", flag, in.provider)
		case isCredential(flag) || slices.ContainsFunc(values, hasCredential):
			p.add("env", corev1.EnvVar{Name: variableOf(flag), ValueFrom: in.inSecret("--"+flag, values[0])})
		default:
			for _, arg := range args {
				p.add("args", arg)
			}
			for _, e := range in.Container.Env {
				if strings.Contains(strings.Join(args, " "), "$("+e.Name+")") {
					p.add("env", e)
				}
			}
		}
		delete(in.flags, flag)
	}
	return tree{"provider": in.addProvider(p)}
}

// addProvider adds one of external-dns's providers to the values, and returns its name. Instances with the same settings share it.
func (in *instance) addProvider(p tree) (name string) {
	in.providerSettings = maps.Clone(p)
	hasProvider := func(other *instance) bool { return other.providerSettings != nil }
	first := in.instances[slices.IndexFunc(in.instances, hasProvider)]
	switch {
	case first == in:
		in.values.set("providers."+in.provider, p)
	case first.provider != in.provider || !reflect.DeepEqual(first.providerSettings, p):
		in.problem("--provider=%s: a release can have only one of external-dns's providers, with one set of flags and credentials, so %s.",
			in.provider, ownRelease)
		return "missing-" + in.provider // the chart refuses this, so that the view cannot use the other instance's credentials
	}
	for _, zone := range in.scope.zones {
		in.values.add("providers."+in.provider+".args", "--domain-filter="+zone)
	}
	return in.provider
}

// providerEntry returns an entry of the chart's providers with the variables and files of a container.
func (in *instance) providerEntry(c *corev1.Container, env []corev1.EnvVar) tree {
	p := tree{}
	p.set("envFrom", c.EnvFrom)
	for _, e := range env {
		p.add("env", in.printable(e))
	}
	for _, mount := range c.VolumeMounts {
		if secret := in.volume(mount).Secret; secret != nil && mount.SubPath == "" {
			entry := tree{"secretName": secret.SecretName, "mountPath": mount.MountPath}
			entry.set("items", secret.Items)
			p.add("secrets", entry)
		} else if c != in.Container || mount.MountPath != "/tmp" { // external-dns writes no files
			in.problem("A provider can only mount whole Secrets. If it needs %s, add one to its secrets in webhook.providers.", mount.MountPath)
		}
	}
	return p
}

// otherWebhook adds the instance's sidecar to the chart's providers, and returns the settings of backend chain.
func (in *instance) otherWebhook() tree {
	c := in.Sidecar()
	port := in.WebhookURL().Port()
	if c == nil {
		return tree{"url": in.take("webhook-provider-url")}
	}
	if !externaldns.AreLongFlags(c.Args) {
		in.problem("The arguments of container %s may contain credentials, and are not printed. Add its flags to webhook.providers.%s.args.",
			c.Name, in.name)
		c.Args = nil
	}

	// All providers run in one pod, so each needs its own ports.
	const defaultPort, firstFreePort, firstHealthPort = "8888", 8889, 8081
	position := slices.Index(in.instances, in)
	protocol, health := portSettings(c.Image)
	defaultMayBeTaken := position > 0 || slices.ContainsFunc(in.instances, (*instance).servedByExternalDNS)
	if defaultMayBeTaken || port != defaultPort {
		port = strconv.Itoa(firstFreePort + position)
		setPort(c, cmp.Or(protocol, "SERVER_PORT="), port)
	}
	if health != "" {
		setPort(c, health, strconv.Itoa(firstHealthPort+position))
	}
	if protocol == "" || c.Command != nil {
		in.problem("Check that webhook.providers.%s needs no command, listens on port %s, and does not need port 8080.", in.name, port)
	}

	p := in.providerEntry(c, c.Env)
	p["image"] = c.Image
	p["port"] = json.Number(port)
	flags := externaldns.AllFlags(c.Args)
	for _, flag := range slices.Sorted(maps.Keys(flags)) {
		for i, value := range flags[flag] {
			if e := in.printable(corev1.EnvVar{Name: flag, Value: value}); e.ValueFrom != nil {
				e.Name = fmt.Sprint(flag, i)
				value = "$(" + e.Name + ")"
				p.add("env", e)
			}
			p.add("args", "--"+flag+strings.TrimSuffix("="+value, "=true")) // a switch has no value
		}
	}
	in.values.set("providers."+in.name, p)
	return tree{"provider": in.name}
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

func setPort(c *corev1.Container, setting, port string) {
	name, value, _ := strings.Cut(setting+port, "=")
	if strings.HasPrefix(name, "--") {
		c.Args = externaldns.MergeFlags([]string{setting + port}, c.Args)
	} else {
		c.Env = append(slices.DeleteFunc(c.Env, named(name)), corev1.EnvVar{Name: name, Value: value})
	}
}
