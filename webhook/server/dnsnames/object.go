package dnsnames

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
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

// notInBackups keeps a DNSName out of Velero's backups, because the webhook writes it again.
const notInBackups = "velero.io/exclude-from-backup"

// origin is what the DNSNames of one object have in common.
type origin struct {
	release string                  // the value of its label
	owner   []metav1.OwnerReference // nil if there is none
	version watch.Version
	names   int
}

// objectOf returns the DNSName for a row.
func objectOf(row *status.Row, from origin) *v1alpha1.DNSName {
	kind := row.Object.Kind
	if kind == claim.KindOf("dnsendpoint") {
		kind = "dnsendpoint"
	}
	o := &v1alpha1.DNSName{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.APIVersion, Kind: "DNSName"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: row.Object.Namespace, Name: hashed(row.Object.Name, from.release+" "+row.Object.String()+" "+row.Host),
			Labels: map[string]string{v1alpha1.ReleaseLabel: from.release, notInBackups: "true"}, OwnerReferences: from.owner,
		},
		Spec: v1alpha1.Spec{Host: row.Host, Object: kind + "/" + row.Object.Name},
		Status: v1alpha1.Status{
			State: string(row.State), StateText: row.StateText(), Problem: row.IsProblem, Former: row.IsFormer,
			Reason: string(row.Reason), Since: metav1.NewTime(row.Since),
		},
	}
	if !row.IsFormer {
		o.Status.ObjectVersion, o.Status.ObjectGeneration = from.version.ResourceVersion, from.version.Generation
		o.Status.ObjectUID, o.Status.ObjectNames = from.version.UID, int32(from.names)
	}
	if row.IsProblem {
		o.Labels[v1alpha1.ProblemLabel] = "true"
	}
	for i := range row.Views {
		o.Status.Views = append(o.Status.Views, viewOf(&row.Views[i]))
	}
	o.Status.Answers = answersIn(o.Status.Views)
	o.Status.Why = cmp.Or(events.ForUsers(row.Why), reasonsIn(o.Status.Views))

	ready := metav1.Condition{Type: v1alpha1.Ready, Status: metav1.ConditionFalse, Reason: "NotPublished", Message: row.State.Text()}
	if row.State == status.Published {
		ready.Status, ready.Reason = metav1.ConditionTrue, "Published"
	}
	o.Status.Conditions = []metav1.Condition{ready}
	return o
}

func viewOf(in *status.RowView) v1alpha1.View {
	v := v1alpha1.View{View: in.View, Zone: in.Zone, State: string(in.State), Why: events.ForUsers(in.Why)}
	if in.IsOwn || in.State == status.Published { // otherwise, the records may be those of another team
		v.Records = recordsOf(in.Records)
	}
	if w := in.Wildcard; w != nil {
		v.Wildcard = &v1alpha1.Wildcard{Host: w.Host, Records: recordsOf(w.Records)}
	}
	return v
}

func recordsOf(records []status.Record) (all []v1alpha1.Record) {
	for _, r := range records {
		sorted := slices.Sorted(slices.Values(r.Values)) // some servers rotate them
		all = append(all, v1alpha1.Record{Type: r.Type, SetID: r.SetID, TTL: r.TTL, Values: sorted})
	}
	return all
}

// answersIn returns Status.Answers.
func answersIn(views []v1alpha1.View) string {
	var answers []string
	for _, v := range views {
		records, source := v.Records, ""
		if v.Wildcard != nil {
			records, source = v.Wildcard.Records, "(wildcard)"
		}
		var values []string
		for _, r := range records {
			values = append(values, r.Values...)
		}
		const maxAnswer = 60 // bytes, because it is a column
		if values != nil && v.State != string(status.Unresolvable) {
			answers = append(answers, v.View+"="+secret.Clipped(strings.Join(values, ","), maxAnswer)+source)
		}
	}
	return strings.Join(answers, " ")
}

// reasonsIn returns why some views lack a name. The row of a published name omits that, but it is what teams ask most often.
func reasonsIn(views []v1alpha1.View) string {
	var reasons []string
	for _, v := range views {
		if v.Why != "" {
			reasons = append(reasons, "view "+v.View+": "+v.Why)
		}
	}
	return events.ForUsers(strings.Join(reasons, "; "))
}

// RowOf returns the row that a DNSName shows.
func RowOf(o *v1alpha1.DNSName) status.Row {
	kind, name, _ := strings.Cut(o.Spec.Object, "/")
	row := status.Row{
		Host: o.Spec.Host, Object: claim.Ref{Kind: claim.KindOf(kind), Namespace: o.Namespace, Name: name}, IsFormer: o.Status.Former,
		State: status.State(o.Status.State), IsProblem: o.Status.Problem, Reason: report.Reason(o.Status.Reason), Why: o.Status.Why,
		Since: o.Status.Since.UTC(),
	}
	if row.Why == reasonsIn(o.Status.Views) && row.State == status.Published {
		row.Why = ""
	}
	for _, v := range o.Status.Views {
		in := status.RowView{View: v.View, Zone: v.Zone, State: status.State(v.State), Why: v.Why, Records: recordsIn(v.Records)}
		lacksRecords := slices.Contains([]status.State{status.Published, status.Dropped, status.Refused, status.Unasked}, in.State)
		in.RecordsUnknown = in.Records == nil && v.Wildcard == nil && !lacksRecords
		if v.Wildcard != nil {
			in.Wildcard = &status.Wildcard{Host: v.Wildcard.Host, Records: recordsIn(v.Wildcard.Records)}
		}
		row.Views = append(row.Views, in)
	}
	return row
}

func recordsIn(stored []v1alpha1.Record) (all []status.Record) {
	for _, r := range stored {
		all = append(all, status.Record{Type: r.Type, SetID: r.SetID, TTL: r.TTL, Values: r.Values})
	}
	return all
}

// Read returns the DNSNames in a namespace, or in all if that is "". It omits those without a status, which a restore may have created.
func Read(ctx context.Context, api API, namespace string) (all []*v1alpha1.DNSName, _ error) {
	_, err := api.List(ctx, v1alpha1.Path(namespace), nil, func(decode listwatch.Decode) error {
		o := new(v1alpha1.DNSName)
		err := decode(o)
		if o.Status.State != "" {
			all = append(all, o)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read DNSNames: %w", err)
	}
	return all, nil
}

func keyOf(o *v1alpha1.DNSName) key {
	return types.NamespacedName{Namespace: o.Namespace, Name: o.Name}
}
