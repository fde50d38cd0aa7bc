package charts_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/corednsconfig/central"
)

// The chart must render the same Corefile as corednsconfig does from central.yaml, which the Job reads. They share the template, but
// each lists the zones itself.
func TestTheCentralCorefileMatchesCorednsconfig(t *testing.T) {
	for _, values := range cases(t, "central-dns") {
		t.Run(filepath.Base(values), func(t *testing.T) {
			for _, cm := range all[corev1.ConfigMap](render(t, chartDir(t, "central-dns"), values), "ConfigMap") {
				isDashboardOrCheck := strings.HasSuffix(cm.Name, "-dashboard") || strings.HasSuffix(cm.Name, "-check")
				if cm.Data["Corefile"] == "" && (isDashboardOrCheck || strings.Contains(cm.Name, "-zone-")) {
					continue
				}
				config, err := central.Parse([]byte(cm.Data["central.yaml"]))
				if err != nil {
					t.Fatalf("%v\n%s", err, cm.Data["central.yaml"])
				}
				want, err := central.Corefile(config.Landscape, config.Server)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(want, cm.Data["Corefile"]); diff != "" {
					t.Errorf("program -, chart +:\n%s", diff)
				}
			}
		})
	}
}

func TestTheCentralDNSExposesAllProtocols(t *testing.T) {
	r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/full.yaml")
	service := get[corev1.Service](r, "Service", "center")
	var ports []string
	for _, p := range service.Spec.Ports {
		ports = append(ports, fmt.Sprint(p.Protocol, " ", p.Port, " ", p.TargetPort.StrVal))
	}
	if diff := cmp.Diff([]string{"UDP 53 dns", "TCP 53 dns-tcp", "TCP 853 dns-tls", "TCP 443 dns-https"}, ports); diff != "" {
		t.Error(diff)
	}
	if service.Spec.Type != corev1.ServiceTypeLoadBalancer || service.Spec.LoadBalancerIP != "192.0.2.53" {
		t.Errorf("%s at %q", service.Spec.Type, service.Spec.LoadBalancerIP)
	}
	if n := *get[appsv1.Deployment](r, "Deployment", "center").Spec.Replicas; n != 3 {
		t.Errorf("%d replicas", n)
	}
}

// Without the Secret, the Job must not change passwords, because an administrator may have set them manually.
func TestCentralPasswordsAreSetOnlyWithASecret(t *testing.T) {
	for _, secret := range []string{"", "passwords"} {
		r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml", "--set", "setup.passwordsSecret="+secret)
		args := get[batchv1.Job](r, "Job", "edge-central-dns-setup").Spec.Template.Spec.Containers[0].Args
		setsPasswords := slices.Contains(args, "--passwords=/etc/etcd-passwords")
		wantPasswords := secret != ""
		if setsPasswords != wantPasswords {
			t.Errorf("%q: %q", secret, args)
		}
	}
}

// Both clients and peers need a certificate. The test also checks the list of members.
func TestTheCentralEtcdRequiresCertificates(t *testing.T) {
	r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml")
	args := get[appsv1.StatefulSet](r, "StatefulSet", "edge-central-dns-etcd").Spec.Template.Spec.Containers[0].Args
	const members = "edge-central-dns-etcd-0=https://edge-central-dns-etcd-0.edge-central-dns-etcd-members.dns.svc:2380," +
		"edge-central-dns-etcd-1=https://edge-central-dns-etcd-1.edge-central-dns-etcd-members.dns.svc:2380," +
		"edge-central-dns-etcd-2=https://edge-central-dns-etcd-2.edge-central-dns-etcd-members.dns.svc:2380"
	for _, want := range []string{
		"--client-cert-auth", "--peer-client-cert-auth", "--trusted-ca-file=/etc/etcd-tls/ca.crt", "--initial-cluster=" + members,
	} {
		if !slices.Contains(args, want) {
			t.Errorf("no %s in %q", want, args)
		}
	}
	job := get[batchv1.Job](r, "Job", "edge-central-dns-setup")
	if hook := job.Annotations["helm.sh/hook"]; hook != "post-install,post-upgrade" {
		t.Errorf("the Job runs at %q", hook)
	}
}

func TestTheCentralDNSChartRefusesWrongValues(t *testing.T) {
	expectRejected(t, "central-dns", "testdata/central-dns/least.yaml", []wrong{
		{`landscape.zone=a.example`, "zone"},
		{`landscape.zones=[]`, "landscape.zones"},
		{`landscape.zones=["Openmcp.cluster"]`, "zones"},
		{`landscape.zones=["openmcp.cluster."]`, "zones"},
		{`landscape.zones=["a.example","a.example"]`, "zones"},
		{`landscape.path=/a/b`, "path"},
		{`landscape.path=skydns`, "path"},
		{`landscape.clusters=["workload01"]`, "clusters"},
		{`landscape.clusters=[{"zones":["a.example"]}]`, "name"},
		{`landscape.clusters=[{"name":"work.load"}]`, "name"},
		{`landscape.nameServers=["ns1.example.org"]`, "nameServers"},
		{`server.maxTTL=30s`, "maxTTL"},
		{`server.maxTTLSeconds=0`, "maxTTLSeconds"},
		{`server.staleForSeconds=90000`, "staleForSeconds"},
		{`server.upstreams=["dns.example.org"]`, "upstreams"},
		{`server.acmeDomain=acme.example.net.`, "acmeDomain"},
		{`server.zoneFiles=[{"zone":"Example.net","contents":"x"}]`, "zone"},
		{`server.zoneFiles=[{"zone":"example.net"}]`, "contents"},
		{`coredns.replicas=0`, "replicas"},
		{`coredns.image.repository=`, "repository"},
		{`service.type=Loadbalancer`, "type"},
		{`service.loadBalancerIP=dns.example.org`, "loadBalancerIP"},
		{`service.loadBalancerSourceRanges=["10.0.0.0"]`, "loadBalancerSourceRanges"},
		{`service.externalTrafficPolicy=local`, "externalTrafficPolicy"},
		{`etcd.endpoints=["http://etcd:2379"]`, "endpoints"},
		{`etcd.endpoints=["https://etcd"]`, "endpoints"},
		{`etcd.replicas=2`, "replicas"},
		{`etcd.storage={"size":"8Gi"}`, "size"},
		{`etcd.quotaBytes=2Gi`, "quotaBytes"},
		{`tls.certManager.enabled=true`, "tls.certManager.issuerRef.name"},
		{`tls.certManager.issuerRef.kind=issuer`, "kind"},
		{`tls.certManager.duration=90d`, "duration"},
		{`tls.trustedCAs=ca.crt`, "must be only certificates"},
		{`tls.secret=a`, "secret"},
		{`setup.image.repository=`, "setup.image.repository"},
		{`setup.passwords=a`, "passwords"},
		{`networkPolicy.etcdClients=[{"cidr":"10.0.0.0/8"}]`, "cidr"},
		{`prometheusRule.enabled="on"`, "enabled"},
	})
}

func TestAChangedZoneFileReplacesThePodsOfTheCentralDNS(t *testing.T) {
	pod := func(address string) any {
		files := `server.zoneFiles=[{"zone": "example.net", "contents": "@ SOA ns hostmaster 1 7200 1800 86400 30\nwww A ` + address + `"}]`
		r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml", "--set-json", files)
		return get[appsv1.Deployment](r, "Deployment", "edge-central-dns").Spec.Template
	}
	if cmp.Equal(pod("203.0.113.1"), pod("203.0.113.2")) {
		t.Error("the pods stay, and CoreDNS does not load a file with the same serial")
	}
}
