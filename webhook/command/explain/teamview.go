package explain

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/server/dnsnames"
	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
	"github.com/spokedns/spokedns/webhook/status"
)

// teamView explains names with only the permissions of a namespace, from its DNSNames.
type teamView struct {
	*explanation
	api       *listwatch.Client
	denial    error // of the request to the webhook
	namespace string
	object    claim.Ref // zero for a host
	host      string    // "" for an object
}

// teamViewAfter returns the teamView that takes the place of the webhook after an error, or nil. Besides a missing permission, the cause
// can be that --namespace is that of the user's objects, which its DNSNames show.
func (e *explanation) teamViewAfter(ctx context.Context, failure error, object claim.Ref, namespace string) *teamView {
	isForbidden := listwatch.Refused(failure, http.StatusForbidden)
	if e.URL != "" || !isForbidden && (e.Namespace == "" || !errors.Is(failure, pod.ErrNotInstalled)) {
		return nil
	}
	cluster, ofContext, err := kubectl.ConfigAndNamespace(e.Kubernetes, "spokedns-webhook")
	if err != nil {
		return nil
	}
	t := &teamView{explanation: e, denial: failure, namespace: cmp.Or(namespace, ofContext, "default")}
	if t.api, err = listwatch.New(cluster); err != nil {
		return nil
	}
	if object.Namespace != "" {
		t.object = claim.Ref{Kind: claim.KindOfAlias(object.Kind), Namespace: object.Namespace, Name: object.Name}
	} else {
		t.host, _ = page.HostOf(e.Name) // an invalid one stays as it is, and has no DNSName
	}
	if isForbidden {
		return t
	}
	if stored, _ := dnsnames.Read(ctx, t.api, t.namespace); t.host == "" || e.Wait == 0 || len(stored) == 0 {
		return nil // in the other cases, the webhook was also looked for beyond the namespace
	}
	return t
}

// explain returns what explanation.explain would, as far as the DNSNames have it.
func (t *teamView) explain(ctx context.Context) ([]byte, error) {
	stored, err := dnsnames.Read(ctx, t.api, t.namespace)
	isUnreadable := listwatch.Refused(err, http.StatusForbidden, http.StatusNotFound)
	selected := slices.DeleteFunc(slices.Clone(stored), func(o *v1alpha1.DNSName) bool {
		row := dnsnames.RowOf(o)
		return t.host == "" && (row.Object != t.object || row.IsFormer) || t.host != "" && row.Host != t.host
	})
	switch {
	case err != nil && !isUnreadable:
		return nil, err
	case len(selected) == 0 && t.host == "" && t.Output == "text" && t.Wait == 0:
		var out bytes.Buffer
		err := explainFromEvents(ctx, t.api, t.object, &out)
		return out.Bytes(), err
	case isUnreadable:
		return nil, page.NotFound(fmt.Sprintf("you may not ask the webhook (%v), and cannot %v. Set your own namespace with -n. "+
			"Without DNSNames (docs/kubernetes.md#for-dnsnames), only name your object, such as ingress/NAMESPACE/NAME, without --wait, "+
			"to get its Events", t.denial, err))
	case len(selected) == 0:
		return nil, t.whyNone(ctx)
	}

	outdated, err := t.whyOutdated(ctx, selected, stored)
	if err != nil && t.Wait > 0 {
		return nil, err
	}
	return t.describe(selected, outdated)
}

// whyNone returns the error for a name without a DNSName.
func (t *teamView) whyNone(ctx context.Context) error {
	if t.host == "" {
		if _, err := t.versionOf(ctx, t.object); err != nil {
			return err
		}
	}
	why := "you may not ask the webhook, and namespace " + t.namespace + " has no DNSName for " + t.Name + ". " +
		"Check the namespace (-n), and the spelling in your object. `spokedns list` prints your names"
	if t.Wait > 0 {
		return t.notInTime(why)
	}
	return errors.New(why)
}

func errGone(object claim.Ref) error { return page.NotFound(object.String() + " does not exist") }

func (t *teamView) versionOf(ctx context.Context, object claim.Ref) (watch.Version, error) {
	version, err := watch.ReadVersion(ctx, t.api, object)
	switch {
	case listwatch.Refused(err, http.StatusNotFound):
		return version, errGone(object)
	case listwatch.Refused(err, http.StatusForbidden):
		return version, page.NotFound("it is unknown whether the DNSNames show the present version of " + object.String() + ": " + err.Error())
	}
	return version, err
}

// whyOutdated returns why the selected DNSNames do not show the present versions of their objects, or "".
func (t *teamView) whyOutdated(ctx context.Context, selected, stored []*v1alpha1.DNSName) (string, error) {
	versions := map[claim.Ref]watch.Version{}
	for _, o := range selected {
		row := dnsnames.RowOf(o)
		if row.IsFormer || o.Status.ObjectVersion == "" && !slices.Contains(claim.Kinds(), row.Object.Kind) { // the webhook cannot read it
			continue
		}
		if _, isKnown := versions[row.Object]; !isKnown {
			version, err := t.versionOf(ctx, row.Object)
			if t.host != "" && errors.Is(err, errGone(row.Object)) { // another object may take its place
				return err.Error(), nil
			}
			if err != nil {
				return "", err
			}
			versions[row.Object] = version
		}
		isComplete := t.host != "" || countSiblings(o, stored) >= int(o.Status.ObjectNames)
		if o.Status.ObjectVersion != versions[row.Object].ResourceVersion || !isComplete {
			return "the webhook has not reported on the present version of " + row.Object.String() + " yet", nil
		}
	}
	return "", nil
}

// countSiblings returns the number of DNSNames that a release has written for the same version of an object.
func countSiblings(o *v1alpha1.DNSName, stored []*v1alpha1.DNSName) (n int) {
	for _, other := range stored {
		isSameRelease := other.Labels[v1alpha1.ReleaseLabel] == o.Labels[v1alpha1.ReleaseLabel]
		if isSameRelease && other.Spec.Object == o.Spec.Object && other.Status.ObjectVersion == o.Status.ObjectVersion {
			n++
		}
	}
	return n
}

// describe returns the output for some DNSNames. outdated is the result of whyOutdated.
func (t *teamView) describe(selected []*v1alpha1.DNSName, outdated string) ([]byte, error) {
	var rows []status.Row
	for _, o := range selected {
		rows = append(rows, dnsnames.RowOf(o))
	}
	slices.SortStableFunc(rows, status.Row.Compare)

	requested, all, whyNoView := page.Hosts{Object: t.object}, []explainedHost(nil), ""
	for _, row := range rows {
		// Another installation may have the zone, and of several objects with the host, one suffices.
		isOutdone := slices.ContainsFunc(rows, func(other status.Row) bool { return other.Host == row.Host && outdoes(other, row) })
		switch {
		case isOutdone:
		case len(row.Views) == 0:
			whyNoView = cmp.Or(row.Host, row.Object.String()) + ": " + row.State.Text() + ": " + row.Why
			requested.AddOutside(row)
		default:
			name := explainedHost{Explanation: page.ExplanationOf(row, time.Now(), outdated)}
			name.json, _ = json.MarshalIndent(name.Explanation, "", "  ") // it only has plain values
			name.json = append(name.json, '\n')
			all = append(all, name)
		}
	}
	switch {
	case all != nil:
		return t.combine(requested, all)
	case t.Wait > 0 && (outdated != "" || rows[0].State != status.Outside): // a new route has no host until a Gateway accepts it
		return nil, t.notInTime(cmp.Or(outdated, whyNoView))
	}
	return nil, page.NotFound(whyNoView)
}

// outdoes reports whether a row makes another one of the same host irrelevant.
func outdoes(row, other status.Row) bool {
	if row.Object == other.Object {
		return other.State == status.Outside && row.State != status.Outside
	}
	return row.State == status.Published && other.State != status.Published
}
