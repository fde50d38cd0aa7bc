// Package install installs the webhook's chart with external-dns in a cluster, keeps the release as specified, and removes it
// after external-dns has withdrawn its records.
//
// The specification is rendered and checked with the chart's schema before the cluster is changed. [Decide], a pure function,
// selects the next step. Each call of [Engine.Step] takes one step and returns the time of the next one, so that no caller has to
// wait for the withdrawal of records.
package install

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

// Cluster is a cluster and the access to its API server.
type Cluster struct {
	// Name is used in messages.
	Name string
	// Config must have the permissions of [Rights]. It is copied.
	Config *rest.Config
}

// Wish is the desired release in a cluster.
type Wish struct {
	// Namespace and name of the Helm release.
	Namespace, Release string
	// Values of the chart, as returned by [Values]. Nil: there should be no release, and an existing one is drained and
	// uninstalled.
	Values map[string]any
	// Secrets are copied into the namespace before the installation.
	Secrets []v1alpha1.SecretCopy
	// Subdomain is the cluster's label in the central DNS, for which it gets a credential. Empty: it does not join.
	Subdomain string
	// DrainTimeout limits the time for the withdrawal of records.
	DrainTimeout time.Duration
}

// wantsRelease reports whether the release should exist.
func (w Wish) wantsRelease() bool { return w.Values != nil }

// WishOf returns the desired release for a cluster that the install selects. If its values are invalid, the Wish has none.
func WishOf(install v1alpha1.Install, place Place, drainTimeout time.Duration) (Wish, error) {
	var raw []byte
	if install.Values != nil {
		raw = install.Values.Raw
	}
	values, err := Values(raw, place)
	subdomain := ""
	if install.Join {
		subdomain = place.ClusterName
		if subdomain != "" && len(validation.IsDNS1123Subdomain(subdomain)) > 0 { // the name of an object is always valid
			values, err = nil, &ValuesError{
				"label " + v1alpha1.SubdomainLabel, fmt.Sprintf("%q: must be lower-case letters, digits and hyphens", subdomain),
			}
		}
		isCredential := func(s v1alpha1.SecretCopy) bool { return s.Target == v1alpha1.CredentialSecret }
		if i := slices.IndexFunc(install.Secrets, isCredential); i >= 0 {
			values, err = nil, &ValuesError{
				fmt.Sprintf("secrets[%d].target", i), `"` + v1alpha1.CredentialSecret + `": must be another name, because join creates that Secret`,
			}
		}
	}
	return Wish{
		Namespace: cmp.Or(install.Namespace, v1alpha1.InstallName), Release: cmp.Or(install.ReleaseName, v1alpha1.InstallName),
		Values: values, Secrets: install.Secrets, Subdomain: subdomain, DrainTimeout: drainTimeout,
	}, err
}

// State is the state of the release in a cluster.
type State string

// The states.
const (
	Installed  State = "Installed"  // the release is installed as specified
	Installing State = "Installing" // pods are not available yet
	Draining   State = "Draining"   // records are being withdrawn
	Removing   State = "Removing"   // the namespace is being deleted
	Gone       State = "Gone"       // there is no release
	Failed     State = "Failed"     // see Reason; an existing release is kept
)

// Reason can be used in conditions and Events.
type Reason string

// Why an installation failed.
const (
	BadValues      Reason = "BadValues"      // the chart rejects the values
	ForeignRelease Reason = "ForeignRelease" // another program installed a release with this name
	SecretMissing  Reason = "SecretMissing"  // a Secret to copy does not exist
	SecretTaken    Reason = "SecretTaken"    // another Secret has the name of a copy
	SecretRefused  Reason = "SecretRefused"  // a Secret must not leave the management cluster
	HelmFailed     Reason = "HelmFailed"     // Helm or the API server returned an error
	Unhealthy      Reason = "Unhealthy"      // pods are still not available after some minutes
	Busy           Reason = "Busy"           // another process is changing the release

	SubdomainRefused Reason = "SubdomainRefused" // the cluster's subdomain is invalid or taken
	JoinFailed       Reason = "JoinFailed"       // the central DNS cannot give the cluster a credential at the moment
)

// Report is the result of a step.
type Report struct {
	State  State
	Reason Reason // why State is Failed
	// Message is for users.
	Message string
	// Did is the step, for an Event; empty: nothing was changed.
	Did Step
	// Left reports whether records may remain in DNS.
	Left bool
	// NamespaceReady reports whether the namespace exists.
	NamespaceReady bool
	// Coverage reports whether sources were omitted, because the cluster lacks their API.
	Coverage Coverage
	// Again is the time until the next step. 0: no step is necessary until something changes.
	Again time.Duration
	// Facts show whether an Installed release needs another step soon, with fewer requests than that step.
	Facts *quickcheck.Facts `json:"-"`
}

// Labels on a release's Secrets and on what belongs to it.
const (
	managedBy   = "app.kubernetes.io/managed-by"
	manager     = "spokedns-corednsconfig"
	digestLabel = v1alpha1.Group + "/install"     // digest of the specification of a release
	drainLabel  = v1alpha1.Group + "/drain-since" // Unix time at which the withdrawal of its records began
	copyLabel   = v1alpha1.Group + "/copy-for"    // release that a copied Secret belongs to
)
