package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// probe is a query for the SOA record of a zone, at one address of the cluster's own name server.
type probe struct {
	View     string `json:"view"`
	Zone     string `json:"zone"`
	Server   string `json:"server"` // the name in the SOA record, which distinguishes this server from a public one of the same zone
	Address  string `json:"address"`
	Protocol string `json:"protocol"`
}

// route is from where and to which kind of address a probe is sent.
type route int

const (
	podToClusterIP  route = iota
	podToExternal         // to a load balancer or an external IP
	podToRestricted       // to a load balancer that need not admit the pod
	afterPod              // from the user's computer, after the pod has sent its own probes
	withoutPod            // only from the user's computer
)

var errWrongResponse = errors.New("the response lacks its SOA record")

// sendProbes sends all probes at the same time, and returns a result for each.
func sendProbes(ctx context.Context, probes []probe, via route) []result {
	results := make([]result, len(probes))
	var running sync.WaitGroup
	for i, p := range probes {
		running.Go(func() { results[i] = p.result(via, p.send(ctx)) })
	}
	running.Wait()
	return results
}

func (p probe) send(ctx context.Context) error {
	client := &dns.Client{Net: strings.ToLower(p.Protocol), Timeout: 2 * time.Second}
	query := new(dns.Msg).SetQuestion(dns.Fqdn(p.Zone), dns.TypeSOA)
	response, _, err := client.ExchangeContext(ctx, query, p.Address)
	if errors.Is(err, os.ErrDeadlineExceeded) { // a packet may have been lost
		response, _, err = client.ExchangeContext(ctx, query, p.Address)
	}
	if err != nil {
		return err
	}
	for _, record := range response.Answer {
		if soa, ok := record.(*dns.SOA); ok && strings.EqualFold(soa.Ns, dns.Fqdn(p.Server)) {
			return nil
		}
	}
	return fmt.Errorf("%w (%s)", errWrongResponse, dns.RcodeToString[response.Rcode])
}

// result returns what the outcome of a probe means. Only the cluster IP must be reachable, so only a probe of that address can fail.
func (p probe) result(via route, err error) result {
	client := "the pod"
	if via == afterPod || via == withoutPod {
		client = "this computer"
	}
	where := client + " at " + p.Address + " over " + p.Protocol
	r := result{Status: passed, View: p.View, Zone: p.Zone, Check: "server", Message: "the name server answers " + where}
	if err == nil {
		return r
	}
	r.Message = "the name server does not answer " + where + ": " + err.Error()
	switch {
	case via == podToClusterIP:
		r.Status, r.Fix = failed, "check the log of the container coredns, that the pod is ready, and that it can reach its own Service"
	case errors.Is(err, errWrongResponse):
		r.Status, r.Fix = warning, "check that no other server has this address, and that no firewall redirects DNS queries"
	case via == podToRestricted || via == afterPod:
		r.Status, r.Message = skipped, r.Message+". That is expected if the address is only meant for other networks"
	default:
		r.Status, r.Fix = warning, "check the container coredns, the load balancer, and firewalls (docs/platforms.md)"
	}
	return r
}
