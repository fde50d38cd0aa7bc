package release

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/pki"
)

// Release is the name of every release; each is in the namespace of its scenario.
const Release = "dns"

// The namespaces of the scenarios.
const (
	Center     = "center"      // landscape-center: the central DNS, and corednsconfig
	Clusters   = "clusters"    // the kubeconfigs of landscape-center
	Workload   = "workload01"  // landscape-cluster: a cluster of the landscape
	Spoke      = "spoke"       // split-horizon: one zone, two audiences
	OnPremises = "on-premises" // bind-on-premises
	PowerDNS   = "powerdns"    // powerdns
	Home       = "home"        // changing-address
	NothingYet = "fresh"       // nothing-yet: brings its own name servers
)

// AddedZone is a zone of the public BIND that no example has.
const AddedZone = "example.net"

// CentralAddress is the address of the central DNS in the examples. Pods reach it once it is in the Service's status.
const CentralAddress = "192.0.2.53"

// SiteAddress is the address that ipcontroller reports in the scenario changing-address.
const SiteAddress = "93.184.215.14"

const (
	etcdMembers = 3
	nameServers = 4 // pods in the scenario nothing-yet
	spokeUser   = "skydns.cluster.spoke-1"
	password    = "of-the-house"
)

// Scenario is an example of the umbrella chart, with the values that this environment overrides: server addresses, and settings that depend
// on unavailable services.
type Scenario struct {
	Namespace, Example string
	Set                []string                        // values for --set-json
	secrets            func(ctx context.Context) error // creates the Secrets; nil if there are none
}

// Scenarios returns the scenarios that need no cloud, given the URL and CA certificate of a fake Gandi API. Center must be installed
// before Workload and Spoke.
func (e *Environment) Scenarios(gandi string, authority []byte) []Scenario {
	etcd := fmt.Sprintf(`["https://%s-central-dns-etcd.%s.svc:2379"]`, Release, Center)
	return []Scenario{
		{
			Namespace: Center,
			Example:   "landscape-center",
			Set: []string{
				`centralDNS.tls.certManager.enabled=false`,
				`centralDNS.landscape.zones=["openmcp.cluster","org"]`, // a cluster's zone lies below one of them
				`centralDNS.landscape.clusters=[{"name":"workload01","zones":["workload01.openmcp.cluster"]},` +
					`{"name":"spoke-1","zones":["example.org"]}]`,
				`centralDNS.setup.passwordsSecret="passwords"`,
			},
			secrets: e.centerSecrets,
		},
		{
			Namespace: Workload,
			Example:   "landscape-cluster",
			Set: []string{
				`webhook.externalDNS.sources=["ingress","service"]`, // the cluster does not have the Gateway API
				`webhook.config.views.internal.backend.etcd.endpoints=` + etcd,
			},
			secrets: func(ctx context.Context) error {
				return e.issue(ctx, Workload, "etcd-client", pki.Subject{Name: "skydns.cluster.workload01"})
			},
		},
		{
			Namespace: Spoke,
			Example:   "split-horizon",
			Set: []string{
				fmt.Sprintf(`webhook.backend.rfc2136.servers=[%q]`, e.Public.Addr),
				`webhook.config.views.internal.backend.etcd.endpoints=` + etcd,
				fmt.Sprintf(`webhook.config.views.internal.backend.etcd.username=%q`, spokeUser),
				`webhook.config.views.internal.backend.etcd.tls={"caFile":"/etc/etcd-client/ca.crt",` +
					`"certFile":"/etc/etcd-client/tls.crt","keyFile":"/etc/etcd-client/tls.key"}`,
			},
			secrets: e.spokeSecrets,
		},
		{
			Namespace: OnPremises,
			Example:   "bind-on-premises",
			Set:       []string{fmt.Sprintf(`webhook.backend.rfc2136.servers=[%q]`, e.OnPremises.TLSAddr)},
			secrets:   e.onPremisesSecrets,
		},
		{
			Namespace: PowerDNS,
			Example:   "powerdns",
			Set:       []string{fmt.Sprintf(`webhook.providers.pdns.args=["--pdns-server=%s"]`, e.PowerDNS.API)},
			secrets: func(ctx context.Context) error {
				return e.Secret(ctx, PowerDNS, "powerdns", map[string][]byte{"key": []byte(e.PowerDNS.APIKey)})
			},
		},
		{
			Namespace: Home,
			Example:   "changing-address",
			Set: []string{
				`webhook.externalDNS.sources=["ingress"]`, // the cluster does not have the DNSEndpoint CRD
				fmt.Sprintf(`webhook.backend.gandi.endpoint=%q`, gandi),
				`webhook.secrets=[{"secretName":"gandi","mountPath":"/etc/gandi"}]`,
				`webhook.backend.gandi.tls={"caFile":"/etc/gandi/ca.crt"}`,
				`ipcontroller.ipv4.mode="static"`, fmt.Sprintf(`ipcontroller.ipv4.address=%q`, SiteAddress),
			},
			secrets: func(ctx context.Context) error {
				return e.Secret(ctx, Home, "gandi", map[string][]byte{"token": []byte(GandiToken), "ca.crt": authority})
			},
		},
		{
			Namespace: NothingYet,
			Example:   "nothing-yet",
			Set: []string{ // in this cluster, the example's address is that of the central DNS
				`publicDNS.zones={"example.org":{"nameServers":[{"hostname":"ns1.example.org","ipv4Addresses":["203.0.113.53"]}]}}`,
			},
		},
	}
}

// GandiToken is the token that the fake Gandi API accepts.
const GandiToken = "token-of-the-house"

// Args returns helm's arguments for a verb such as "install" or "upgrade", followed by more.
func (e *Environment) Args(verb string, s Scenario, more ...string) []string {
	example := filepath.Join(cmp.Or(e.Examples, filepath.Join(e.Package.Dir, "examples")), s.Example+".yaml")
	if s.Example == "landscape-center" { // the other scenarios need listed clusters; package uses installs the example itself
		example = filepath.Join(stack.Root(), "e2e", "release", "testdata", "listed-center.yaml")
	}
	args := []string{verb, Release, "oci://" + e.chartPrefix + "spokedns", "--version", e.Package.Version, "--plain-http",
		"--namespace", s.Namespace, "--values", example}
	text, _ := os.ReadFile(example) // helm reports a missing file
	for _, set := range s.Set {
		if !bytes.Contains(text, []byte("\n  backend:")) { // an earlier example has it in a view
			set = strings.NewReplacer("webhook.backend.", "webhook.config.views.public.backend.", "views.default.", "views.public.").Replace(set)
		}
		args = append(args, "--set-json", set)
	}
	return append(args, more...)
}

// Prepare makes the scenario's namespace and Secrets.
func (e *Environment) Prepare(ctx context.Context, s Scenario) error {
	if err := e.Namespace(ctx, s.Namespace); err != nil {
		return err
	}
	if s.secrets == nil {
		return nil
	}
	return s.secrets(ctx)
}

// Install installs a scenario and gives its Services addresses, as a cloud would, while helm waits for its hooks.
func (e *Environment) Install(ctx context.Context, s Scenario) error {
	if err := e.Prepare(ctx, s); err != nil {
		return err
	}
	if _, err := e.Helm(ctx, e.Args("install", s)...); err != nil {
		return err
	}
	if s.Namespace != Center {
		return nil
	}
	return e.Address(ctx, Center, "service/"+Release+"-central-dns", CentralAddress)
}

// issue makes a Secret with a certificate of the central etcd's authority.
func (e *Environment) issue(ctx context.Context, namespace, name string, subject pki.Subject) error {
	pair, err := e.authority.Issue(subject)
	if err != nil {
		return err
	}
	return e.Secret(ctx, namespace, name, map[string][]byte{"tls.crt": pair.Cert, "tls.key": pair.Key, "ca.crt": e.authority.PEM})
}

func (e *Environment) centerSecrets(ctx context.Context) (err error) {
	if err := e.Namespace(ctx, Clusters); err != nil {
		return err
	}
	if e.authority, err = pki.New("landscape", pki.PerTest); err != nil {
		return err
	}
	name := Release + "-central-dns"
	hosts := []string{fmt.Sprintf("%s-etcd.%s.svc", name, Center), "127.0.0.1"}
	for i := range etcdMembers {
		hosts = append(hosts, fmt.Sprintf("%s-etcd-%d.%s-etcd-members.%s.svc", name, i, name, Center))
	}
	for secret, subject := range map[string]pki.Subject{
		name + "-etcd":    {Name: name + "-etcd", Hosts: hosts},
		name + "-coredns": {Name: "skydns.coredns"},
		name + "-root":    {Name: "root"},
	} {
		if err := e.issue(ctx, Center, secret, subject); err != nil {
			return err
		}
	}
	return e.Secret(ctx, Center, "passwords", map[string][]byte{spokeUser: []byte(password)})
}

func (e *Environment) spokeSecrets(ctx context.Context) error {
	if err := e.tsigSecret(ctx, Spoke, e.Public); err != nil {
		return err
	}
	pair, err := e.authority.Issue(pki.Subject{Name: spokeUser})
	if err != nil {
		return err
	}
	return e.Secret(ctx, Spoke, "etcd-client", map[string][]byte{
		"password": []byte(password), "ca.crt": e.authority.PEM, "tls.crt": pair.Cert, "tls.key": pair.Key,
	})
}

func (e *Environment) onPremisesSecrets(ctx context.Context) error {
	if err := e.tsigSecret(ctx, OnPremises, e.OnPremises); err != nil {
		return err
	}
	ca, err := os.ReadFile(e.OnPremises.CAFile)
	if err != nil {
		return err
	}
	return e.Secret(ctx, OnPremises, "dns-ca", map[string][]byte{"ca.crt": ca})
}

func (e *Environment) tsigSecret(ctx context.Context, namespace string, bind *stack.Named) error {
	return e.Secret(ctx, namespace, "tsig", map[string][]byte{"secret": []byte(bind.Key.Secret)})
}
