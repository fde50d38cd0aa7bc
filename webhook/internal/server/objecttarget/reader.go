package objecttarget

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"net/url"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
)

// maxSeen limits reader.seen.
const maxSeen = 256

// reader watches one Service or Gateway.
type reader struct {
	ref      claim.Ref
	api      *listwatch.Client
	log      *slog.Logger
	onChange func()
	stop     context.CancelFunc

	mu      sync.Mutex
	current policy.ObjectAddresses
	missing string   // why the object had no address when it was last read; empty if it had an address
	seen    []string // the values since the webhook started, latest last
}

// object contains the addresses of a Service or a Gateway.
type object struct {
	Spec struct {
		ExternalIPs []string `json:"externalIPs"`
	} `json:"spec"`
	Status struct {
		LoadBalancer struct {
			Ingress []struct {
				IP       string `json:"ip"`
				Hostname string `json:"hostname"`
			} `json:"ingress"`
		} `json:"loadBalancer"`
		Addresses []struct {
			Value string `json:"value"`
		} `json:"addresses"`
	} `json:"status"`
}

// values returns the object's addresses in canonical form, or else its first host name, because a CNAME has one value. Like external-dns,
// it prefers the external IPs of a Service to its status.
func (o *object) values() []string {
	all := o.Spec.ExternalIPs
	if len(all) == 0 {
		for _, lb := range o.Status.LoadBalancer.Ingress {
			all = append(all, lb.IP, lb.Hostname)
		}
		for _, a := range o.Status.Addresses {
			all = append(all, a.Value)
		}
	}

	var addresses, hosts []string
	for _, value := range all {
		if addr, err := netip.ParseAddr(value); err == nil {
			if addr.Zone() == "" && !addr.IsUnspecified() {
				addresses = append(addresses, addr.Unmap().String())
			}
			continue
		}
		if name, err := backend.Name(value); err == nil && policy.IsHostName(name) {
			hosts = append(hosts, name)
		}
	}

	if len(addresses) == 0 && len(hosts) > 0 {
		return []string{slices.Min(hosts)}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// run watches the object until ctx ends. It selects the object by name, so that a Role with only this resource name is sufficient.
func (r *reader) run(ctx context.Context) {
	path := "/api/v1/namespaces/" + r.ref.Namespace + "/services"
	if r.ref.Kind == "gateway" {
		path = "/apis/gateway.networking.k8s.io/v1/namespaces/" + r.ref.Namespace + "/gateways"
	}
	query := func() url.Values { return url.Values{"fieldSelector": {"metadata.name=" + r.ref.Name}} }
	listwatch.Follow(ctx, listwatch.Following{
		List: func(ctx context.Context) (string, error) {
			var found *object
			version, err := r.api.List(ctx, path, query(), func(read listwatch.Decode) error {
				found = &object{}
				return read(found)
			})
			if err == nil {
				r.store(ctx, found)
			}
			return version, err
		},
		Watch: func(ctx context.Context, version string, opened func()) (string, error) {
			connected := func() {
				opened()
				r.report(ctx, "")
			}
			return r.api.Watch(ctx, path, query(), version, connected, func(kind string, read listwatch.Decode) {
				changed := &object{}
				if kind == "DELETED" {
					r.store(ctx, nil)
				} else if err := read(changed); err != nil {
					r.report(ctx, "cannot be read: "+err.Error())
				} else {
					r.store(ctx, changed)
				}
			})
		},
		Failed: func(err error, brief bool) {
			if !brief {
				r.report(ctx, "cannot be read: "+err.Error())
			}
		},
	})
}

// store stores the addresses of the object, which is nil if it does not exist. If it has no address, the previous addresses are kept.
func (r *reader) store(ctx context.Context, o *object) {
	var values []string
	missing := "does not exist"
	if o != nil {
		values = o.values()
		missing = "has no address"
	}

	r.mu.Lock()
	changed := len(values) > 0 && !slices.Equal(values, r.current.Values)
	r.missing = missing
	if len(values) > 0 {
		r.current.Values = values
		r.missing = ""
		r.seen = slices.DeleteFunc(r.seen, func(v string) bool { return slices.Contains(values, v) })
		r.seen = append(r.seen, values...)
		if excess := len(r.seen) - maxSeen; excess > 0 {
			r.seen = r.seen[excess:]
		}
	}
	r.mu.Unlock()

	r.report(ctx, "")
	if changed {
		r.log.InfoContext(ctx, "the object of a target has new addresses", "object", r.ref.String(), "addresses", values)
		r.onChange()
	}
}

// report stores why the object cannot be read, or "" if it can, and logs a new problem.
func (r *reader) report(ctx context.Context, problem string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	problem = cmp.Or(problem, r.missing)
	if problem != "" {
		problem = r.ref.String() + " " + problem
	}
	if problem != "" && problem != r.current.Problem && ctx.Err() == nil {
		r.log.WarnContext(ctx, "the object of a target has no current address, so its names keep the last one", "reason", problem)
	}
	r.current.Problem = problem
}
