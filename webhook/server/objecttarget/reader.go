package objecttarget

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"net/url"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// reader watches one Service or Gateway.
type reader struct {
	ref      claim.Ref
	api      *listwatch.Client
	log      *slog.Logger
	onChange func()

	mu      sync.Mutex
	values  []string // the last canonical addresses, or one host name
	problem string   // why they are unknown, or may be outdated
	missing string   // why the object had no address when it was last read; empty if it had an address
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
		if name, err := backend.Name(value); err == nil && recordvalue.IsHostName(name) {
			hosts = append(hosts, name)
		}
	}

	if len(addresses) == 0 && len(hosts) > 0 {
		return []string{slices.Min(hosts)}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// Work watches the object until ctx ends.
func (r *reader) Work(ctx context.Context) {
	failed := func(err error, brief bool) {
		if !brief {
			r.noteUnreadable(ctx, err)
		}
	}
	listwatch.Follow(ctx, listwatch.Following{List: r.list, Watch: r.watch, Failed: failed})
}

// collection returns the path at which the API server lists the object.
func (r *reader) collection() string {
	if r.ref.Kind == "gateway" {
		return "/apis/gateway.networking.k8s.io/v1/namespaces/" + r.ref.Namespace + "/gateways"
	}
	return "/api/v1/namespaces/" + r.ref.Namespace + "/services"
}

// query selects the object by name, so that a Role with only this resource name is sufficient.
func (r *reader) query() url.Values {
	return url.Values{"fieldSelector": {"metadata.name=" + r.ref.Name}}
}

// list implements List of listwatch.Following.
func (r *reader) list(ctx context.Context) (string, error) {
	var found *object
	version, err := r.api.List(ctx, r.collection(), r.query(), func(read listwatch.Decode) error {
		found = &object{}
		return read(found)
	})
	if err == nil {
		r.store(ctx, found)
	}
	return version, err
}

// watch implements Watch of listwatch.Following.
func (r *reader) watch(ctx context.Context, version string, opened func()) (string, error) {
	connected := func() {
		opened()
		r.noteReadable(ctx)
	}
	return r.api.Watch(ctx, r.collection(), r.query(), version, connected, func(eventType string, read listwatch.Decode) {
		if eventType == "DELETED" {
			r.store(ctx, nil)
			return
		}
		changed := &object{}
		if err := read(changed); err != nil {
			r.noteUnreadable(ctx, err)
			return
		}
		r.store(ctx, changed)
	})
}

// store stores the addresses of the object, which is nil if it does not exist. If it has no address, the previous addresses are kept.
func (r *reader) store(ctx context.Context, o *object) {
	var values []string
	if o != nil {
		values = o.values()
	}

	r.mu.Lock()
	before, wasMissing := r.values, r.missing != ""
	switch {
	case o == nil:
		r.missing = "does not exist"
	case len(values) == 0:
		r.missing = "has no address"
	default:
		r.missing, r.values = "", values
	}
	r.mu.Unlock()

	r.noteReadable(ctx)
	isNew := len(values) > 0 && !slices.Equal(values, before)
	if isNew {
		r.log.InfoContext(ctx, "the object of a target has new addresses", "object", r.ref.String(), "addresses", values)
	}
	if isNew || wasMissing != (len(values) == 0) {
		r.onChange()
	}
}

func (r *reader) noteReadable(ctx context.Context) { r.updateProblem(ctx, "") }

func (r *reader) noteUnreadable(ctx context.Context, err error) {
	r.updateProblem(ctx, "cannot be read: "+err.Error())
}

// updateProblem stores why the object cannot be read, or otherwise why it has no address. It logs a new problem.
func (r *reader) updateProblem(ctx context.Context, whyUnreadable string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	problem := cmp.Or(whyUnreadable, r.missing)
	if problem != "" {
		problem = r.ref.String() + " " + problem
	}
	if problem != "" && problem != r.problem && ctx.Err() == nil {
		r.log.WarnContext(ctx, "the object of a target has no current address", "reason", problem)
	}
	r.problem = problem
}
