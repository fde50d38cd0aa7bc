package route53

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	service "github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

var _ hosted.RangeReader[*types.ResourceRecordSet] = writer{}

// AtEach implements hosted.RangeReader. Each page begins at the first name that the earlier ones have not covered.
func (w writer) AtEach(ctx context.Context, names []string, found func(name string, records []record)) error {
	names = slices.SortedFunc(slices.Values(names), func(a, b string) int {
		return strings.Compare(sortKey(wireName(a)), sortKey(wireName(b)))
	})
	for len(names) > 0 {
		page, err := w.pageFrom(ctx, names[0])
		if err != nil {
			return w.Failure(ctx, err)
		}
		byName := map[string][]record{}
		for _, raw := range page.ResourceRecordSets { // a copy, so that a cached record does not keep the whole page in memory
			r := w.account.toRecord(w.ID, &raw)
			byName[r.Name] = append(byName[r.Name], r)
		}

		n := countCovered(page, names)
		if n == 0 { // the page is not enough even for the first name, so that name is read on its own
			n = 1
			if byName[names[0]], err = w.At(ctx, names[0], nil, nil); err != nil {
				return err
			}
		}
		for _, name := range names[:n] {
			found(name, byName[name])
		}
		names = names[n:]
	}
	return nil
}

// pageFrom reads the page that begins at a name.
func (w writer) pageFrom(ctx context.Context, name string) (*service.ListResourceRecordSetsOutput, error) {
	client, err := w.account.client.Now()
	if err != nil {
		return nil, err
	}
	in := &service.ListResourceRecordSetsInput{HostedZoneId: &w.ID.id, MaxItems: aws.Int32(pageSize), StartRecordName: new(wireName(name))}
	page, err := client.ListResourceRecordSets(ctx, in, retryUntilDeadline(ctx))
	if err == nil && !isComplete(page) {
		return nil, errIncompletePage
	}
	return page, err
}

var errIncompletePage = errors.New("the response is not a complete page of record sets")

// isComplete reports whether a page has the fields that the API requires.
func isComplete(page *service.ListResourceRecordSetsOutput) bool {
	lacksNextName := page.IsTruncated && page.NextRecordName == nil
	return page.MaxItems != nil && !lacksNextName
}

// countCovered returns how many of the sorted names have all their records in a page that begins at the first one. It is 0 if the page does
// not have the expected order, because a missing name could then be on another page.
func countCovered(page *service.ListResourceRecordSetsOutput, names []string) int {
	sortKeys := []string{sortKey(wireName(names[0]))}
	for _, raw := range page.ResourceRecordSets {
		sortKeys = append(sortKeys, sortKey(aws.ToString(raw.Name)))
	}
	if page.IsTruncated {
		sortKeys = append(sortKeys, sortKey(*page.NextRecordName))
	}
	if !slices.IsSorted(sortKeys) {
		return 0
	}

	end := sortKeys[len(sortKeys)-1]
	for i, name := range names {
		at := sortKey(wireName(name))
		hasEscapes := strings.Contains(at+sortKeys[0]+end, `\`) // in any of the three; the order of escape sequences is not relied on
		reachesNextPage := page.IsTruncated && at >= end
		isOrderUncertain := i > 0 && hasEscapes
		if reachesNextPage || isOrderUncertain {
			return i
		}
	}
	return len(names)
}

// sortKey returns the text by which Route 53 sorts a name: its labels in reverse order, each with a dot (API reference,
// ListResourceRecordSets).
func sortKey(wire string) string {
	labels := strings.Split(strings.TrimSuffix(wire, "."), ".")
	slices.Reverse(labels)
	return strings.Join(labels, ".") + "."
}
