package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// Empty arguments of the functions that return manifests and configurations.
const (
	noAnnotations   = ""
	emptySpec       = ""
	noManifests     = ""
	defaultSettings = ""
)

// objectOf returns a manifest. id is KIND/NAMESPACE/NAME, and "dns/" stands for the prefix of external-dns's annotations.
func objectOf(id, annotations, spec string) string {
	parts := strings.Split(id, "/")
	kind, namespace, name := parts[0], parts[1], parts[2]
	version, known := map[string]string{
		"Ingress": "networking.k8s.io/v1", "Service": "v1", "DNSEndpoint": "externaldns.k8s.io/v1alpha1",
		"VirtualService": "networking.istio.io/v1", "EnvoyProxy": "gateway.envoyproxy.io/v1alpha1",
		"ComputeAddress": "compute.cnrm.cloud.google.com/v1beta1", "HelmRelease": "helm.toolkit.fluxcd.io/v2",
		"TCPIngress": "configuration.konghq.com/v1beta1", "Host": "getambassador.io/v3alpha1",
	}[kind]
	if !known {
		version = "gateway.networking.k8s.io/v1"
	}
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {namespace: %s, name: %s, annotations: {%s}}\nspec: {%s}\n",
		version, kind, namespace, name, strings.ReplaceAll(annotations, "dns/", "external-dns.kubernetes.io/"), spec)
}

// ingressOf returns an Ingress for www.example.org. id is NAMESPACE/NAME.
func ingressOf(id, annotations, class string) string {
	return objectOf("Ingress/"+id, annotations, "ingressClassName: "+class+", rules: [{host: www.example.org}]")
}

// edgeSpec is the spec of the Gateway net/edge.
const edgeSpec = "gatewayClassName: envoy, listeners: [{name: web, protocol: HTTP, port: 80}]"

func edgeGateway() string { return objectOf("Gateway/net/edge", noAnnotations, edgeSpec) }

// edgeGatewayWith returns the Gateway net/edge with one more field in its spec.
func edgeGatewayWith(field string) string {
	return objectOf("Gateway/net/edge", noAnnotations, field+", "+edgeSpec)
}

// routeOf returns an HTTPRoute for www.example.org. id is NAMESPACE/NAME, and parent has the fields of a reference into the namespace net.
func routeOf(id, parent string) string {
	return objectOf("HTTPRoute/"+id, noAnnotations, "hostnames: [www.example.org], parentRefs: [{namespace: net, "+parent+"}]")
}

// viewWith returns a configuration with one view, which has these settings in flow style.
func viewWith(settings string) string {
	if !strings.Contains(settings, "addresses:") && !strings.Contains(settings, "rewrite") { // the manifests have private addresses
		settings = "addresses: [0.0.0.0/0, '::/0'], " + settings
	}
	return "views: [{name: public, zones: [example.org], backend: {memory: {}}, " + settings + "}]\n"
}

// pullRequest is a change of manifests, and the expected result of plan --strict.
type pullRequest struct {
	config         string // if it has no views, a view with the default settings is added
	old, changed   string // the manifests before and after; without old ones, plan does not compare manifests
	flags          string // separated by spaces; those after -- are for external-dns
	status         commandline.ExitStatus
	want, unwanted []string // texts that the output must contain, and must not contain
}

func checkPullRequests(t *testing.T, cases map[string]pullRequest) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if !strings.Contains(c.config, "views:") {
				c.config = viewWith(defaultSettings) + c.config
			}
			args := []string{"--strict", "-f", "-", "--config=" + tempFile(t, "views.yaml", c.config)}
			if c.old != "" {
				args = append(args, "--diff="+tempFile(t, "old.yaml", c.old))
			}
			const placeholder = "10.0.255." // the placeholders for the assumed address 10.0.0.1 begin like this
			texts := slices.Clone(c.want)
			for _, text := range c.unwanted {
				texts = append(texts, absent(text))
			}
			texts = append(texts, absent(placeholder))
			wantPlan(t, c.changed, append(args, strings.Fields(c.flags)...), c.status, texts...)
		})
	}
}

func TestPlanDerivesOrDescribesAddresses(t *testing.T) {
	www := ingressOf("a/www", noAnnotations, "nginx")
	route := routeOf("net/www", "name: edge")
	named := edgeGatewayWith("addresses: [{type: NamedAddress, value: shop}]") + route
	rewrite := viewWith("addresses: public, rules: [{action: rewrite, target: t}]")
	checkPullRequests(t, map[string]pullRequest{
		"move to a Gateway": {
			old:     www,
			changed: route,
			status:  exitChanges,
			want:    []string{"address of ingress class nginx → address of Gateway net/edge"},
		},
		"other class": {
			old:     www,
			changed: ingressOf("a/www", noAnnotations, "other"),
			status:  exitChanges,
			want:    []string{"→ address of ingress class other"},
		},
		"renamed Ingress": {
			old:     www,
			changed: ingressOf("a/web", noAnnotations, "nginx"),
			status:  exitChanges,
			want:    []string{"only external-dns's ownership record changes, for ingress/a/web", "\n1 with a new ownership record."},
		},
		"JSON": {
			changed: www,
			flags:   "-o=json --address=10.9.9.9",
			status:  exitChanges,
			want:    []string{`"10.9.9.9"`, `"address of ingress class nginx"`},
		},
		"named address": {
			changed:  named,
			status:   exitChanges,
			want:     []string{"address of Gateway net/edge (shop)"},
			unwanted: []string{"CNAME"},
		},
		"reserved address": {
			changed: named + objectOf("ComputeAddress/net/shop", noAnnotations, "address: 10.1.1.1"),
			status:  exitChanges,
			want:    []string{" 10.1.1.1 "},
		},
		"Kong": {
			changed: objectOf("TCPIngress/a/db", noAnnotations, "rules: [{host: db.example.org}]"),
			status:  exitChanges,
			want:    []string{"address of Kong"},
		},
		"Emissary": {
			changed: objectOf("Host/a/www", "external-dns.ambassador-service: edge.net", "hostname: www.example.org"),
			status:  exitChanges,
			want:    []string{"address of Service net/edge"},
		},
		"annotation for the Service": {
			changed: route + edgeGatewayWith("infrastructure: {annotations: {lbipam.cilium.io/ips: 10.1.1.2}}"),
			status:  exitChanges,
			want:    []string{" 10.1.1.2 "},
		},
		"EnvoyProxy": {
			changed: route + edgeGatewayWith("infrastructure: {parametersRef: {kind: EnvoyProxy, name: p}}") +
				objectOf("EnvoyProxy/net/p", noAnnotations, "provider: {kubernetes: {envoyService: {loadBalancerIP: 10.1.1.3}}}"),
			status: exitChanges,
			want:   []string{" 10.1.1.3 "},
		},
		"NodePort": {
			changed: objectOf("Service/a/b", "dns/hostname: b.example.org", "type: NodePort"),
			status:  exitChanges,
			want:    []string{"of the nodes"},
		},
		"headless": {
			changed: objectOf("Service/a/b", "dns/hostname: b.example.org", "clusterIP: None"),
			status:  exitChanges,
			want:    []string{"of the pods"},
		},
		"site": {
			config:  rewrite + "targets: {t: {wanIP: {}}}",
			changed: www,
			status:  exitChanges,
			want:    []string{"www.example.org  WAN address"},
		},
		"Service of a chart": {
			config:  rewrite + "targets: {t: {service: {namespace: a, name: lb}}}",
			changed: www,
			status:  exitChanges,
			want:    []string{"www.example.org  address of Service a/lb"},
		},
		"rule by address": {
			config:  viewWith("rules: [{match: {targetCIDRs: [10.0.0.0/30]}, action: drop}]"),
			changed: www,
			status:  exitUnchanged,
			want:    []string{"1 excluded by a rule", "select by address"},
		},
	})
}

func TestPlanNamesTheCauseInTheManifests(t *testing.T) {
	gateway := edgeGateway()
	route := routeOf("net/www", "name: edge")
	onSet := routeOf("net/www", "kind: ListenerSet, name: set") +
		objectOf("ListenerSet/net/set", noAnnotations, "parentRef: {name: edge}, listeners: [{name: a, protocol: HTTP, port: 81}]")
	otherHosts := strings.Replace(gateway, "port: 80", "port: 80, hostname: '*.example.net'", 1)
	checkPullRequests(t, map[string]pullRequest{
		"listener": {
			changed: gateway + routeOf("net/www", "name: edge, sectionName: x"),
			status:  exitUnpublished,
			want:    []string{"must be one of web"},
		},
		"port": {
			changed: gateway + routeOf("net/www", "name: edge, port: 1"),
			status:  exitUnpublished,
			want:    []string{"on port 1"},
		},
		"namespace": {
			changed: gateway + routeOf("a/www", "name: edge"),
			status:  exitUnpublished,
			want:    []string{"no routes from namespace a"},
		},
		"beside an Ingress": {
			changed: gateway + routeOf("a/www", "name: edge") + ingressOf("a/www", noAnnotations, "x"),
			status:  exitUnpublished,
			want:    []string{"no routes from"},
		},
		"protocol": {
			changed: strings.Replace(gateway, "HTTP", "UDP", 1) + route,
			status:  exitUnpublished,
			want:    []string{"this kind of route"},
		},
		"host": {
			changed: otherHosts + route,
			status:  exitUnpublished,
			want:    []string{"only has listeners for *.example.net"},
		},
		"deleted Gateway": {
			old:     gateway + route,
			changed: route,
			status:  exitUnpublished,
			want:    []string{"Gateway net/edge does not exist"},
		},
		"unread set": {
			changed: onSet,
			status:  exitUnpublished,
			want:    []string{"only with --gateway-listener-sets"},
		},
		"read set": {
			config:  "externalDNSFilters: {listenerSets: true}",
			changed: onSet,
			status:  exitChanges,
			want:    []string{"1 to create."},
		},
		"rejected set": {
			changed: gateway + onSet,
			status:  exitUnpublished,
			want:    []string{"allowedListeners"},
		},
		"on the Gateway": {
			changed: objectOf("Gateway/net/edge", "dns/hostname: db.example.org", edgeSpec),
			status:  exitUnchanged,
			want:    []string{"WARNING: db.example.org is not published"},
		},
		"ClusterIP": {
			changed: objectOf("Service/a/b", "dns/hostname: b.example.org", emptySpec),
			status:  exitUnpublished,
			want:    []string{"internal-hostname"},
		},
		"record type": {
			changed: objectOf("DNSEndpoint/a/b", noAnnotations, "endpoints: [{dnsName: b.example.org, recordType: TXT, targets: [a]}]"),
			status:  exitUnpublished,
			want:    []string{"does not manage the requested type TXT"},
		},
	})
}

func TestPlanAcceptsWhatIsExcludedOnPurpose(t *testing.T) {
	www := ingressOf("a/www", noAnnotations, "nginx")
	rejected := edgeGateway() + routeOf("a/www", "name: edge") // the Gateway accepts no routes from namespace a
	routeWithTarget := strings.Replace(routeOf("net/www", "name: edge"),
		"annotations: {}", "annotations: {external-dns.kubernetes.io/target: lb.test}", 1)
	// alias returns a DNSEndpoint with the annotation for=NAME, which points a.example.org to NAME.test.
	alias := func(name string) string {
		return objectOf("DNSEndpoint/a/"+name, "for: "+name, "endpoints: [{dnsName: a.example.org, recordType: CNAME, targets: ["+name+".test]}]")
	}

	checkPullRequests(t, map[string]pullRequest{
		"configuration": {
			config:   "externalDNSFilters: {annotationFilter: a=b}",
			changed:  www,
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"namespaces": {
			config:   "externalDNSFilters: {namespaces: [b, c]}",
			changed:  www,
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"class": {
			changed:  www,
			flags:    "-- --ingress-class=other",
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"source": {
			changed:  www,
			flags:    "-- --source=service",
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"domain": {
			changed:  www,
			flags:    "-- --exclude-domains=www.example.org",
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"address": {
			changed:  www,
			flags:    "-- --exclude-target-net=10.0.0.0/8",
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"with --all": {
			changed: www,
			flags:   "--all -- --label-filter=a",
			status:  exitUnchanged,
			want:    []string{"ingress/a/www requests the name, but external-dns's --label-filter excludes it"},
		},
		"other Gateway": {
			changed:  rejected,
			flags:    "-- --gateway-name=other",
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"rule": {
			config:  viewWith("rules: [{action: drop}]"),
			changed: rejected,
			status:  exitUnchanged,
			want:    []string{"1 excluded by a rule"},
		},
		"mesh": {
			changed:  objectOf("VirtualService/a/b", noAnnotations, "hosts: [www.example.org]"),
			status:   exitUnchanged,
			want:     []string{"Nothing to do; 1 excluded"},
			unwanted: []string{"www.example.org"},
		},
		"one of two": {
			changed:  alias("in") + alias("out"),
			flags:    "-- --annotation-filter=for=out",
			status:   exitChanges,
			want:     []string{"out.test"},
			unwanted: []string{"in.test"},
		},
		"upsert-only": {
			old:      www,
			changed:  noManifests,
			flags:    "-- --policy=upsert-only",
			status:   exitUnchanged,
			want:     []string{"Ingress a/www was deleted, but"},
			unwanted: []string{"wait"},
		},
		"repeated value": {
			changed:  objectOf("Gateway/net/edge", "dns/target: lb.test", edgeSpec) + routeWithTarget,
			status:   exitChanges,
			unwanted: []string{"ignored"},
		},
	})
}

func TestPlanOfPullRequests(t *testing.T) {
	const older = "external-dns.alpha.kubernetes.io/"
	www := ingressOf("a/www", noAnnotations, "nginx")
	other := ingressOf("b/copy", "dns/target: 198.51.100.66", "nginx")
	twoViews := "views: [{name: public, zones: [example.org], backend: {memory: {}}, rules: [{action: drop}]}, " +
		"{name: internal, zones: [example.org], backend: {memory: {}}}]\n"
	chart := objectOf("HelmRelease/a/b", noAnnotations, "values: {ingress: {hosts: [b.example.org]}}")
	checkPullRequests(t, map[string]pullRequest{
		"another team's name": {
			old:      www,
			changed:  other + www,
			flags:    "-o=markdown",
			status:   exitUnpublished,
			want:     []string{"not allowed for ingress/b/copy"},
			unwanted: []string{"refuse:"},
		},
		"two teams split a host by paths": {
			old:      www,
			changed:  www + ingressOf("b/paths", noAnnotations, "nginx"),
			want:     []string{"1 unchanged"},
			unwanted: []string{"not allowed"},
		},
		"two teams at once": {
			changed: www + other,
			status:  exitUnpublished,
			want:    []string{"the namespaces a and b contest the name", "1 held"},
		},
		"a contested name changes": {
			old:     www + other,
			changed: other,
			status:  exitChanges,
			want:    []string{"the former state does not show the records of 1 held name, such as www.example.org"},
		},
		"internal deletion": {
			config:  twoViews,
			old:     www,
			changed: noManifests,
			status:  exitChanges,
			want:    []string{"Ingress a/www was deleted", "\n1 to delete."},
		},
		"renamed host": {
			old:     www,
			changed: strings.Replace(www, "www.", "web.", 1),
			status:  exitChanges,
			want:    []string{"a/www no longer requests"},
		},
		"both prefixes": {
			changed:  ingressOf("a/www", older+"hostname: more.example.org, "+older+"target: old.test, dns/target: new.test", "nginx"),
			status:   exitChanges,
			want:     []string{"more.example.org  CNAME new.test"},
			unwanted: []string{"old.test"},
		},
		"older prefix is not read": {
			changed:  ingressOf("a/www", older+"target: old.test", "x"),
			flags:    "-- --annotation-prefix=external-dns.kubernetes.io/",
			status:   exitChanges,
			unwanted: []string{"old.test"},
		},
		"values of a chart": {
			old:     chart,
			changed: strings.Replace(chart, "[b.", "[c.", 1),
			status:  exitUnchanged,
			want:    []string{"WARNING: host names in the values"},
		},
		"variable": {
			changed: strings.Replace(www, "www.example.org", `"www.${ZONE}"`, 1),
			status:  exitError,
			want:    []string{"flux build"},
		},
	})
}

// folderOf writes files to a new folder.
func folderOf(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestPlanIgnoresWhatIsNotAboutDNS(t *testing.T) {
	const volume = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: a}
spec:
  resources:
    requests: {storage: '${S}'}
`
	const namespace = "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n"
	dir := folderOf(t, map[string]string{
		"www.yaml":           ingressOf("a/www", `dns/target: 10.1.1.1, dashboard/key: "{{KEY}}", alert/to: "${TEAM}"`, "nginx"),
		"secret.yaml":        "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\ndata: {a: 'ENC[AES256_GCM,data:AA]'}\nsops: {version: 3}\n",
		"volume.yaml":        volume,
		"job.yaml":           "apiVersion: batch/v1\nkind: Job\nmetadata: {generateName: a-}\n",
		"service.yaml":       objectOf("Service/a/b", noAnnotations, "ports: [{port: '${PORT}'}]"),
		"a/values.yaml":      "kind: DaemonSet\nnamespace: a\n",
		"b/values.yaml":      "name: {{ .Name }}\n",
		"c/values.yaml":      "a: 1\na: 2\n",
		"a/ns.yaml":          namespace,
		"b/ns.yaml":          namespace,
		"renovate.json":      "{ // a comment\n",
		"kustomization.yaml": "namespace: a\nresources: [www.yaml]\npatches: [{target: {kind: Deployment}, patch: x}]\n",
	})
	wantPlan(t, noStdin, []string{"--zone=example.org", "--strict", "-f", dir}, exitChanges, "1 to create.", absent("Note"), absent("WARNING"))
}

func TestStrictPlanRejectsWhatKustomizeChanges(t *testing.T) {
	for _, text := range []string{
		"resources: [www.yaml]\npatches: [{target: {kind: Ingress}, patch: x}]",
		"resources: [www.yaml]\nnamespace: b",
		"resources: []",
		"resources: [www.yaml]\npatches: [{patch: 'kind: Ingress'}]",
		"resources: [www.yaml]\nreplacements: [{}]",
	} {
		dir := folderOf(t, map[string]string{"www.yaml": ingressOf("a/www", noAnnotations, "nginx"), "kustomization.yaml": text})
		wantPlan(t, noStdin, []string{"--zone=example.org", "-f", dir}, exitChanges, "WARNING: ")
		wantPlan(t, noStdin, []string{"--zone=example.org", "-f", dir, "--strict"}, exitError, "kustomize build "+dir)
	}
}

func TestPlanOfManifestsWithExistingRecords(t *testing.T) {
	dir := folderOf(t, map[string]string{"db.example.org": `$ORIGIN example.org.
@ 300 SOA ns.example.net. a.example.net. 1 1 1 1 1
@ 300 NS ns.example.net.
www 300 A 10.1.1.1
a-www 300 TXT "heritage=external-dns,external-dns/owner=one,external-dns/resource=ingress/a/www"
`})
	owner := func(id string) []string {
		return []string{"--zone=example.org", "--backend=file", "--file-directory=" + dir, "-f", "-", "--", "--txt-owner-id=" + id}
	}
	wantPlan(t, ingressOf("a/www", noAnnotations, "nginx"), owner("one"), exitUnchanged, "Nothing to do", "as if DNS has the right ones")
	wantPlan(t, routeOf("net/www", "name: edge"), owner("one"), exitChanges, "10.1.1.1 → address of Gateway net/edge")
	wantPlan(t, ingressOf("a/www", "dns/target: 10.1.1.1", "nginx"), owner("two"), exitUnchanged,
		"takeover --from-owner=one", absent("Nothing to do"))
}

const renderedRelease = `apiVersion: v1
kind: ConfigMap
metadata: {name: dns, namespace: dns}
data:
  config.yaml: |
    views:
      - name: public
        zones: [example.org]
        addresses: [public, private]
        backend: {rfc2136: {servers: ["127.0.0.1:1"], tsig: {name: k, secretFile: /none}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: dns, namespace: dns}
spec:
  template:
    spec:
      volumes: [{name: config, configMap: {name: dns}}]
      initContainers: [{name: webhook, args: [--config=/c/config.yaml], volumeMounts: [{name: config, mountPath: /c}]}]
      containers: [{name: external-dns, args: [--source=ingress, --txt-owner-id=one]}]
`

func TestPlanLikeARelease(t *testing.T) {
	old := tempFile(t, "old.yaml", renderedRelease)
	manifests := tempFile(t, "shop.yaml", shop)
	like := func(release string, flags ...string) []string {
		return append(flags, "-f", manifests, "--strict", "--like="+tempFile(t, "release.yaml", release))
	}
	withFlag := func(flag string) string {
		return strings.Replace(renderedRelease, "--txt-owner-id=one", "--txt-owner-id=one, "+flag, 1)
	}
	withOtherOwner := strings.Replace(renderedRelease, "--txt-owner-id=one", "--txt-owner-id=two", 1)
	withoutSource := strings.Replace(renderedRelease, "--source=ingress, ", "", 1)

	// The zones are assumed to be empty. Reading them fails, because the key file /none does not exist.
	wantPlan(t, noStdin, like(renderedRelease), exitChanges, "taken to be empty", "2 to create.")
	wantPlan(t, noStdin, like(withFlag("--registry=crd")), exitChanges, "2 to create.")
	wantPlan(t, noStdin, like(renderedRelease, "--no-empty-zones"), exitError, "/none")

	// The release is compared with itself, and with an empty file.
	wantPlan(t, noStdin, like(renderedRelease, "--diff="+manifests, "--diff="+old), exitUnchanged, "Nothing to do")
	empty := tempFile(t, "empty.yaml", "")
	wantPlan(t, noStdin, like(renderedRelease, "--diff="+empty, "--diff="+manifests), exitChanges, "all names are planned as new")

	// The flags of external-dns change.
	wantPlan(t, noStdin, like(withFlag("--ingress-class=nginx"), "--diff="+old), exitChanges,
		"ingress/shop/admin requests the name, but external-dns's --ingress-class excludes it", "1 to delete")
	wantPlan(t, noStdin, like(withOtherOwner, "--diff="+old), exitUnpublished, "spokedns takeover -n dns", "--from-owner=one")
	wantPlan(t, noStdin, like(withFlag("--txt-prefix=x-"), "--diff="+old), exitUnpublished, "takeover")
	wantPlan(t, noStdin, like(withoutSource), exitError, "no Deployment there runs external-dns")

	// One file has both the release and the manifests, in which a host is renamed.
	all := tempFile(t, "all.yaml", renderedRelease+"---"+strings.ReplaceAll(shop, "www.", "web."))
	allBefore := tempFile(t, "a.yaml", renderedRelease+"---"+shop)
	wantPlan(t, noStdin, []string{"-f", all, "--like", all, "--diff", allBefore}, exitChanges, "1 to create, 1 to delete")

	// A flag gets the wrong kind of file.
	values := tempFile(t, "my-values.yaml", "webhook: {config: {views: []}}\n")
	for _, flag := range []string{"--config=", "--like="} {
		wantPlan(t, noStdin, []string{"-f", manifests, flag + values}, exitError, "these are Helm values", "spokedns plan --values=")
	}
	wantPlan(t, noStdin, []string{"-f", manifests, "--config=" + old}, exitError, "--like="+old)
}

func TestPlanOfCombinedTargetsNeedsNoNetwork(t *testing.T) {
	config := tempFile(t, "views.yaml", `
views: [{name: public, zones: [example.org], backend: {memory: {}}, rules: [{action: rewrite, target: both}]}]
targets:
  site: {wanIP: {}, check: {tcp: 443}}
  mail: {hostPart: {prefix: site, address: "::25"}}
  cdn: {static: [edge.example.net]}
  edge: {resolve: {target: cdn, nameServers: ["127.0.0.1:1"]}}
  both: {all: [mail, edge]}`)
	wantPlan(t, noStdin, []string{"-f", tempFile(t, "shop.yaml", shop), "--config=" + config}, exitChanges,
		"mail is used (WAN address, 2001:db8::25); edge is used (address of edge.example.net)",
		"host names are not looked up", "no health checks are run", "with the IPv6 prefix of 2001:db8::1")
}

func TestDemoAssumesTheAddressOfASite(t *testing.T) {
	config := tempFile(t, "views.yaml", strings.Replace(hubConfig, "static: [203.0.113.10]", "wanIP: {}", 1))
	d := startDemo(t, "--file=-", "--config="+config)
	d.waitForAnswer(t, "public", "www.example.org", "198.51.100.1")
	d.waitForText(t, "the WAN address is in no manifest")
	d.waitForText(t, " --url=http://127.0.0.1:")
}

func TestExplainWaitsForARouteThatIsNotAccepted(t *testing.T) {
	d := startDemo(t, "--file="+tempFile(t, "route.yaml", edgeGateway()+routeOf("net/www", "name: edge, sectionName: x")))
	d.waitForText(t, " --url=")
	urlFlag := regexp.MustCompile(`--url=\S+`).FindString(d.screen.String())
	_, err := runCommand(t, "explain", "httproute/net/www", "--wait=1ms", urlFlag)
	if err == nil || errors.As(err, new(page.NotFound)) || !strings.Contains(err.Error(), `has no listener "x"`) {
		t.Errorf("got %#v, want a temporary error with the cause", err)
	}
}

func TestPlanDistinguishesMistakesFromMissingManifests(t *testing.T) {
	const class = "---\n{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}}\n"
	www := ingressOf("a/www", noAnnotations, "nginx")
	gateway := edgeGateway()
	withoutNamespace := objectOf("HTTPRoute/a/www", noAnnotations, "hostnames: [www.example.org], parentRefs: [{name: edge}]")
	checkPullRequests(t, map[string]pullRequest{
		"class of a chart": {
			changed:  class + ingressOf("a/www", noAnnotations, "traefik"),
			status:   exitChanges,
			unwanted: []string{"no IngressClass"},
		},
		"second class": {
			changed:  class + ingressOf("a/www", noAnnotations, "nginx2"),
			status:   exitChanges,
			unwanted: []string{"no IngressClass"},
		},
		"misspelt class": {
			changed: class + ingressOf("a/www", noAnnotations, "ngnix"),
			status:  exitUnpublished,
			want:    []string{"did you mean nginx"},
		},
		"second Gateway": {
			changed:  gateway + routeOf("net/www", "name: edge-b"),
			status:   exitChanges,
			unwanted: []string{"did you mean"},
		},
		"misspelt Gateway": {
			changed: gateway + routeOf("net/www", "name: egde"),
			status:  exitError,
			want:    []string{"did you mean Gateway net/edge"},
		},
		"missing namespace": {
			changed: gateway + withoutNamespace,
			status:  exitError,
			want:    []string{"did you mean Gateway net/edge"},
		},
		"misspelt group": {
			old:      www,
			changed:  strings.Replace(www, "k8s", "k8", 1),
			status:   exitError,
			want:     []string{"networking.k8.io"},
			unwanted: []string{"to delete"},
		},
		"misspelt field": {
			old:      www,
			changed:  strings.Replace(www, "rules", "rule", 1),
			status:   exitError,
			want:     []string{"spec.rule"},
			unwanted: []string{"to delete"},
		},
		"deleted target": {
			config:  viewWith("rules: [{action: rewrite, target: t}]") + "targets: {t: {service: {namespace: a, name: lb}}}",
			old:     www + objectOf("Service/a/lb", noAnnotations, "type: LoadBalancer, loadBalancerIP: 10.5.5.5"),
			changed: www,
			status:  exitUnpublished,
			want:    []string{"1 held"},
		},
	})
}

func TestPlanSaysWhyRecordsStay(t *testing.T) {
	var many strings.Builder
	for i := range 30 { // more than may be deleted at once
		many.WriteString(strings.ReplaceAll(ingressOf("a/www", noAnnotations, "nginx"), "www", fmt.Sprint("n", i)))
	}
	www := ingressOf("a/www", "team: a", "nginx")
	alias := objectOf("DNSEndpoint/a/x", noAnnotations,
		"endpoints: [{dnsName: www.example.org, recordType: CNAME, targets: [example.net]}]")
	checkPullRequests(t, map[string]pullRequest{
		"limit": {
			old:     www + many.String(),
			changed: www,
			status:  exitUnpublished,
			want:    []string{"Ingress a/n1 was deleted. The record is kept"},
		},
		"upsert-only": {
			old:      www + many.String(),
			changed:  www,
			flags:    "-- --policy=upsert-only",
			status:   exitUnchanged,
			unwanted: []string{"maxDeleteShare"},
		},
		"create-only": {
			old:     www,
			changed: ingressOf("a/www", noAnnotations, "b"),
			flags:   "-- --policy=create-only",
			status:  exitUnpublished,
			want:    []string{"create-only"},
		},
		"filter": {
			old:     www,
			changed: ingressOf("a/www", noAnnotations, "nginx"),
			flags:   "-- --annotation-filter=team",
			status:  exitUnpublished,
			want:    []string{"ingress/a/www requests the name, but", "annotationFilter). The record is kept"},
		},
		"dropped under upsert-only": {
			config:  viewWith("rules: [{match: {ingressClasses: [b]}, action: drop}]"),
			old:     www,
			changed: ingressOf("a/www", noAnnotations, "b"),
			flags:   "-- --policy=upsert-only",
			status:  exitUnchanged,
			want:    []string{"WARNING: view public keeps 1 dropped name"},
		},
		"conflict": {
			old:     www,
			changed: www + alias,
			status:  exitUnchanged,
			want:    []string{"WARNING: view public has conflicting requests"},
		},
		"unreachable view": {
			config: "views: [{name: a, zones: [example.org], backend: {memory: {}}}, " +
				"{name: b, zones: [example.org], backend: {rfc2136: {servers: ['127.0.0.1:1'], tsig: {name: k, secret: c2VjcmV0}}}}]",
			changed: www,
			status:  exitError,
			want:    []string{"view b: zone example.org cannot be read"},
		},
		"other zone": {
			config:  strings.Replace(viewWith(defaultSettings), ".org", ".net", 1),
			old:     www,
			changed: www,
			flags:   "--diff=" + tempFile(t, "views.yaml", viewWith(defaultSettings)),
			status:  exitUnchanged,
			want:    []string{"WARNING: this change removes the zone"},
		},
		"other registry": {
			config:  "externalDNS: {registry: noop}",
			old:     www,
			changed: www,
			flags:   "--diff=" + tempFile(t, "views.yaml", viewWith(defaultSettings)),
			status:  exitUnchanged,
			want:    []string{"WARNING: with --registry=noop"},
		},
	})
}

// The TXT record with the records of all clusters belongs to its host, like an ownership record.
func TestPlanShowsASharedNameOnce(t *testing.T) {
	shared := viewWith("rules: [{action: keep, share: true}]") + "externalDNS: {txtOwnerID: blue}"
	www := ingressOf("a/www", noAnnotations, "nginx")
	shop := strings.ReplaceAll(www, "www", "shop")
	checkPullRequests(t, map[string]pullRequest{
		"unchanged": {
			config:   shared,
			old:      www,
			changed:  www,
			status:   exitUnchanged,
			want:     []string{"Nothing to do"},
			unwanted: []string{"_shared"},
		},
		"added": {
			config:   shared,
			old:      www,
			changed:  www + shop,
			status:   exitChanges,
			want:     []string{"1 to create"},
			unwanted: []string{"_shared"},
		},
		"deleted": {
			config:   shared,
			old:      www + shop,
			changed:  www,
			status:   exitChanges,
			want:     []string{"1 to delete"},
			unwanted: []string{"_shared"},
		},
		"another object": {
			config:   shared,
			old:      www,
			changed:  ingressOf("b/www", "dns/ttl: '60'", "nginx"),
			status:   exitChanges,
			unwanted: []string{"_shared"},
		},
	})
}
