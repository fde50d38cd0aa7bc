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

	"github.com/spokedns/spokedns/webhook/zonesource"
)

// extras are optional parts of a Deployment, as YAML in flow style.
type extras struct {
	container string // further fields of external-dns's container
	sidecar   string // another container
	pod       string // one further field of the pod's spec
}

// deployment returns the manifest of an external-dns.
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

func plain(name, flags string) string { return deployment(name, flags, extras{}) }

func object(kind, metadata, rest string) string {
	return fmt.Sprintf("---\n{apiVersion: v1, kind: %s, metadata: {%s}, %s}\n", kind, metadata, rest)
}

// converted returns the values as JSON without quotes, followed by the report.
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

const (
	memory = "--provider=inmemory "
	bind   = "--provider=rfc2136 --rfc2136-host=2001:db8::53 --rfc2136-tsig-axfr --rfc2136-tsig-keyname=key "
	mount  = "volumeMounts: [{name: file, mountPath: /etc/kubernetes}]"
)

// secretVolume returns the volume for mount, with the files of a Secret.
func secretVolume(secret string) string {
	return "volumes: [{name: file, secret: {secretName: " + secret + "}}]"
}

// In all cases, credentials are "HIDDEN". want has parts of the values or the report, separated by "|". If it begins with NOT CONVERTED,
// the command must exit with the status Incomplete.
func TestConversions(t *testing.T) {
	accountWithRole := func(name string) string {
		return object("ServiceAccount",
			"name: "+name+", annotations: {eks.amazonaws.com/role-arn: 'arn:aws:iam::123456789012:role/"+name+"'}", "")
	}

	const keyFile = mount + ", env: [{name: GOOGLE_APPLICATION_CREDENTIALS, value: /etc/kubernetes/key.json}]"
	// awsAccount returns an instance that is named after its type of zones, and reads its credentials file from a Secret.
	awsAccount := func(zoneType, secret string) string {
		const file = mount + ", env: [{name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/kubernetes/aws}]"
		return deployment(zoneType, "--provider=aws --aws-zone-type="+zoneType, extras{container: file, pod: secretVolume(secret)})
	}

	withPathFromConfigMap := strings.NewReplacer("value: /etc/kubernetes/aws", "valueFrom: {configMapKeyRef: {name: c, key: path}}").Replace
	configMapWithPath := object("ConfigMap", "name: c", "data: {path: /etc/kubernetes/aws}")
	withSharedParentMount := strings.NewReplacer(
		"volumeMounts: [", "volumeMounts: [{name: shared, mountPath: /etc}, ",
		"volumes: [", "volumes: [{name: shared, configMap: {name: shared}}, ").Replace

	const awsKey = "env: [{name: AWS_SECRET_ACCESS_KEY, value: HIDDEN}]"
	privateAWS := plain("b", "--provider=aws --aws-zone-type=private")
	withPodAnnotation := strings.NewReplacer(
		"template:\n", "template:\n    metadata: {annotations: {iam.amazonaws.com/role: writer}}\n").Replace
	azureJSON := `{"subscriptionId": ID, "tenantId": ID, "aadClientId": ID, "resourceGroup": "dns", `
	azureJSON = strings.ReplaceAll(azureJSON, "ID", `"00000000-0000-0000-0000-000000000001"`)
	azureJSON += `"aadClientSecret": "HIDDEN"}`

	for name, c := range map[string]struct{ manifests, want string }{
		"a key in a flag": {
			manifests: plain("a", bind+"--rfc2136-tsig-secret HIDDEN --rfc2136-min-ttl=1m"),
			want:      "defaultTTL:1m,minTTL:1m,servers:[[2001:db8::53]:53]|create secret generic dns-a-rfc2136-tsig-secret",
		},
		"flags in a Secret": {
			manifests: deployment("a", bind, extras{container: "envFrom: [{secretRef: {name: s}}]"}) +
				object("Secret", "name: s", "stringData: {EXTERNAL_DNS_RFC2136_TSIG_SECRET: HIDDEN, EXTERNAL_DNS_INGRESS_CLASS: inside}"),
			want: "secretFile:/etc/credentials/s/EXTERNAL_DNS_RFC2136_TSIG_SECRET|ingressClasses:[inside]",
		},
		"a value that contains the program's name": {
			manifests: plain("a", memory+"--txt-owner-id external-dns-a"),
			want:      "txtOwnerId:external-dns-a",
		},
		"a string that YAML could parse as a boolean": {
			manifests: plain("a", memory+"--ingress-class=on"),
			want:      "ingressClasses:[on]",
		},
		"the same owner with another prefix": {
			manifests: plain("a", memory) + plain("b", memory+"--txt-prefix=b-"),
			want:      "--from-owner=default --skip",
		},
		"a flag of both instances": {
			manifests: plain("a", memory+"--fqdn-template={{.Name}}") + plain("b", memory+"--fqdn-template={{.Name}}"),
			want:      "extraArgs:[--fqdn-template={{.Name}}]|'--fqdn-template={{.Name}}'",
		},
		"a filter of one instance for Contour": {
			manifests: plain("a", memory) + plain("b", memory+"--source=contour-httpproxy --label-filter=a"),
			want:      "kubernetes:{kinds:[ingress,httpproxy]}",
		},
		"a flag for a source of one instance": {
			manifests: plain("a", memory) + plain("b", memory+"--source=service --publish-internal-services"),
			want:      "extraArgs:[--publish-internal-services]",
		},
		"a token in a URL": {
			manifests: deployment("a", "--provider=pdns", extras{container: "env: [{name: HTTPS_PROXY, value: 'http://HIDDEN@proxy'}]"}),
			want:      "https-proxy",
		},
		"a temporary directory": {
			manifests: deployment("a", "--provider=pdns", extras{container: "volumeMounts: [{name: t, mountPath: /tmp}]"}),
			want:      "provider:pdns",
		},
		"no ownership records": {
			manifests: plain("a", memory+"--registry=noop") + plain("b", memory+"--registry=noop --txt-owner-id=b"),
			want:      "4. End the dry",
		},
		"a better prefix": {
			manifests: plain("a", memory) + plain("b", memory+"--txt-prefix=%{record_type}."),
			want:      "make it the first --like",
		},
		"etcd": {
			manifests: deployment("a", "--provider=coredns", extras{
				container: "env: [{name: ETCD_USERNAME, value: u}, {name: ETCD_PASSWORD, value: HIDDEN}]",
			}),
			want: "passwordFile:/etc/credentials/dns-a-etcd-password/value,username:u",
		},
		"Gandi": {
			manifests: deployment("a", "--provider=gandi", extras{
				container: "env: [{name: GANDI_PAT, valueFrom: {secretKeyRef: {name: s, key: k}}}]",
			}),
			want: "personalAccessTokenFile:/etc/credentials/s/k",
		},
		"two roles in AWS": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{pod: "serviceAccountName: a"}) + accountWithRole("a") +
				deployment("b", "--provider=aws --aws-zone-type=private", extras{pod: "serviceAccountName: b"}) + accountWithRole("b"),
			want: "roleArn:arn:aws:iam::123456789012:role/a|webIdentity:{role:arn:aws:iam::123456789012:role/b|grant it to default/dns-webhook",
		},
		"two key files at one path": {
			manifests: deployment("a", "--provider=google --google-zone-visibility=public", extras{
				container: keyFile,
				pod:       secretVolume("azure"),
			}) +
				deployment("b", "--provider=google --google-zone-visibility=private", extras{container: keyFile, pod: secretVolume("b")}),
			want: "credentialsFile:/etc/kubernetes/key.json|credentialsFile:/views/b/etc/kubernetes/key.json|mountPath:/views/b/etc/kubernetes",
		},
		"one file in a variable of both instances": {
			manifests: awsAccount("public", "a") + awsAccount("private", "a"),
			want:      "value:/etc/kubernetes/aws",
		},
		"a file in a variable of the second instance": {
			manifests: deployment("a", memory, extras{container: mount, pod: secretVolume("azure")}) + awsAccount("private", "b"),
			want:      "value:/views/private/etc/kubernetes/aws",
		},
		"one file at a path from a ConfigMap": {
			manifests: withPathFromConfigMap(awsAccount("public", "a") + awsAccount("private", "a")),
			want:      "configMapKeyRef:{key:path,name:c}",
		},
		"a moved file at a path from a ConfigMap": {
			manifests: deployment("a", memory, extras{container: mount, pod: secretVolume("azure")}) +
				withPathFromConfigMap(awsAccount("private", "b")) + configMapWithPath,
			want: "value:/views/private/etc/kubernetes/aws",
		},
		"azure.json": {
			manifests: deployment("a", "--provider=azure-private-dns", extras{container: mount, pod: secretVolume("azure")}) +
				object("Secret", "name: azure", "stringData: {azure.json: '"+azureJSON+"'}"),
			want: "resourceGroups:[dns]|type:private|method:clientSecret",
		},
		"two providers": {
			manifests: plain("a", "--provider=pdns --pdns-api-key=HIDDEN --pdns-server=http://u:HIDDEN@pdns") +
				deployment("b", "--provider=webhook", extras{
					sidecar: "{name: webhook, image: unifi, args: [--pw, HIDDEN], env: [{name: SK, value: HIDDEN}]}",
				}),
			want: "name:EXTERNAL_DNS_PDNS_API_KEY|{name:SERVER_PORT,value:8890}|port:8890|--pw=$(pw0)",
		},
		"both types of hosted zones": {
			manifests: plain("a", "--provider=aws --exclude-domains=Dev.example.org. --aws-zone-match-parent"),
			want:      "zoneType:public|zoneType:private|domainFilter:{exclude:[dev.example.org],include:[example.org],parentZones:true}",
		},
		"a regular expression": {
			manifests: plain("a", "--provider=google --regex-domain-filter=org$"),
			want:      "domainFilter:{regexInclude:org$}",
		},
		"one zone twice": {
			manifests: plain("a", bind+"--rfc2136-insecure --ingress-class=a") + plain("b", bind+"--rfc2136-insecure --txt-owner-id=b"),
			want:      "shares view a|ingressClasses:[a],kinds:[ingress]}},{action:keep,match:{kinds:[ingress]}},{action:drop}|# kubectl",
		},
		"azure.json in a ConfigMap": {
			manifests: deployment("a", "--provider=azure", extras{container: mount, pod: "volumes: [{name: file, configMap: {name: c}}]"}) +
				object("ConfigMap", "name: c", `data: {azure.json: '{"subscriptionId": "s", "useManagedIdentityExtension": true}'}`),
			want: "subscriptions:[s],tags:true",
		},
		"the identity of the pod": {
			manifests: withPodAnnotation(plain("a", "--provider=aws")),
			want:      "podAnnotations:{iam.amazonaws.com/role:writer}",
		},
		"affinity, resources and interval": {
			manifests: deployment("a", "--provider=aws --interval=5m", extras{
				container: "resources: {limits: {memory: 64Mi}}",
				pod:       "affinity: {nodeAffinity: {}, podAntiAffinity: {}}",
			}),
			want: "affinity:{nodeAffinity:{}}|left out: podAntiAffinity|limits:{memory:64Mi},requests:{memory:64Mi}|cache:5m|--interval=5m",
		},
		"DynamoDB": {
			manifests: deployment("a", "--provider=aws --registry=dynamodb", extras{container: awsKey}),
			want:      "env:[{name:AWS_SECRET_ACCESS_KEY|interval:1m",
		},
		"one name of a Secret in two namespaces": {
			manifests: plain("a", memory) + strings.Replace(awsAccount("private", "s"), "private}", "private, namespace: b}", 1),
			want:      "Copy Secret b/s to default/b-s|secretName:b-s",
		},

		"a key of one instance": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{container: awsKey}) + privateAWS,
			want:      "NOT CONVERTED|AWS_SECRET_ACCESS_KEY differs from deployment/external-dns-b, and is left out",
		},
		"a default file of one instance": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{
				container: "volumeMounts: [{name: file, mountPath: /.aws}]",
				pod:       secretVolume("azure"),
			}) + privateAWS,
			want: "NOT CONVERTED|/.aws is left out",
		},
		"selectors that can overlap": {
			manifests: plain("a", "--provider=aws --zone-id-filter=Z1") + privateAWS,
			want:      "NOT CONVERTED|values for zoneIDs",
		},
		"a role of one instance": {
			manifests: deployment("a", "--provider=aws --aws-zone-type=public", extras{pod: "serviceAccountName: a"}) + accountWithRole("a") +
				privateAWS,
			want: "NOT CONVERTED|would use the identity of deployment/external-dns-a",
		},
		"a pod identity of one instance": {
			manifests: withPodAnnotation(plain("a", "--provider=aws --aws-zone-type=public")) + privateAWS,
			want:      "NOT CONVERTED|iam.amazonaws.com/role is left out",
		},
		"a flag of one instance": {
			manifests: plain("a", memory) + plain("b", memory+"--ignore-ingress-tls-spec"),
			want:      "NOT CONVERTED|tls-spec differs",
		},
		"an unknown flag": {
			manifests: plain("a", memory+"--future=HIDDEN"),
			want:      "NOT CONVERTED|--future is unknown",
		},
		"two policies": {
			manifests: plain("a", memory) + plain("b", memory+"--policy=upsert-only"),
			want:      "NOT CONVERTED|policy:upsert-only",
		},
		"two prefixes": {
			manifests: plain("a", memory) + plain("b", memory+"--annotation-prefix=b.example/"),
			want:      "NOT CONVERTED: --annotation-prefix",
		},
		"a missing setting": {
			manifests: plain("a", "--provider=aws --aws-profile=a --aws-profile=b"),
			want:      "NOT CONVERTED|no setting for --aws-profile",
		},
		"annotations of Gloo": {
			manifests: plain("a", "--provider=aws --source=gloo-proxy"),
			want:      "NOT CONVERTED|as webhook-aws-weight",
		},
		"a missing file": {
			manifests: plain("a", "--provider=azure"),
			want:      "NOT CONVERTED|azure.json cannot be read",
		},
		"an unreadable value": {
			manifests: plain("a", memory+"--txt-owner-id=$(ID)"),
			want:      "NOT CONVERTED|Replace $(ID)",
		},
		"an old algorithm": {
			manifests: plain("a", bind+"--rfc2136-tsig-secret=HIDDEN --rfc2136-tsig-secret-alg=hmac-md5"),
			want:      "NOT CONVERTED|hmac-sha256",
		},
		"one zone with two keys": {
			manifests: plain("a", bind+"--rfc2136-insecure") + plain("b", bind+"--rfc2136-tsig-secret=HIDDEN"),
			want:      "NOT CONVERTED|same zones as deployment/external-dns-a|different values for tsig",
		},
		"two files in one variable": {
			manifests: awsAccount("public", "a") + awsAccount("private", "b"),
			want:      "NOT CONVERTED|AWS_SHARED_CREDENTIALS_FILE differs",
		},
		"two files at a path from a ConfigMap": {
			manifests: withPathFromConfigMap(awsAccount("public", "a")+awsAccount("private", "b")) + configMapWithPath,
			want:      "NOT CONVERTED|AWS_SHARED_CREDENTIALS_FILE differs",
		},
		"two files inside a shared mount": {
			manifests: withSharedParentMount(awsAccount("public", "a") + awsAccount("private", "b")),
			want:      "NOT CONVERTED|AWS_SHARED_CREDENTIALS_FILE differs",
		},
		"two files at an unreadable path": {
			manifests: withPathFromConfigMap(awsAccount("public", "a") + awsAccount("private", "b")),
			want:      "NOT CONVERTED|The path in AWS_SHARED_CREDENTIALS_FILE cannot be read",
		},
		"Pi-hole": {
			manifests: plain("a", "--provider=cloudflare") + plain("b", "--provider=pihole --registry=noop --pihole-password=HIDDEN"),
			want:      "NOT CONVERTED|only one of external-dns's providers",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := converted(t, c.manifests)
			isPrinted := func(want string) bool { return strings.Contains(got, want) }
			missing := slices.DeleteFunc(strings.Split(c.want, "|"), isPrinted)
			wantIncomplete := strings.HasPrefix(c.want, "NOT")
			if incomplete := errors.Is(err, Incomplete); incomplete != wantIncomplete {
				t.Errorf("error %v, want incomplete %t:\n%s", err, wantIncomplete, got)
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
		"a wrong type": deployment("b", memory, extras{container: "env: text"}),
	} {
		got, err := converted(t, plain("a", memory)+invalid)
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
		both, ok := a.union(b)
		for _, name := range names {
			inA, inB := a.filter.Names().Match(name), b.filter.Names().Match(name)
			inEither := inA || inB
			if ok && both.filter.Names().Match(name) != inEither {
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

func TestAFilterThatRulesCannotApplyIsNotConverted(t *testing.T) {
	for _, flags := range []string{"node --label-filter=a", "pod --namespace=a", "f5-virtualserver --annotation-filter=a"} {
		filtered := plain("b", memory+"--source="+flags)
		if text, err := converted(t, filtered); err != nil {
			t.Errorf("%s alone: %v\n%s", flags, err, text)
		}
		if text, err := converted(t, plain("a", memory)+filtered); err == nil || !strings.Contains(text, "would drop its names") {
			t.Errorf("%s beside another instance: %v\n%s", flags, err, text)
		}
	}
}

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
	first := instance("a", memory, "certs", "ca")
	for name, c := range map[string]struct {
		outer, inner string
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
