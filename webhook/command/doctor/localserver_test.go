package doctor

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/miekg/dns"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/dnsport"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

const answeringIP, silentIP = "127.0.0.1", "127.0.0.2"

// workingService returns a load balancer with a running name server, whose SOA record has the name primary.
func workingService(t *testing.T, primary string) *corev1.Service {
	t.Helper()
	tcp, udp, err := dnsport.Listen(t.Context(), answeringIP+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = tcp.Close(), udp.Close() })
	handler := dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		response := new(dns.Msg).SetReply(query)
		response.Answer = []dns.RR{&dns.SOA{Hdr: dns.RR_Header{Name: "example.org.", Rrtype: dns.TypeSOA}, Ns: primary, Mbox: "."}}
		_ = w.WriteMsg(response)
	})
	go func() { _ = dns.ActivateAndServe(tcp, nil, handler) }()
	go func() { _ = dns.ActivateAndServe(nil, udp, handler) }()

	port := int32(netip.MustParseAddrPort(tcp.Addr().String()).Port())
	s := &corev1.Service{Spec: corev1.ServiceSpec{
		Type: corev1.ServiceTypeLoadBalancer, ClusterIPs: []string{answeringIP},
		Ports: []corev1.ServicePort{{Port: port, Protocol: corev1.ProtocolUDP}, {Port: port, Protocol: corev1.ProtocolTCP}},
	}}
	s.Namespace, s.Name = "dns", "edge-dns"
	s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: answeringIP}}
	return s
}

// checkService checks a local view in a cluster that has only this Service.
func checkService(t *testing.T, s *corev1.Service, configPath, localServer string) *report {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("/api/v1/namespaces/dns/services/"+s.Name, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(s)
	})
	api := httptest.NewServer(mux)
	defer api.Close()
	d := &doctor{flags: &flags{}, settings: &dryrun.Settings{Invocation: &commandline.Invocation{}, Cluster: &rest.Config{Host: api.URL}}}
	d.Timeout, d.settings.Invocation.Config = 2*time.Second, configPath
	v := config.View{Backend: config.Section{Settings: &zonefile.Config{LocalServer: localServer}}}
	v.Zones = []string{"example.org"}
	r := &report{}
	d.checkLocalServer(t.Context(), v, r)
	return r
}

func expectStatuses(t *testing.T, results []result, want ...status) {
	t.Helper()
	if !slices.EqualFunc(results, want, func(r result, s status) bool { return r.Status == s }) {
		t.Errorf("got %+v, want %v", results, want)
	}
}

func TestTheNameServerIsQueriedAtItsService(t *testing.T) {
	for name, c := range map[string]struct {
		change                      func(*corev1.Service)
		inPod, afterPod, withoutPod []status
	}{
		"working":    {func(*corev1.Service) {}, []status{passed, passed}, []status{passed}, []status{passed}},
		"no address": {func(s *corev1.Service) { s.Status.Reset() }, []status{warning, passed}, nil, []status{warning, skipped}},
		"no Service": {func(s *corev1.Service) { s.Name = "other" }, []status{failed}, nil, []status{skipped}},
		"stopped": {
			func(s *corev1.Service) {
				s.Spec.ClusterIPs[0], s.Status.LoadBalancer.Ingress[0].IP = silentIP, silentIP
			},
			[]status{failed, warning}, []status{skipped}, []status{warning},
		},
		"external IP": {
			func(s *corev1.Service) {
				s.Spec.ExternalIPs, s.Status.LoadBalancer.Ingress = []string{answeringIP}, nil
			},
			[]status{passed, passed}, []status{passed}, []status{passed},
		},
		"source ranges": {
			func(s *corev1.Service) {
				s.Spec.LoadBalancerSourceRanges, s.Status.LoadBalancer.Ingress[0].IP = []string{"10.0.0.0/8"}, silentIP
			},
			[]status{passed, skipped}, []status{skipped}, []status{warning},
		},
		"host name": { // an address in that field needs no resolver
			func(s *corev1.Service) {
				s.Status.LoadBalancer.Ingress[0] = corev1.LoadBalancerIngress{Hostname: silentIP}
			},
			[]status{passed, skipped}, []status{skipped}, []status{warning},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := workingService(t, "edge-dns.dns.example.org.")
			s.Spec.Ports = s.Spec.Ports[:1] // only UDP
			c.change(s)
			inPod := checkService(t, s, commandline.ChartConfig, "edge-dns.dns.*")
			expectStatuses(t, inPod.Checks, c.inPod...)
			expectStatuses(t, sendProbes(t.Context(), inPod.Probes, afterPod), c.afterPod...)
			expectStatuses(t, checkService(t, s, "views.yaml", "edge-dns.dns.*").Checks, c.withoutPod...)
		})
	}
}

func TestAnotherServerOfTheZoneIsNoticedOverBothProtocols(t *testing.T) {
	r := checkService(t, workingService(t, "ns.example.net."), "views.yaml", "edge-dns.dns.*")
	expectStatuses(t, sendProbes(t.Context(), r.Probes, afterPod), warning, warning)
}

func TestALocalServerWithoutTheChartIsNotQueried(t *testing.T) {
	for _, localServer := range []string{"ns.*", "ns.internal.*", "edge-dns.example.org"} {
		expectStatuses(t, checkService(t, &corev1.Service{}, commandline.ChartConfig, localServer).Checks, skipped)
	}
}
