package dialect

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// Change contains all edits that a cluster needs to forward the specified zones, and no others.
type Change struct {
	// Edits in the order in which they must be written. If there are none, the cluster is already configured as specified.
	Edits []Edit
	// Cluster is the future configuration of the cluster DNS, or nil for kube-dns, which has no Corefile. NodeLocal is
	// that of the cache on the nodes, or nil if the cache needs no edit.
	Cluster, NodeLocal *Candidate
	// Foreign are other writers of the same objects, which may revert the edits.
	Foreign []Owner
	// Warnings are for users who read the plan or the status.
	Warnings []string
	// Doubts are errors in the existing text for which the DNS server would reject its configuration. It may work
	// nevertheless: with an unknown plugin, or because the server has not been restarted since.
	Doubts []string
}

// Writable reports whether this program can write every edit. If it returns false, write the others, and report those of
// How Report.
func (c Change) Writable() bool {
	return !slices.ContainsFunc(c.Edits, func(e Edit) bool { return e.How == Report })
}

// Candidate is a future configuration, for the load gate and for the hash that the pods will report:
//
//	file, err := corefile.Parse(c.Corefile, c.Process)
//	algorithm, sum, err := file.Hash(c.Site.Version)
type Candidate struct {
	Corefile []byte
	// Process has the future imports.
	Process corefile.Process
	Site    corefile.Site
	// Derived: another program generates the text that the pods read, such as the operator of OpenShift, the chart, or the
	// node-local cache. So its hash is unknown.
	Derived bool
}

// Edit is the change to one object.
type Edit struct {
	Ref Ref
	// Key is the changed part of the object: a key of a ConfigMap's data, or a path such as "spec.servers".
	Key string
	// Before and After are the texts for a diff; nil if the key does not exist. Fields of custom resources are shown as
	// YAML.
	Before, After []byte
	// Values of a Report are in the format of the owner's API, such as JSON for the configurationValues of an EKS add-on.
	Values []byte
	// ResourceVersion of the object in the plan. Empty: it does not exist.
	ResourceVersion string
	How             How
	// Object is sent to the API server: the whole object for Update, and only our own fields for Apply.
	Object *unstructured.Unstructured
}

// Write sends the edit to the cluster. If the object has changed since the plan, apierrors.IsConflict is true for the
// error, or apierrors.IsNotFound if it was deleted: repeat Read, Detect and Plan. An edit of How Report is an error.
func (e Edit) Write(ctx context.Context, w client.Writer) error {
	switch e.How {
	case Update:
		return e.wrap(w.Update(ctx, e.Object.DeepCopy(), client.FieldOwner(FieldOwner)))
	case Apply:
		ownFields := client.ApplyConfigurationFromUnstructured(e.Object.DeepCopy())
		return e.wrap(w.Apply(ctx, ownFields, client.FieldOwner(FieldOwner)))
	case Delete:
		return e.wrap(w.Delete(ctx, e.Ref.emptyObject(), client.Preconditions{ResourceVersion: &e.ResourceVersion}))
	case Report: // is never written
	}
	return fmt.Errorf("%s %s: only its owner can change it, so it is not written (%q)", e.Ref, e.Key, e.How)
}

func (e Edit) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("write %s %s: %w", e.Ref, e.Key, err)
}

// How specifies the way in which an edit is written.
type How string

const (
	// Update replaces the object if it still has ResourceVersion. It is for keys with text of other writers.
	Update How = "Update"
	// Apply is a server-side apply of our own keys, as FieldOwner, without force.
	Apply How = "Apply"
	// Delete removes an object that we created and that has no other writers, if it still has ResourceVersion.
	Delete How = "Delete"
	// Report: only the owner of the object can make the change. The edit is shown and never written.
	Report How = "Report"
)

// Ref identifies an object.
type Ref struct {
	schema.GroupVersionKind
	Namespace, Name string
}

// String returns, for example, "ConfigMap kube-system/coredns".
func (r Ref) String() string {
	name := r.Name
	if r.Namespace != "" {
		name = r.Namespace + "/" + name
	}
	return r.Kind + " " + name
}

// Owner is another writer of an object that we change.
type Owner struct {
	Ref Ref
	// Name of the field manager, or of the program in a label or annotation: "eks", "addon-manager", "helm-controller".
	Name string
	// Reverts: the program is known to restore its own text. If false, it is only known to have written the object.
	Reverts bool
	// Evidence is where the owner was found, for example "label addonmanager.kubernetes.io/mode=Reconcile".
	Evidence string
}
