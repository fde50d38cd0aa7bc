// Package fleet lists the clusters of a landscape, and the client configuration for each.
//
// A cluster that cannot be reached is listed with the reason. A source whose clusters cannot be listed is reported as
// failed, so that callers do not mistake its clusters for deleted ones.
package fleet

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/internal/rotation"
)

// Cluster is a Kubernetes cluster of the landscape.
type Cluster struct {
	// ID is unique: "local", or the source in lower case, the namespace and the name, for example
	// "openmcp/landscape/platform".
	ID     string
	Source v1alpha1.Source
	// Namespace and Name are those of the object that represents the cluster. The local cluster has only a name.
	Namespace, Name string
	// Labels are those of the object, and the labels that every cluster has.
	Labels map[string]string
	// Created is when that object was created.
	Created time.Time
	// Config is for clients of the cluster's API server. If it is nil, Err has the reason.
	Config *rest.Config
	Err    *Unusable
	// BaseDomain is the value of the annotation. HasObject reports whether the cluster has an object to annotate.
	BaseDomain string
	HasObject  bool

	object objectRef
}

type objectRef struct {
	gvk schema.GroupVersionKind
	uid types.UID
}

// Unusable is the reason why a cluster cannot be configured.
type Unusable struct {
	Reason Reason
	// Text has the current value, and what would be valid.
	Text string
}

func (u *Unusable) Error() string { return string(u.Reason) + ": " + u.Text }

// Reason can be the reason of a condition Reachable=False.
type Reason string

// The reasons why a cluster cannot be configured.
const (
	NoKubeconfig  Reason = "NoKubeconfig"  // the Secret does not exist, or lacks the key
	BadKubeconfig Reason = "BadKubeconfig" // the kubeconfig is invalid or incomplete
	Unsafe        Reason = "Unsafe"        // it runs a program, refers to a local file, or skips TLS verification
	Expired       Reason = "Expired"       // its certificate or token has expired
	AccessPending Reason = "AccessPending" // the AccessRequest has not been granted yet
	AccessDenied  Reason = "AccessDenied"  // the AccessRequest has been denied
	NotRequested  Reason = "NotRequested"  // no DNSForwarding selects the cluster, so access was not requested
	Ignored       Reason = "Ignored"       // an annotation excludes the cluster
	SameCluster   Reason = "SameCluster"   // another cluster in the list has the same API server
)

// Right is a set of rules for one namespace. If Namespace is empty, they apply to the whole cluster.
type Right struct {
	Namespace string
	Rules     []rbacv1.PolicyRule
}

// Options are the settings of a Fleet.
type Options struct {
	// Local is the client configuration of the management cluster, which has the objects of all other clusters.
	Local *rest.Config
	// Client is for the management cluster, and has no cache.
	Client client.Client
	// Sources to list. Empty: all.
	Sources []v1alpha1.Source
	// Namespace of the labeled kubeconfig Secrets.
	Namespace string
	// Rights returns the permissions that the AccessRequest of a cluster requests. If they are not all known, an existing
	// AccessRequest is not changed.
	Rights func(Cluster) (rights []Right, known bool)
	// Annotation is the key of the base domain on Cluster objects. Empty: "dns.openmcp.cloud/base-domain".
	Annotation string
	// UserAgent of requests to the clusters.
	UserAgent string
	// Now returns the time for expiry checks. Nil: time.Now.
	Now func() time.Time
}

// Fleet lists clusters. It is safe for concurrent use.
type Fleet struct {
	opts     Options
	accesses rotation.Cache[access] // by ID
}

// DefaultAnnotation is the key of the annotation with the base domain.
const DefaultAnnotation = "dns.openmcp.cloud/base-domain"

// New returns a Fleet.
func New(opts Options) *Fleet {
	opts.Annotation = cmp.Or(opts.Annotation, DefaultAnnotation)
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if len(opts.Sources) == 0 {
		opts.Sources = AllSources()
	}
	return &Fleet{opts: opts}
}

// AllSources returns all sources. If two of them have the same cluster, the first one is used.
func AllSources() []v1alpha1.Source {
	return []v1alpha1.Source{v1alpha1.Local, v1alpha1.Kubeconfig, v1alpha1.ClusterAPI, v1alpha1.OpenMCP}
}

// Listing is the result of List.
type Listing struct {
	// Clusters by ID.
	Clusters map[string]Cluster
	// Failed are the sources that could not be listed. Their clusters are unknown.
	Failed map[v1alpha1.Source]error
}

// List lists the clusters of all sources. It requests access to the clusters for which wanted returns true, and
// withdraws the requests for others. Config and Err are not set yet when wanted is called.
func (f *Fleet) List(ctx context.Context, wanted func(Cluster) bool) Listing {
	out := Listing{Clusters: map[string]Cluster{}, Failed: map[v1alpha1.Source]error{}}
	idByHost := map[string]string{}
	f.accesses.DropOldest(rereadsPerListing)
	for _, source := range AllSources() {
		if !slices.Contains(f.opts.Sources, source) {
			continue
		}
		found, err := f.list(ctx, source, wanted)
		if err != nil {
			out.Failed[source] = fmt.Errorf("list clusters of source %s: %w", source, err)
			continue
		}
		slices.SortFunc(found, func(a, b Cluster) int { return strings.Compare(a.ID, b.ID) })
		for _, c := range found {
			if c.Config != nil {
				c = f.prepare(c, idByHost)
			}
			out.Clusters[c.ID] = c
		}
	}
	return out
}

func (f *Fleet) list(ctx context.Context, source v1alpha1.Source, wanted func(Cluster) bool) ([]Cluster, error) {
	switch source {
	case v1alpha1.Local:
		local := f.cluster(source, "", "local", nil)
		return []Cluster{local.withConfig(f.opts.Local, nil)}, nil
	case v1alpha1.Kubeconfig:
		return f.clustersOfSecrets(ctx)
	case v1alpha1.ClusterAPI:
		return f.clusterAPI(ctx)
	default:
		return f.openMCP(ctx, wanted)
	}
}

// cluster returns a Cluster without Config.
func (f *Fleet) cluster(source v1alpha1.Source, namespace, name string, labels map[string]string) Cluster {
	c := Cluster{ID: id(source, namespace, name), Source: source, Namespace: namespace, Name: name, Labels: map[string]string{}}
	maps.Copy(c.Labels, labels)
	c.Labels[v1alpha1.SourceLabel] = strings.ToLower(string(source))
	c.Labels[v1alpha1.ClusterLabel] = name
	return c
}

func id(source v1alpha1.Source, namespace, name string) string {
	if source == v1alpha1.Local {
		return "local"
	}
	return strings.ToLower(string(source)) + "/" + namespace + "/" + name
}

// SourceOf returns the source in a cluster's ID.
func SourceOf(id string) v1alpha1.Source {
	first, _, _ := strings.Cut(id, "/")
	for _, source := range AllSources() {
		if strings.EqualFold(string(source), first) {
			return source
		}
	}
	return ""
}

func (c Cluster) withConfig(cfg *rest.Config, err *Unusable) Cluster {
	c.Config, c.Err = cfg, err
	return c
}

// prepare sets the client options. If an earlier cluster has the same API server, it returns the cluster with an error,
// because two configurations of one cluster would overwrite each other.
func (f *Fleet) prepare(c Cluster, idByHost map[string]string) Cluster {
	if first, known := idByHost[c.Config.Host]; known {
		text := fmt.Sprintf("its API server %s is that of cluster %s; each cluster must come from one source only", c.Config.Host, first)
		return c.withConfig(nil, &Unusable{SameCluster, text})
	}
	idByHost[c.Config.Host] = c.ID
	c.Config = rest.CopyConfig(c.Config)
	c.Config.UserAgent = f.opts.UserAgent
	// Each cluster gets few requests, and a slow one does not delay the others.
	c.Config.QPS, c.Config.Burst = 50, 100
	return c
}
