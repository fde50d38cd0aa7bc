package fleet

import (
	"k8s.io/client-go/rest"
)

// rereadsPerListing is how many working kubeconfigs a listing reads again. Those of a larger fleet are read in turn, because each needs
// requests of its own.
const rereadsPerListing = 50

// access is the result of reading the kubeconfig of a cluster.
type access struct {
	version string // of everything that a listing shows without further requests
	config  *rest.Config
	err     *Unusable
}

// withCachedAccess returns the cluster with its known access if that is for the same version and has not failed. Otherwise it calls read.
func (f *Fleet) withCachedAccess(c Cluster, version string, read func() Cluster) Cluster {
	known, isKnown := f.accesses.Get(c.ID)
	if hasFailed := known.err != nil && known.err.Reason != NotRequested; !isKnown || known.version != version || hasFailed {
		c = read()
		known = access{version, c.Config, c.Err}
		f.accesses.Put(c.ID, known)
	}
	return c.withConfig(known.config, known.err)
}
