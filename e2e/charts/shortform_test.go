package charts_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// shortValues are values of chart webhook with the short form, to which tests append.
const shortValues = "global: {spokednsRegistry: r}\nexternalDNS: {txtOwnerId: a}\nzones: [example.org, Example.NET.]\n"

func TestShortExamplesHaveFewValues(t *testing.T) {
	for example, most := range map[string]int{"spoke": 8, "dynamic-dns": 6, "own-names": 3} {
		var values map[string]any
		if err := yaml.Unmarshal([]byte(readFile(t, stack.Root(), "charts", "spokedns", "examples", example+".yaml")), &values); err != nil {
			t.Fatal(err)
		}
		if paths := pathsIn(values); len(paths) > most {
			t.Errorf("%s sets %q, want at most %d values", example, paths, most)
		}
	}
}

// Each combination of the chart's short values gives the views and targets of the program's flags.
func TestShortFormMeansTheSameAsTheFlags(t *testing.T) {
	program := stack.WebhookProgram(t)
	printed := func(args ...string) map[string]any {
		out, err := exec.CommandContext(t.Context(), program, append(args, "--print-config")...).CombinedOutput()
		var config map[string]any
		if err != nil || yaml.Unmarshal(out, &config) != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
		return map[string]any{"views": config["views"], "targets": config["targets"]}
	}
	type form struct{ values, flags string }
	combinations := []form{{shortValues + "backend: {route53: {}}\n", "--zone=example.org,Example.NET. --backend=route53 --keep-aliases"}}
	for _, choices := range [][]form{
		{
			{"customIP: 203.0.113.10", "--custom-ip=203.0.113.10"},
			{`customIP: "203.0.113.10, 2001:db8::10"`, "--custom-ip=203.0.113.10,2001:db8::10"},
			{"customIP: [hub.example.com]\nhosts: [a.example.org]", "--custom-ip=hub.example.com --custom-ip-host=a.example.org"},
			{"customIP: WAN\nhosts: ['*.example.net']", "--custom-ip=WAN --custom-ip-host=*.example.net"},
			{},
		},
		{{"excludeIngressClasses: [a, b]", "--exclude-ingress-class=a,b"}, {"excludeIngressClasses: []", "--exclude-ingress-class="}, {}},
		{{"ttl: 60", "--custom-ttl=60"}, {"ttl: 1h", "--custom-ttl=1h"}, {}},
	} {
		var extended []form
		for _, c := range combinations {
			for _, choice := range choices {
				extended = append(extended, form{c.values + choice.values + "\n", c.flags + " " + choice.flags})
			}
		}
		combinations = extended
	}
	for _, c := range combinations {
		r := render(t, chartDir(t, "webhook"), valuesFile(t, c.values))
		ofChart := printed("--config=" + yamlFile(t, get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]))
		if diff := cmp.Diff(printed(strings.Fields(c.flags)...), ofChart); diff != "" {
			t.Errorf("%s: the chart differs:\n%s", c.flags, diff)
		}
	}
}

// Each backend reads its credential from the mounted Secret, and the program accepts that setting.
func TestSecretNameMountsTheCredential(t *testing.T) {
	program := stack.WebhookProgram(t)
	for settings, key := range map[string]string{
		"azuredns: {subscriptions: [00000000-0000-0000-0000-000000000000], auth: {tenantID: a, clientID: b},": "clientSecret",

		"chain: {url: 'https://a.example', username: a,":             "password",
		"clouddns: {projects: [dns-1234],":                           "key.json",
		"etcd: {endpoints: ['https://a.example:2379'], username: a,": "password",
		"gandi: {": "token",
		"rfc2136: {servers: ['a.example:53'], tsig: {name: a},": "secret",
		"route53: {accessKeyID: AKIAIOSFODNN7EXAMPLE,":          "secretKey",
	} {
		r := render(t, chartDir(t, "webhook"), valuesFile(t, fmt.Sprintf("%sbackend: {%s secretName: login}}", shortValues, settings)))
		config := yamlFile(t, get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"])
		out, err := exec.CommandContext(t.Context(), program, "--print-config", "--config="+config).CombinedOutput()
		pod := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec
		mount, volume := pod.InitContainers[0].VolumeMounts[1], pod.Volumes[1]
		isMounted := mount.Name == volume.Name && volume.Secret.SecretName == "login"
		if err != nil || !isMounted || !strings.Contains(string(out), "File: "+mount.MountPath+"/"+key+"\n") {
			t.Errorf("%s: want the file %s of %+v in %+v: %v\n%s", settings, key, volume, mount, err, out)
		}
	}
}

func TestShortFormRefusesWrongValues(t *testing.T) {
	const growing = shortValues + "backend: {route53: {}}\ncustomIP: wan\nconfig: {views: {default: "
	const view = "config: {views: {a: {zones: [a.example], backend: {coredns: {}}}"
	for values, want := range map[string]string{
		"ttl: 1m\n" + view + "}}":                        "zones: must be the zones to publish into",
		shortValues + "backend: {route53: {}}\npublish:": "publish",
		shortValues + "backend: {coredns: {}}\nconfig: {views: {b: {backend: {route53: {}}}}}": "backend.coredns: must be in config.views",
		shortValues + "config: {views: {b: {backend: {route53: {}}, customIP: hub}}}":          `config.views.b.customIP: "hub": must be`,
		"backend: {coredns: {}}": "zones: must be the zones to publish into",
		shortValues:              "backend: must be a DNS service",
		view + ", b: {zones: [b.example], backend: {coredns: {}}}}}": "config.views.b.backend.coredns: must be the backend of only one view",
		view + ", b: {zones: [b.example], backend: {route53: {}}}}}": "externalDNS.txtOwnerId: must be",

		shortValues + "backend: {coredns: {}}\nhosts: [a.example.org]":       "customIP: must be the address of the hosts a.example.org",
		shortValues + "backend: {coredns: {}}\nhosts: [a]\ncustomIP: wan":    `hosts: "a": must be a complete name in one of the zones`,
		shortValues + "backend: {coredns: {forward: ['1.1.1.1 }']}}":         `backend.coredns.forward: "1.1.1.1 }": must be the IP address`,
		shortValues + "backend: {coredns: {forwards: [1.1.1.1]}}":            "or have only the list forward",
		shortValues + "backend: {gandi: {secretName: Ab_c}}":                 "backend.gandi.secretName: must be the name of a Secret",
		shortValues + "backend: {etcd: {secretName: a, passwordFile: /a}}":   "must not be combined with passwordFile",
		"zones: ['.']\nbackend: {coredns: {forward: [1.1.1.1]}}":             `zones: ".": must be a domain name`,
		"zones: ['a.example { forward . 1.1.1.1 }']\nbackend: {coredns: {}}": "must be a domain name",

		shortValues + "backend: {route53: {}}\ncustomIP: 203.0.113.1O":    `customIP: "203.0.113.1O": must be an IP address, a host name, or wan`,
		shortValues + "backend: {route53: {}}\ncustomIP: 203.0.113.l0":    `customIP: "203.0.113.l0": must be`,
		shortValues + "backend: {route53: {}}\ncustomIP: 203.0.113.10/32": `customIP: "203.0.113.10/32": must be`,
		shortValues + "backend: {route53: {}}\ncustomIP: auto":            `customIP: "auto": must be`,
		shortValues + "backend: {coredns: {}}\nconfig: {dryRun: true}":    "backend.coredns: must not be combined with config.dryRun",
		shortValues + "backend: {coreDNS: {}}":                            "'coredns'",

		shortValues + "backend: {hetzner: {}}":                                "For another DNS service, use {chain: {provider: NAME}}",
		shortValues + "backend: {cloudflare: {}}":                             "backend.cloudflare.secretName: must be the name of a Secret",
		shortValues + "backend: {cloudflare: {secretName: a, proxied: true}}": "into providers.cloudflare.args",

		growing + "{zones: [a.example]}}}":    "config.views.default.zones: must not be combined with the top-level values",
		growing + "{ttl: 1m}}}\nttl: 2m":      "config.views.default.ttl: must not be combined with the top-level values",
		growing + "{rules: {action: drop}}}}": "must be a list of rules",
		growing + "{rules: [drop]}}}":         `rules[0]: "drop": must be a rule`,

		growing + "{rules: [{match: {hosts: [a.example.org]}, action: drop}]}}}\nhosts: [a.example.org]": "must not be in the value hosts",

		shortValues + "backend: {gandi: {}, route53: {}}": "backend: gandi, route53: must be one DNS service",
	} {
		_, err := manifest(t, chartDir(t, "webhook"), valuesFile(t, values), "--set", "image.repository=r/w")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", values, err, want)
		}
	}
}

func TestShortFormHasEachBackendOfTheProgram(t *testing.T) {
	out, _ := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "--zone=a.example", "--backend=none").CombinedOutput()
	_, kinds, found := strings.Cut(strings.TrimSpace(string(out)), "must be one of ")
	if !found {
		t.Fatalf("want a list of backends: %s", out)
	}
	for kind := range strings.SplitSeq(kinds, ", ") {
		render(t, chartDir(t, "webhook"), valuesFile(t, shortValues+"backend: {"+kind+": {}}"))
	}
}

func TestCoreDNSForwardsOnlyItsZones(t *testing.T) {
	const servers = "9.9.9.9 10.0.0.53:5353 2001:db8::53 [2001:db8::54]:53"
	values := shortValues + "backend: {coredns: {forward: ['" + strings.ReplaceAll(servers, " ", "', '") + "']}}"
	corefile := get[corev1.ConfigMap](render(t, chartDir(t, "webhook"), valuesFile(t, values)), "ConfigMap", "edge-webhook").Data["Corefile"]
	hasServers := strings.Contains(corefile, "forward . "+servers+" {")
	corefile = regexp.MustCompile(`(?ms)^\S+ \{\n    bind 127.0.0.1\n.*?^\}`).ReplaceAllString(corefile, "") // clients cannot reach these
	zones := slices.Compact(slices.Sorted(slices.Values(submatches(`(?m)^(\S+) \{$`, corefile))))
	want := []string{".:1053", "example.net:1053", "example.org:1053"} // e2e/resolvers shows that clients cannot use the first one
	if !slices.Equal(zones, want) || !hasServers || strings.Count(corefile, "forward . 127.0.0.1:1057 {") != 2 {
		t.Errorf("want two zones that forward to %s:\n%s", servers, corefile)
	}
}

// Helm renders the files of a chart in an order of its own.
func TestNoHostGetsANameInAReverseZone(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), valuesFile(t, `global: {spokednsRegistry: r}
zones: [0.10.In-Addr.Arpa., example.org, d.f.ip6.arpa]
backend: {coredns: {}}
coredns: {service: {type: ClusterIP, externalIPs: [10.0.0.11]}}`))
	pod := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec
	text := strings.Join(container(t, pod, "external-dns").Args, " ") + get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["Corefile"]
	got := submatches(`(?:Namespace}}|edge-webhook-dns\.dns)\.([-\w.]+)`, text)
	if !slices.Equal(got, []string{"example.org", "example.org"}) {
		t.Errorf("load balancers and the server get names in %q:\n%s", got, text)
	}
}

func TestEachFileExpandsTheValuesFirst(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(chartDir(t, "webhook"), "templates", "[^_]*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%q, %v", files, err)
	}
	for _, file := range files {
		if !strings.HasPrefix(readFile(t, file), `{{- include "webhook.expand" . -}}`) {
			t.Errorf("%s must begin with webhook.expand", file)
		}
	}
}
