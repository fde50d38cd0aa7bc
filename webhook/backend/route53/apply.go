package route53

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/aws"
	service "github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"
	"github.com/aws/smithy-go"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// Batches implements hosted.Service. Route 53 accepts one request for a zone at a time (API reference, PriorRequestNotComplete).
func (a *account) Batches(
	_ context.Context, zone *hosted.Zone[hostedZone, *types.ResourceRecordSet], _ []backend.Change,
) batchwrite.Batches[*types.ResourceRecordSet] {
	return batchwrite.Batches[*types.ResourceRecordSet]{Service: writer{zone, a}, Room: room(), Parallel: 1, Page: pageSize}
}

// writer writes to a hosted zone during one Apply.
type writer struct {
	*hosted.Zone[hostedZone, *types.ResourceRecordSet]
	account *account
}

// Form implements batchwrite.Service. It returns the change as Route 53 will store it.
func (w writer) Form(c backend.Change) (backend.Change, error) {
	if c.Old != nil {
		// Invalid attributes are left as they are: List returns such record sets, too, so that they can be deleted.
		if old, err := w.account.forms.withCanonicalAttrs(w.Name, *c.Old); err == nil {
			c.Old = &old
		}
	}
	// First the limits that all services have, then the forms that are specific to Route 53.
	c, err := w.Zone.Form(c)
	if err != nil || c.New == nil {
		return c, err
	}
	wanted, err := w.account.forms.form(w.Name, *c.New)
	c.New = &wanted
	return c, err
}

// Encode implements batchwrite.Service.
func (w writer) Encode(r *backend.RRset) *types.ResourceRecordSet { return toService(w.ID, r) }

// At implements batchwrite.Service. It lists the zone from a name on, and stops at the first record set of another name.
func (w writer) At(ctx context.Context, name string, _ []string, _ []record) (all []record, err error) {
	err = w.account.eachRecordSet(ctx, w.ID, wireName(name), func(raw *types.ResourceRecordSet) bool {
		r := w.account.toRecord(w.ID, raw)
		if r.Name != name {
			return false
		}
		all = append(all, r)
		return true
	})
	return all, w.Failure(ctx, err)
}

// The indexes of the quantities in a batchwrite.Cost.
const (
	costValues = iota
	costCharacters
)

// room returns the largest size of a request: the number of values, and of characters in them.
func room() batchwrite.Cost {
	return batchwrite.Cost{costValues: batchRecords, costCharacters: batchCharacters}
}

// Cost implements batchwrite.Service (Developer Guide, Quotas, Maximums on ChangeResourceRecordSets requests). An alias has no values, but
// is counted as one, because the limit for aliases is not documented.
func (w writer) Cost(e edit) (c batchwrite.Cost) {
	for _, r := range []*record{e.Before, e.After} {
		switch {
		case r == nil:
			continue
		case r.Raw.AliasTarget != nil:
			c[costValues]++
			c[costCharacters] += len(aws.ToString(r.Raw.AliasTarget.DNSName))
		default:
			c[costValues] += len(r.Raw.ResourceRecords)
			for _, v := range r.Raw.ResourceRecords {
				c[costCharacters] += utf8.RuneCountInString(aws.ToString(v.Value))
			}
		}
	}
	return c
}

// Send implements batchwrite.Service.
func (w writer) Send(ctx context.Context, edits []edit) error {
	first := edits[0]
	replacesOneRRset := len(edits) == 1 && first.Before != nil && first.After != nil
	if replacesOneRRset && !w.Cost(first).Fits(room()) {
		return w.replaceInTwoRequests(ctx, first.Before, first.After)
	}
	return w.sendBatch(ctx, edits)
}

// replaceInTwoRequests deletes an RRset and then creates the new one. If that fails, it restores the deleted RRset.
func (w writer) replaceInTwoRequests(ctx context.Context, before, after *record) error {
	if err := w.sendBatch(ctx, []edit{{Before: before}}); err != nil {
		return err
	}
	err := w.sendBatch(ctx, []edit{{After: after}})
	if err != nil {
		if undoErr := w.sendBatch(context.WithoutCancel(ctx), []edit{{After: before}}); undoErr != nil {
			return fmt.Errorf("%w; and the earlier records could not be restored: %w", err, undoErr)
		}
	}
	return err
}

// sendBatch sends one change batch that deletes the old record sets of all edits, and then creates the new ones.
func (w writer) sendBatch(ctx context.Context, edits []edit) error {
	batch := &types.ChangeBatch{}
	add := func(action types.ChangeAction, r *record) {
		if r != nil {
			batch.Changes = append(batch.Changes, types.Change{Action: action, ResourceRecordSet: r.Raw})
		}
	}
	for _, e := range edits {
		add(types.ChangeActionDelete, e.Before)
	}
	for _, e := range edits {
		add(types.ChangeActionCreate, e.After)
	}

	client, err := w.account.client.Now()
	if err != nil {
		return err
	}
	input := &service.ChangeResourceRecordSetsInput{HostedZoneId: &w.ID.id, ChangeBatch: batch}
	_, err = client.ChangeResourceRecordSets(context.WithValue(ctx, changesKey{}, len(batch.Changes)), input)
	if err != nil {
		w.account.log.Debug("a change batch is not made", "zone", w.Name, "changes", len(batch.Changes), "reason", readable(err))
	}
	return err
}

// Refusal implements batchwrite.Service. It explains why a batch failed.
func (w writer) Refusal(err error, edits []edit) batchwrite.Refusal {
	r := batchwrite.Refusal{Reason: reasonOf(err), Kind: kindOf(err), Err: readable(err)}
	if isZoneGone := r.Reason == batchwrite.Closed; isZoneGone {
		w.account.Forget() // the next search for a zone lists the zones again
	}
	if isInvalidBatch := r.Reason == batchwrite.Stale; isInvalidBatch {
		r.Named = mentionedKeys(refusalText(err), edits)
	}
	return r.OrFull()
}

// mentionedKeys returns the keys of the edits that a message of Route 53 is about.
func mentionedKeys(text string, edits []edit) (keys []backend.Key) {
	for _, e := range edits {
		if mentionsEdit(text, e) {
			keys = append(keys, e.Key())
		}
	}
	return keys
}

// reasonOf returns why a batch was not made.
func reasonOf(err error) batchwrite.Reason {
	var api smithy.APIError
	switch kind := kindOf(err); {
	case isGone(err):
		return batchwrite.Closed
	case !errors.As(err, &api):
		return batchwrite.Failed
	case isFromSTS(err):
		return batchwrite.Failed
	case api.ErrorCode() == "InvalidChangeBatch":
		// Route 53 has this one code for outdated and for invalid records. Only its messages, if there are any, tell them apart.
		return batchwrite.Stale
	case kind == backend.Rejected:
		return batchwrite.Unfit
	case kind == backend.Denied && strings.HasPrefix(api.ErrorCode(), "AccessDenied"): // permissions can depend on the record's name and type
		return batchwrite.Forbidden
	}
	return batchwrite.Failed
}

// isFromSTS reports whether the request for credentials failed. The SDK wraps the error of that operation in the error of ours.
func isFromSTS(err error) bool {
	var outer, inner *smithy.OperationError
	return errors.As(err, &outer) && errors.As(outer.Err, &inner)
}

// mentionsEdit reports whether a message contains the name of an edit, the target of its new alias, or one of its new values.
func mentionsEdit(text string, e edit) bool {
	if mentions(text, wireName(e.Key().Name)) {
		return true
	}
	if e.After == nil {
		return false
	}
	if e.After.Set.Alias() && mentions(text, wireName(e.After.Set.Values[0])) {
		return true
	}
	isQuotedInText := func(v types.ResourceRecord) bool { return strings.Contains(text, " '"+aws.ToString(v.Value)+"'") }
	return slices.ContainsFunc(e.After.Raw.ResourceRecords, isQuotedInText)
}

// mentions reports whether a message contains a name: name='www.example.org.', or DNS name www.example.org.
func mentions(text, name string) bool {
	for rest := text; ; {
		at := strings.Index(rest, name)
		if at < 0 {
			return false
		}
		const delimiters = "' (" // after any other character, the match is only the end of a longer name
		if at == 0 || slices.Contains([]byte(delimiters), rest[at-1]) {
			return true
		}
		rest = rest[at+len(name):]
	}
}
