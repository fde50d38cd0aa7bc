package dnsnames

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
)

// Release identifies an installation in its cluster.
type Release struct{ Namespace, Name string }

// label returns the value of v1alpha1.ReleaseLabel.
func (r Release) label() string {
	label := r.Namespace + "." + r.Name
	if validation.IsValidLabelValue(label) != nil {
		return hashed(label, label)
	}
	return label
}

// role returns the name of the ClusterRole that owns the DNSNames. An owner must be in their namespace, or in none.
func (r Release) role() string { return r.Namespace + ":" + r.Name + ":dnsnames" }

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// hashed returns a valid name that begins like a text, and is unique to an identity.
func hashed(text, identity string) string {
	const maxPrefix, hashBytes = 40, 5
	prefix := strings.Trim(notInName.ReplaceAllString(text[:min(len(text), maxPrefix)], "-"), "-")
	hash := sha256.Sum256([]byte(identity))
	return fmt.Sprintf("%s-%x", cmp.Or(prefix, "name"), hash[:hashBytes])
}

// objectOf returns the DNSName for a row. release is the value of its label, and owner is nil if there is none.
func objectOf(row *status.Row, release string, owner []metav1.OwnerReference) *v1alpha1.DNSName {
	kind := row.Object.Kind
	if kind == claim.KindOf("dnsendpoint") {
		kind = "dnsendpoint"
	}
	o := &v1alpha1.DNSName{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.APIVersion, Kind: "DNSName"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: row.Object.Namespace, Name: hashed(row.Object.Name, release+" "+row.Object.String()+" "+row.Host),
			Labels: map[string]string{v1alpha1.ReleaseLabel: release}, OwnerReferences: owner,
		},
		Spec: v1alpha1.Spec{Host: row.Host, Object: kind + "/" + row.Object.Name},
		Status: v1alpha1.Status{
			State: string(row.State), StateText: row.StateText(), Problem: row.IsProblem, Former: row.IsFormer,
			Reason: string(row.Reason), Why: events.ForUsers(row.Why), Since: metav1.NewTime(row.Since),
		},
	}
	if row.IsProblem {
		o.Labels[v1alpha1.ProblemLabel] = "true"
	}
	var answers []string
	for _, in := range row.Views {
		v := v1alpha1.View{View: in.View, Zone: in.Zone, State: string(in.State)}
		if in.State == status.Published { // in other states, the records may be those of another team
			var values []string
			for _, r := range in.Records {
				sorted := slices.Sorted(slices.Values(r.Values)) // some servers rotate them
				v.Records = append(v.Records, v1alpha1.Record{Type: r.Type, SetID: r.SetID, TTL: r.TTL, Values: sorted})
				values = append(values, sorted...)
			}
			const maxAnswer = 60 // bytes, because it is a column
			answers = append(answers, v.View+"="+secret.Clipped(strings.Join(values, ","), maxAnswer))
		}
		o.Status.Views = append(o.Status.Views, v)
	}
	o.Status.Answers = strings.Join(answers, " ")
	return o
}

// RowOf returns the row that a DNSName shows.
func RowOf(o *v1alpha1.DNSName) status.Row {
	kind, name, _ := strings.Cut(o.Spec.Object, "/")
	row := status.Row{
		Host: o.Spec.Host, Object: claim.Ref{Kind: claim.KindOf(kind), Namespace: o.Namespace, Name: name}, IsFormer: o.Status.Former,
		State: status.State(o.Status.State), IsProblem: o.Status.Problem, Reason: report.Reason(o.Status.Reason), Why: o.Status.Why,
		Since: o.Status.Since.UTC(),
	}
	for _, v := range o.Status.Views {
		in := status.RowView{View: v.View, Zone: v.Zone, State: status.State(v.State)}
		in.RecordsUnknown = !slices.Contains([]status.State{status.Published, status.Dropped, status.Refused, status.Unasked}, in.State)
		for _, r := range v.Records {
			in.Records = append(in.Records, status.Record{Type: r.Type, SetID: r.SetID, TTL: r.TTL, Values: r.Values})
		}
		row.Views = append(row.Views, in)
	}
	return row
}

func keyOf(o *v1alpha1.DNSName) key {
	return types.NamespacedName{Namespace: o.Namespace, Name: o.Name}
}
