package convert

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/release"
)

// origin is a workload that runs external-dns, in a cluster or in a file, with the other objects of its namespace.
type origin struct {
	*externaldns.Running
	namespace, object string
	get               getter
	list              lister
}

// getter reads a Secret, ConfigMap or ServiceAccount. It returns false if the object cannot be read.
type getter func(kind, name string, into any) bool

// lister returns the objects of a kind in all namespaces as JSON, as far as they can be read.
type lister func(groupPath, kind string) []json.RawMessage

// listed returns the objects of a kind. It skips invalid ones.
func listed[T any](list lister, groupPath, kind string) (all []T) {
	for _, text := range list(groupPath, kind) {
		var object T
		if json.Unmarshal(text, &object) == nil {
			all = append(all, object)
		}
	}
	return all
}

// read returns the workloads of all --like, beginning with the one whose owner ID and prefix the new release gets.
func (opts *flags) read(ctx context.Context, version string) (all []origin, err error) {
	for _, like := range opts.Like {
		var found []origin
		if externaldns.IsObject(like) {
			found, err = opts.readCluster(ctx, like, version)
		} else {
			found, err = opts.readFile(like)
		}
		if err == nil && slices.ContainsFunc(found, origin.runsSpokedns) {
			err = errors.New("it already runs spokedns")
		}
		if err != nil {
			return nil, fmt.Errorf("--like=%s: %w", like, err)
		}
		all = append(all, found...)
	}
	if i := indexOfOwner(all); i > 0 {
		all = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return all, nil
}

// indexOfOwner returns the workload that most needs to keep the names of its ownership records, or -1.
func indexOfOwner(all []origin) int {
	if i := slices.IndexFunc(all, origin.canOwnApex); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(all, origin.mayBeLimitedToNames); i >= 0 && all[i].format() != all[0].format() {
		return i
	}
	return -1
}

// mayBeLimitedToNames reports whether the server may allow only certain names for the workload's key, as with BIND's update-policy.
func (o origin) mayBeLimitedToNames() bool { return o.flag("provider") == "rfc2136" }

func (o origin) format() ownername.Format {
	affix := ownername.Affix{Prefix: o.flag("txt-prefix"), Suffix: o.flag("txt-suffix"), Wildcard: o.flag("txt-wildcard-replacement")}
	return ownername.NewFormat(affix)
}

func (o origin) flag(name string) string {
	value, _ := externaldns.FlagValue(o.Flags, name)
	return value
}

func (o origin) runsSpokedns() bool {
	return o.Running == nil || o.Sidecar() != nil && !o.HasOtherProvider()
}

// With a prefix such as _owner-%{record_type}., even the ownership record of a zone's own name is inside the zone.
var prefixForApex = regexp.MustCompile(`%\{record_type}.*\.$`)

func (o origin) canOwnApex() bool { return prefixForApex.MatchString(o.flag("txt-prefix")) }

func (opts *flags) readCluster(ctx context.Context, object, version string) ([]origin, error) {
	cluster, err := kubectl.Config(opts.Kubernetes, "spokedns-webhook/"+version)
	if err != nil {
		return nil, err
	}
	running, err := externaldns.FindRunning(ctx, cluster, opts.Namespace, object)
	if err != nil {
		return nil, fmt.Errorf("in namespace %s (--namespace): %w", opts.Namespace, err)
	}
	api, err := listwatch.New(cluster)
	if err != nil {
		return nil, err
	}

	inNamespace := "/namespaces/" + opts.Namespace
	resourceOf := func(kind string) string { return "/" + strings.ToLower(kind) + "s" }
	get := func(kind, name string, into any) bool {
		return api.Get(ctx, "/api/v1"+inNamespace+resourceOf(kind)+"/"+name, into) == nil
	}
	list := func(group, kind string) []json.RawMessage {
		var found struct{ Items []json.RawMessage }
		if api.Get(ctx, group+resourceOf(kind), &found) != nil {
			_ = api.Get(ctx, group+inNamespace+resourceOf(kind), &found) // the cluster may also lack the CRD
		}
		return found.Items
	}
	return []origin{{running, opts.Namespace, object, get, list}}, nil
}

func (opts *flags) readFile(file string) (all []origin, _ error) {
	content, err := manifest.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("must be deployment/NAME, or a file with the output of helm template: %w", err)
	}
	if err := release.CheckWorkloads(file, content); err != nil {
		return nil, err
	}
	releases, err := release.ParseAll(file, content, opts.Namespace)
	for _, r := range releases {
		get := func(kind, name string, into any) bool {
			u := r.Objects.Find(manifest.Ref{Kind: kind, Namespace: r.Namespace, Name: name})
			return u != nil && runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, into) == nil
		}
		list := func(_, kind string) (found []json.RawMessage) {
			for _, u := range r.Objects.OfKind(kind) {
				if text, err := u.MarshalJSON(); err == nil {
					found = append(found, text)
				}
			}
			return found
		}
		all = append(all, origin{r.ExternalDNS, r.Namespace, strings.ToLower(r.Kind) + "/" + r.Name, get, list})
	}
	return all, err
}
