package convert

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

// extras are optional parts of a Deployment, as YAML in flow style.
type extras struct {
	container string // further fields of external-dns's container
	sidecar   string // another container
	pod       string // one further field of the pod's spec
}

// deployment returns the manifest of an instance of external-dns, named external-dns-NAME.
func deployment(name, flags string, extra extras) string {
	args, _ := json.Marshal(strings.Fields("--source=ingress --domain-filter=example.org " + flags))
	return fmt.Sprintf(`---
apiVersion: apps/v1
kind: Deployment
metadata: {name: external-dns-%s}
spec:
  template:
    spec:
      containers: [{name: external-dns, image: 'external-dns:v0.24.0', args: %s, %s}, %s]
      %s
`, name, args, extra.container, extra.sidecar, extra.pod)
}

// plain is deployment without extras.
func plain(name, flags string) string { return deployment(name, flags, extras{}) }

// withMetadata returns a function that adds fields to the metadata of the pods in manifests.
func withMetadata(fields string) func(string) string {
	return strings.NewReplacer("template:\n", "template:\n    metadata: {"+fields+"}\n").Replace
}

func object(kind, metadata, rest string) string {
	return fmt.Sprintf("---\n{apiVersion: v1, kind: %s, metadata: {%s}, %s}\n", kind, metadata, rest)
}

// converted runs the command. It returns the Helm values as JSON without quotes, such as {kinds:[ingress]}, followed by the report.
func converted(t *testing.T, manifests string) (string, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "releases.yaml")
	if err := os.WriteFile(file, []byte(manifests), 0o600); err != nil {
		t.Fatal(err)
	}

	var values, report bytes.Buffer
	err := Run(t.Context(), "test", []string{"--like=" + file}, &values, &report)
	text, invalid := yaml.YAMLToJSON(values.Bytes())
	if invalid != nil {
		t.Fatalf("%v:\n%s", invalid, &values)
	}
	return strings.ReplaceAll(string(text), `"`, "") + "\n" + report.String(), err
}

// Flags that select a provider. They end with a space, so that further flags can be appended.
const (
	inMemoryFlags = "--provider=inmemory "
	rfc2136Flags  = "--provider=rfc2136 --rfc2136-host=2001:db8::53 --rfc2136-tsig-axfr --rfc2136-tsig-keyname=key "
)

const mountAtEtcKubernetes = "volumeMounts: [{name: file, mountPath: /etc/kubernetes}]"

// secretVolume returns the volume for mountAtEtcKubernetes, with the files of a Secret.
func secretVolume(secret string) string {
	return "volumes: [{name: file, secret: {secretName: " + secret + "}}]"
}

// The command converts one or two instances of external-dns to the values of one release, and reports what it cannot convert. It never
// prints a credential; all credentials in the manifests have the value HIDDEN.
func TestConversions(t *testing.T) {
	accountWithRole := func(name string) string {
		return object("ServiceAccount",
			"name: "+name+", annotations: {eks.amazonaws.com/role-arn: 'arn:aws:iam::123456789012:role/"+name+"'}", "")
	}

	const googleKeyFile = mountAtEtcKubernetes + ", env: [{name: GOOGLE_APPLICATION_CREDENTIALS, value: /etc/kubernetes/key.json}]"
	// awsWithSecret returns an instance that is named after its type of zones, and reads its credentials file from a Secret.
	awsWithSecret := func(zoneType, secret string) string {
		const file = mountAtEtcKubernetes + ", env: [{name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/kubernetes/aws}]"
		return deployment(zoneType, "--provider=aws --aws-zone-type="+zoneType, extras{container: file, pod: secretVolume(secret)})
	}

	// The functions named with… edit the text of manifests.
	withPathFromConfigMap := strings.NewReplacer("value: /etc/kubernetes/aws", "valueFrom: {configMapKeyRef: {name: c, key: path}}").Replace
	configMapWithPath := object("ConfigMap", "name: c", "data: {path: /etc/kubernetes/aws}")
	withSharedParentMount := strings.NewReplacer(
		"volumeMounts: [", "volumeMounts: [{name: shared, mountPath: /etc}, ",
		"volumes: [", "volumes: [{name: shared, configMap: {name: shared}}, ").Replace

	const awsKeyInEnv = "env: [{name: AWS_SECRET_ACCESS_KEY, value: HIDDEN}]"
	privateAWSWithoutCredentials := plain("b", "--provider=aws --aws-zone-type=private")
	withPodAnnotation := withMetadata("annotations: {iam.amazonaws.com/role: writer}")
	serviceMonitor := func(release, selector string) string {
		return fmt.Sprintf("---\n{apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: %s, labels: {release: %[1]s, "+
			"helm.sh/chart: old}}, spec: {selector: {matchLabels: {%s}}, endpoints: [{interval: 1m}]}}\n", release, selector)
	}

	azureJSON := `{"subscriptionId": ID, "tenantId": ID, "aadClientId": ID, "resourceGroup": "dns", `
	azureJSON = strings.ReplaceAll(azureJSON, "ID", `"00000000-0000-0000-0000-000000000001"`)
	azureJSON += `"aadClientSecret": "HIDDEN"}`

	for name, c := range map[string]struct {
		manifests  string
		want       []string // parts of the values or of the report
		incomplete bool     // the report says NOT CONVERTED, and the exit status is Incomplete
	}{
		"a key in a flag": {
			manifests: plain("a", rfc2136Flags+"--rfc2136-tsig-secret HIDDEN --rfc2136-min-ttl=1m"),
			want:      []string{"defaultTTL:1m,minTTL:1m,servers:[[2001:db8::53]:53]", "create secret generic dns-a-rfc2136-tsig-secret"},
		},
		"flags in a Secret": {
			manifests: deployment("a", rfc2136Flags, extras{container: "envFrom: [{secretRef: {name: s}}]"}) +
				object("Secret", "name: s", "stringData: {EXTERNAL_DNS_RFC2136_TSIG_SECRET: HIDDEN, EXTERNAL_DNS_INGRESS_CLASS: inside}"),
			want: []string{"secretFile:/etc/credentials/s/EXTERNAL_DNS_RFC2136_TSIG_SECRET", "ingressClasses:[inside]"},
		},
		"a value that contains the program's name": {
			manifests: plain("a", inMemoryFlags+"--txt-owner-id external-dns-a"),
			want:      []string{"txtOwnerId:external-dns-a"},
		},
		"a string that YAML could parse as a boolean": {
			manifests: plain("a", inMemoryFlags+"--ingress-class=on"),
			want:      []string{"ingressClasses:[on]"},
		},
		"the same owner with another prefix": {
			manifests: plain("a", inMemoryFlags) + plain("b", inMemoryFlags+"--txt-prefix=b-"),
			want:      []string{"--from-owner=default --skip"},
		},
		"a flag of both instances": {
			manifests: plain("a", inMemoryFlags+"--fqdn-template={{.Name}}") + plain("b", inMemoryFlags+"--fqdn-template={{.Name}}"),
			want:      []string{"extraArgs:[--fqdn-template={{.Name}}]", "'--fqdn-template={{.Name}}'"},
		},
		"a filter of one instance for Contour": {
			manifests: plain("a", inMemoryFlags) + plain("b", inMemoryFlags+"--source=contour-httpproxy --label-filter=a"),
			want:      []string{"config:{views:", "kinds:[ingress,httpproxy],labelFilter:a"},
		},
		"a flag for a source of one instance": {
			manifests: plain("a", inMemoryFlags) + plain("b", inMemoryFlags+"--source=service --publish-internal-services"),
			want:      []string{"extraArgs:[--publish-internal-services]"},
		},
		"a token in a URL": {
			manifests: deployment("a", "--provider=pdns", extras{container: "env: [{name: HTTPS_PROXY, value: 'http://HIDDEN@proxy'}]"}),
			want:      []string{"https-proxy"},
		},
		"a temporary directory": {
			manifests: deployment("a", "--provider=pdns", extras{container: "volumeMounts: [{name: t, mountPath: /tmp}]"}),
			want:      []string{"provider:pdns"},
		},
		"no ownership records": {
			manifests: plain("a", inMemoryFlags+"--registry=noop") + plain("b", inMemoryFlags+"--registry=noop --txt-owner-id=b"),
			want:      []string{"4. End the dry"},
		},
		"a key that may be limited to its prefix": {
			manifests: plain("a", inMemoryFlags+"--txt-prefix=a-") + plain("b", rfc2136Flags+"--rfc2136-tsig-secret=HIDDEN --txt-prefix=b"),
			want:      []string{"txtPrefix:b,"},
		},
		"a key that cannot keep its prefix": {
			manifests: plain("a", inMemoryFlags+"--txt-prefix=%{record_type}.") + plain("b", rfc2136Flags+"--rfc2136-tsig-secret HIDDEN"),
			want:      []string{"txtPrefix:%{record_type}.,", "such as a.www for the host www"},
		},
		"a better prefix": {
			manifests: plain("a", inMemoryFlags) + plain("b", inMemoryFlags+"--txt-prefix=%{record_type}."),
			want:      []string{"txtPrefix:%{record_type}.,"},
		},
		"etcd": {
			manifests: deployment("a", "--provider=coredns", extras{
				container: "env: [{name: ETCD_USERNAME, value: u}, {name: ETCD_PASSWORD, value: HIDDEN}]",
			}),
			want: []string{"passwordFile:/etc/credentials/dns-a-etcd-password/value,username:u"},
		},
		"Gandi": {
			manifests: deployment("a", "--provider=gandi", extras{
				container: "env: [{name: GANDI_PAT, valueFrom: {secretKeyRef: {name: s, key: k}}}]",
			}),
			want: []string{"personalAccessTokenFile:/etc/credentials/s/k"},
		},
		"two roles in AWS": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{pod: "serviceAccountName: a"}) + accountWithRole("a") +
				deployment("b", "--provider=aws --aws-zone-type=private", extras{pod: "serviceAccountName: b"}) + accountWithRole("b"),
			want: []string{
				"roleArn:arn:aws:iam::123456789012:role/a",
				"webIdentity:{role:arn:aws:iam::123456789012:role/b",
				"serviceAccount:{create:false,name:a}",
				"ServiceAccount default/b, also grant it to default/a",
				"set webhook.serviceAccount.create to true, and repeat step 5",
			},
		},
		"two key files at one path": {
			manifests: deployment("a", "--provider=google --google-zone-visibility=public", extras{
				container: googleKeyFile,
				pod:       secretVolume("azure"),
			}) +
				deployment("b", "--provider=google --google-zone-visibility=private", extras{container: googleKeyFile, pod: secretVolume("b")}),
			want: []string{
				"credentialsFile:/etc/kubernetes/key.json",
				"credentialsFile:/views/b/etc/kubernetes/key.json",
				"mountPath:/views/b/etc/kubernetes",
			},
		},
		"one file in a variable of both instances": {
			manifests: awsWithSecret("public", "a") + awsWithSecret("private", "a"),
			want:      []string{"value:/etc/kubernetes/aws"},
		},
		"a file in a variable of the second instance": {
			manifests: deployment("a", inMemoryFlags, extras{container: mountAtEtcKubernetes, pod: secretVolume("azure")}) +
				awsWithSecret("private", "b"),
			want: []string{"value:/views/private/etc/kubernetes/aws"},
		},
		"one file at a path from a ConfigMap": {
			manifests: withPathFromConfigMap(awsWithSecret("public", "a") + awsWithSecret("private", "a")),
			want:      []string{"configMapKeyRef:{key:path,name:c}"},
		},
		"a moved file at a path from a ConfigMap": {
			manifests: deployment("a", inMemoryFlags, extras{container: mountAtEtcKubernetes, pod: secretVolume("azure")}) +
				withPathFromConfigMap(awsWithSecret("private", "b")) + configMapWithPath,
			want: []string{"value:/views/private/etc/kubernetes/aws"},
		},
		"azure.json": {
			manifests: deployment("a", "--provider=azure-private-dns", extras{container: mountAtEtcKubernetes, pod: secretVolume("azure")}) +
				object("Secret", "name: azure", "stringData: {azure.json: '"+azureJSON+"'}"),
			want: []string{"resourceGroups:[dns]", "type:private", "method:clientSecret"},
		},
		"two providers": {
			manifests: plain("a", "--provider=pdns --pdns-api-key=HIDDEN --pdns-server=http://u:HIDDEN@pdns") +
				deployment("b", "--provider=webhook", extras{
					sidecar: "{name: webhook, image: unifi, args: [--pw, HIDDEN], env: [{name: SK, value: HIDDEN}]}",
				}),
			want: []string{"name:EXTERNAL_DNS_PDNS_API_KEY", "{name:SERVER_PORT,value:8890}", "port:8890", "--pw=$(pw0)"},
		},
		"both types of hosted zones": {
			manifests: plain("a", "--provider=aws --exclude-domains=Dev.example.org. --aws-zone-match-parent"),
			want: []string{
				"zoneType:public",
				"zoneType:private",
				"domainFilter:{exclude:[dev.example.org],include:[example.org],parentZones:true}",
			},
		},
		"a regular expression": {
			manifests: plain("a", "--provider=google --regex-domain-filter=org$"),
			want:      []string{"domainFilter:{regexInclude:org$}"},
		},
		"one instance does not publish a source that is added later": {
			manifests: plain("a", inMemoryFlags+"--ingress-class=a"),
			want:      []string{"rules:[{action:keep,match:{kinds:[ingress]}},{action:drop}]", "ingressClasses:[a]"},
		},
		"the filters of one instance apply to its kinds": {
			manifests: plain("a", inMemoryFlags+"--source=gateway-httproute --gateway-name=web --namespace=a,b"),
			want: []string{"rules:[" +
				"{action:keep,match:{gateways:[*/web],kinds:[httproute],namespaces:[a,b]}}," +
				"{action:keep,match:{kinds:[ingress],namespaces:[a,b]}},{action:drop}]"},
		},
		"with several instances, a source that is added later needs a rule": {
			manifests: plain("a", inMemoryFlags) + plain("b", inMemoryFlags),
			want:      []string{"match:{kinds:[ingress]}},{action:drop}", "note: If you add a source later, also add its kind to the rules"},
		},
		"one zone twice": {
			manifests: plain("a", rfc2136Flags+"--rfc2136-insecure --ingress-class=a") +
				plain("b", rfc2136Flags+"--rfc2136-insecure --txt-owner-id=b"),
			want: []string{
				"ingressClasses:[a],kinds:[ingress]}},{action:keep,match:{kinds:[ingress]}},{action:drop}",
				"# kubectl",
			},
		},
		"azure.json in a ConfigMap": {
			manifests: deployment("a", "--provider=azure", extras{
				container: mountAtEtcKubernetes,
				pod:       "volumes: [{name: file, configMap: {name: c}}]",
			}) +
				object("ConfigMap", "name: c", `data: {azure.json: '{"subscriptionId": "s", "useManagedIdentityExtension": true}'}`),
			want: []string{"subscriptions:[s],tags:true"},
		},
		"the identity of the pod": {
			manifests: withPodAnnotation(plain("a", "--provider=aws")),
			want:      []string{"podAnnotations:{iam.amazonaws.com/role:writer}"},
		},
		"affinity, resources and interval": {
			manifests: deployment("a", "--provider=aws --interval=5m", extras{
				container: "resources: {limits: {memory: 64Mi}}",
				pod:       "affinity: {nodeAffinity: {}, podAntiAffinity: {}}",
			}),
			want: []string{
				"affinity:{nodeAffinity:{}}",
				"limits:{memory:64Mi},requests:{memory:64Mi}",
				"cache:5m",
			},
		},
		"a prefix for a zone's own name in the second instance": {
			manifests: plain("a", inMemoryFlags+"--txt-owner-id=a") + plain("b", inMemoryFlags+"--txt-owner-id=b --txt-prefix=b-%{record_type}."),
			want:      []string{"txtOwnerId:b", "--install dns-b ", "--from-owner=a", "give deployment/external-dns-a these flags"},
		},
		"a zone's ID": {
			manifests: plain("a", "--provider=aws --zone-id-filter=Z1"),
			want:      []string{"listZones:true"},
		},
		"a ServiceMonitor": {
			manifests: withMetadata("labels: {app: old}")(plain("a", inMemoryFlags)) +
				object("Service", "name: s, labels: {of: old}", "spec: {selector: {app: old}}") +
				serviceMonitor("other", "of: other") + serviceMonitor("prometheus", "of: old"),
			want: []string{"serviceMonitor:{enabled:true,interval:1m,labels:{release:prometheus}}"},
		},
		"a PodMonitor in another namespace": {
			manifests: withMetadata("labels: {app: old}")(plain("a", inMemoryFlags)) + "---\n{apiVersion: monitoring.coreos.com/v1, " +
				"kind: PodMonitor, metadata: {name: m, namespace: monitoring}, " +
				"spec: {selector: {matchLabels: {app: old}}, namespaceSelector: {matchNames: [default]}}}",
			want: []string{"serviceMonitor:{enabled:true}", "replaces monitoring/m"},
		},
		"DNSEndpoints": {
			manifests: plain("a", inMemoryFlags+"--source=crd"),
			want:      []string{"the next step deletes all DNSEndpoints"},
		},
		"annotations for Prometheus": {
			manifests: withMetadata("annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '9000'}")(plain("a", inMemoryFlags)),
			want:      []string{"podAnnotations:{prometheus.io/port:7979,prometheus.io/scrape:true}"},
		},
		"DynamoDB": {
			manifests: deployment("a", "--provider=aws --registry=dynamodb", extras{container: awsKeyInEnv}),
			want:      []string{"env:[{name:AWS_SECRET_ACCESS_KEY", "interval:1m"},
		},
		"one name of a Secret in two namespaces": {
			manifests: plain("a", inMemoryFlags) + strings.Replace(awsWithSecret("private", "s"), "private}", "private, namespace: b}", 1),
			want:      []string{"Copy Secret b/s to default/b-s", "secretName:b-s"},
		},

		// The remaining cases cannot be converted completely.
		"a key of one instance": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{container: awsKeyInEnv}) +
				privateAWSWithoutCredentials,
			want:       []string{"NOT CONVERTED", "AWS_SECRET_ACCESS_KEY differs from deployment/external-dns-b, and is left out"},
			incomplete: true,
		},
		"a default file of one instance": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{
				container: "volumeMounts: [{name: file, mountPath: /.aws}]",
				pod:       secretVolume("azure"),
			}) + privateAWSWithoutCredentials,
			want:       []string{"NOT CONVERTED", "/.aws is left out"},
			incomplete: true,
		},
		"selectors that can overlap": {
			manifests:  plain("a", "--provider=aws --zone-id-filter=Z1") + privateAWSWithoutCredentials,
			want:       []string{"NOT CONVERTED", "values for zoneIDs"},
			incomplete: true,
		},
		"a role of one instance": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{pod: "serviceAccountName: a"}) + accountWithRole("a") +
				privateAWSWithoutCredentials,
			want:       []string{"NOT CONVERTED", "would use the identity of deployment/external-dns-a"},
			incomplete: true,
		},
		"a pod identity of one instance": {
			manifests:  withPodAnnotation(plain("a", "--provider=aws --aws-zone-type=public")) + privateAWSWithoutCredentials,
			want:       []string{"NOT CONVERTED", "iam.amazonaws.com/role is left out"},
			incomplete: true,
		},
		"a flag of one instance": {
			manifests:  plain("a", inMemoryFlags) + plain("b", inMemoryFlags+"--ignore-ingress-tls-spec"),
			want:       []string{"NOT CONVERTED", "tls-spec differs"},
			incomplete: true,
		},
		"an unknown flag": {
			manifests:  plain("a", inMemoryFlags+"--future=HIDDEN"),
			want:       []string{"NOT CONVERTED", "--future is unknown"},
			incomplete: true,
		},
		"two policies": {
			manifests:  plain("a", inMemoryFlags) + plain("b", inMemoryFlags+"--policy=upsert-only"),
			want:       []string{"NOT CONVERTED", "policy:upsert-only"},
			incomplete: true,
		},
		"two prefixes": {
			manifests:  plain("a", inMemoryFlags) + plain("b", inMemoryFlags+"--annotation-prefix=b.example/"),
			want:       []string{"NOT CONVERTED: --annotation-prefix"},
			incomplete: true,
		},
		"a missing setting": {
			manifests:  plain("a", "--provider=aws --aws-profile=a --aws-profile=b"),
			want:       []string{"NOT CONVERTED", "no setting for --aws-profile"},
			incomplete: true,
		},
		"annotations of Gloo": {
			manifests:  plain("a", "--provider=aws --source=gloo-proxy"),
			want:       []string{"NOT CONVERTED", "as webhook-aws-weight"},
			incomplete: true,
		},
		"a missing file": {
			manifests:  plain("a", "--provider=azure"),
			want:       []string{"NOT CONVERTED", "azure.json cannot be read"},
			incomplete: true,
		},
		"an unreadable value": {
			manifests:  plain("a", inMemoryFlags+"--txt-owner-id=$(ID)"),
			want:       []string{"NOT CONVERTED", "Replace $(ID)"},
			incomplete: true,
		},
		"an old algorithm": {
			manifests:  plain("a", rfc2136Flags+"--rfc2136-tsig-secret=HIDDEN --rfc2136-tsig-secret-alg=hmac-md5"),
			want:       []string{"NOT CONVERTED", "hmac-sha256"},
			incomplete: true,
		},
		"one zone with two keys": {
			manifests:  plain("a", rfc2136Flags+"--rfc2136-insecure") + plain("b", rfc2136Flags+"--rfc2136-tsig-secret=HIDDEN"),
			want:       []string{"NOT CONVERTED", "same zones as deployment/external-dns-a", "different values for tsig"},
			incomplete: true,
		},
		"two files in one variable": {
			manifests:  awsWithSecret("public", "a") + awsWithSecret("private", "b"),
			want:       []string{"NOT CONVERTED", "AWS_SHARED_CREDENTIALS_FILE differs"},
			incomplete: true,
		},
		"two files at a path from a ConfigMap": {
			manifests:  withPathFromConfigMap(awsWithSecret("public", "a")+awsWithSecret("private", "b")) + configMapWithPath,
			want:       []string{"NOT CONVERTED", "AWS_SHARED_CREDENTIALS_FILE differs"},
			incomplete: true,
		},
		"two files inside a shared mount": {
			manifests:  withSharedParentMount(awsWithSecret("public", "a") + awsWithSecret("private", "b")),
			want:       []string{"NOT CONVERTED", "AWS_SHARED_CREDENTIALS_FILE differs"},
			incomplete: true,
		},
		"two files at an unreadable path": {
			manifests:  withPathFromConfigMap(awsWithSecret("public", "a") + awsWithSecret("private", "b")),
			want:       []string{"NOT CONVERTED", "The path in AWS_SHARED_CREDENTIALS_FILE cannot be read"},
			incomplete: true,
		},
		"two providers of external-dns": {
			manifests:  plain("a", "--provider=cloudflare") + plain("b", "--provider=pdns --pdns-api-key=HIDDEN"),
			want:       []string{"NOT CONVERTED", "only one of external-dns's providers"},
			incomplete: true,
		},
		"two Pi-holes": {
			manifests:  plain("a", "--provider=pihole --pihole-server=http://a") + plain("b", "--provider=pihole --pihole-server=http://b"),
			want:       []string{"NOT CONVERTED", "one set of flags"},
			incomplete: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := converted(t, c.manifests)
			isPrinted := func(want string) bool { return strings.Contains(got, want) }
			missing := slices.DeleteFunc(slices.Clone(c.want), isPrinted)
			if incomplete := errors.Is(err, Incomplete); incomplete != c.incomplete {
				t.Errorf("error %v, want incomplete %t:\n%s", err, c.incomplete, got)
			}
			if strings.Contains(got, "HIDDEN") {
				t.Errorf("a credential is printed:\n%s", got)
			}
			if len(missing) > 0 {
				t.Errorf("error %v, missing %q:\n%s", err, missing, got)
			}
		})
	}
}

func TestAnInvalidDeploymentIsNotSkipped(t *testing.T) {
	for name, invalid := range map[string]string{
		"a tab":        "---\napiVersion: apps/v1\nkind: Deployment\nspec:\n\treplicas: 1\n",
		"a wrong type": deployment("b", inMemoryFlags, extras{container: "env: text"}),
	} {
		got, err := converted(t, plain("a", inMemoryFlags)+invalid)
		rejectsFile := err != nil && !errors.Is(err, Incomplete) && strings.Contains(err.Error(), "releases.yaml:")
		if !rejectsFile || strings.Contains(got, "views") {
			t.Errorf("%s: error %v, and:\n%s", name, err, got)
		}
	}
}

// The domain filter of external-dns decides which names a scope has.
func TestTheUnionOfScopesHasTheNamesOfBoth(t *testing.T) {
	names := []string{"org", "a.org", "b.org", "x.a.org", "y.x.a.org", "z.a.org", "net"}
	domain := rapid.SampledFrom(append(names, ".a.org", ".x.a.org"))
	domains := rapid.Map(rapid.SliceOfN(domain, 0, 2), canonicalDomains)
	scopes := rapid.Custom(func(t *rapid.T) scope {
		return scope{filter: zonesource.DomainFilter{Include: domains.Draw(t, "include"), Exclude: domains.Draw(t, "exclude")}}
	})

	rapid.Check(t, func(t *rapid.T) {
		a, b := scopes.Draw(t, "a"), scopes.Draw(t, "b")
		both, isExact := a.union(b)
		for _, name := range names {
			inA, inB := a.filter.Names().Match(name), b.filter.Names().Match(name)
			inEither := inA || inB
			if isExact && both.filter.Names().Match(name) != inEither {
				t.Errorf("the union %v is wrong for %s", both, name)
			}
			if inA && inB && !a.mayShareZone(b) {
				t.Errorf("both have the zone %s", name)
			}
		}
	})
}

func TestWithoutSubtractsAddressRanges(t *testing.T) {
	// There are only 256 addresses, spread over 10.0.0.0/20, so that the ranges often overlap.
	address := rapid.Map(rapid.Byte(), func(b byte) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, b >> 4, b << 4}) })
	prefix := rapid.Custom(func(t *rapid.T) netip.Prefix {
		return netip.PrefixFrom(address.Draw(t, "address"), rapid.IntRange(19, 32).Draw(t, "bits")).Masked()
	})
	rapid.Check(t, func(t *rapid.T) {
		p := prefix.Draw(t, "range")
		others := rapid.SliceOfN(prefix, 0, 3).Draw(t, "others")
		a := address.Draw(t, "address")
		contains := func(p netip.Prefix) bool { return p.Contains(a) }

		rest := without(p, others)
		wantInRest := p.Contains(a) && !slices.ContainsFunc(others, contains)
		inRest := slices.ContainsFunc(rest, contains)
		if inRest != wantInRest {
			t.Errorf("the rest is %v", rest)
		}
	})
}

// A single instance keeps its filter as a flag. Beside another instance, the filter must become a rule, which fails for these sources.
func TestAFilterThatRulesCannotApplyIsNotConverted(t *testing.T) {
	for _, flags := range []string{"node --label-filter=a", "pod --namespace=a", "f5-virtualserver --annotation-filter=a"} {
		filtered := plain("b", inMemoryFlags+"--source="+flags)
		if text, err := converted(t, filtered); err != nil {
			t.Errorf("%s alone: %v\n%s", flags, err, text)
		}
		if text, err := converted(t, plain("a", inMemoryFlags)+filtered); err == nil || !strings.Contains(text, "would not publish") {
			t.Errorf("%s beside another instance: %v\n%s", flags, err, text)
		}
	}
}

// Instances a and b both mount volumes at /certs. If any of these volumes differs, all mounts of b move to /views/b/certs.
func TestNestedMountsMoveTogether(t *testing.T) {
	instance := func(name, flags, outer, inner string) string {
		mounts := "{name: outer, mountPath: /certs}"
		volumes := "{name: outer, secret: {secretName: " + outer + "}}"
		if inner != "" {
			mounts += ", {name: inner, mountPath: /certs/ca}"
			volumes += ", {name: inner, secret: {secretName: " + inner + "}}"
		}
		return deployment(name, flags, extras{container: "volumeMounts: [" + mounts + "]", pod: "volumes: [" + volumes + "]"})
	}
	first := instance("a", inMemoryFlags, "certs", "ca")
	for name, c := range map[string]struct {
		outer, inner string // the Secrets that b mounts at /certs and /certs/ca
		moved        int
	}{
		"same volumes":       {outer: "certs", inner: "ca", moved: 0},
		"other outer volume": {outer: "other", inner: "ca", moved: 2},
		"other inner volume": {outer: "certs", inner: "other", moved: 2},
		"no inner volume":    {outer: "certs", moved: 1},
	} {
		got, err := converted(t, first+instance("b", "--provider=aws --aws-zone-type=private", c.outer, c.inner))
		if err != nil || strings.Count(got, "mountPath:/views/b/certs") != c.moved {
			t.Errorf("%s: %v; want %d moved mounts in\n%s", name, err, c.moved, got)
		}
	}
}

func TestOnlyAnUnusualIntervalBecomesACache(t *testing.T) {
	for _, c := range []struct{ interval, providerCacheTime, want string }{
		{"1m", "", ""}, {"60s", "0s", ""}, {"10s", "", "10s"}, {"5m", "2m", "5m"}, {"1m", "2m", "2m"},
	} {
		if got := cacheFor(c.interval, c.providerCacheTime); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
