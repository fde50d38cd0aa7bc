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

// AtEach implements hosted.RangeReader. It calls found with the records of each name. One page of the zone's listing often covers several
// names, so each page begins at the first name that the earlier ones have not covered.
func (w writer) AtEach(ctx context.Context, names []string, found func(name string, records []record)) error {
	names = slices.SortedFunc(slices.Values(names), func(a, b string) int {
		return strings.Compare(sortKey(wireName(a)), sortKey(wireName(b)))
	})
	for len(names) > 0 {
		page, err := w.pageFrom(ctx, names[0])
		if err != nil {
			return w.Failure(ctx, err)
		}
		byName := w.groupByName(page)
		covered := countCovered(page, names)
		if covered == 0 { // the page is not enough even for the first name, so that name is read on its own
			records, err := w.At(ctx, names[0], nil, nil)
			if err != nil {
				return err
			}
			found(names[0], records)
			names = names[1:]
			continue
		}
		for _, name := range names[:covered] {
			found(name, byName[name])
		}
		names = names[covered:]
	}
	return nil
}

func (w writer) groupByName(page *service.ListResourceRecordSetsOutput) map[string][]record {
	byName := map[string][]record{}
	for _, raw := range page.ResourceRecordSets {
		r := w.account.toRecord(w.ID, &raw) // raw is a copy, so that a cached record does not keep the whole page in memory
		byName[r.Name] = append(byName[r.Name], r)
	}
	return byName
}

// pageFrom reads the page that begins at a name.
func (w writer) pageFrom(ctx context.Context, name string) (*service.ListResourceRecordSetsOutput, error) {
	client, err := w.account.client.Now()
	if err != nil {
		return nil, err
	}
	in := &service.ListResourceRecordSetsInput{HostedZoneId: &w.ID.id, MaxItems: aws.Int32(pageSize), StartRecordName: new(wireName(name))}
	page, err := client.ListResourceRecordSets(ctx, in)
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

// countCovered returns how many of the sorted names have all their records in a page that begins at names[0].
func countCovered(page *service.ListResourceRecordSetsOutput, names []string) int {
	pageKeys := sortKeysOf(page, names[0])
	if !slices.IsSorted(pageKeys) {
		return 0 // with an unexpected order, a name that is missing here could be on another page
	}
	start, end := pageKeys[0], pageKeys[len(pageKeys)-1]

	for i, name := range names {
		key := sortKey(wireName(name))
		if reachesNextPage := page.IsTruncated && key >= end; reachesNextPage {
			return i
		}
		// We do not rely on how Route 53 sorts escape sequences. This does not affect the first name, at which the page was requested.
		isOrderUncertain := hasEscape(start) || hasEscape(key) || hasEscape(end)
		if i > 0 && isOrderUncertain {
			return i
		}
	}
	return len(names)
}

// sortKeysOf returns the sort keys of the name at which a page was requested, of its record sets, and of the next page's first name.
func sortKeysOf(page *service.ListResourceRecordSetsOutput, startName string) []string {
	keys := []string{sortKey(wireName(startName))}
	for _, raw := range page.ResourceRecordSets {
		keys = append(keys, sortKey(aws.ToString(raw.Name)))
	}
	if page.IsTruncated {
		keys = append(keys, sortKey(*page.NextRecordName))
	}
	return keys
}

// hasEscape reports whether a sort key has an escape sequence, such as \052 for *.
func hasEscape(key string) bool { return strings.Contains(key, `\`) }

// sortKey returns the text by which Route 53 sorts a name: its labels in reverse order, each with a dot (API reference,
// ListResourceRecordSets).
func sortKey(wire string) string {
	labels := strings.Split(strings.TrimSuffix(wire, "."), ".")
	slices.Reverse(labels)
	return strings.Join(labels, ".") + "."
}
