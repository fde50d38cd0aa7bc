package azuredns

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// pageSize is the largest number of elements in a page: "Invalid $top value: '1001'. It must be a number between '1' and '1000'."
const pageSize = 1000

// pages reads all pages of a list of zones or record sets. If the service rejects the page size, its default size is used. operation is the
// name of the request in the REST reference.
//
// The lists of armdns and armprivatedns are not used, because decoding 10,000 record sets into their types takes seven times as long, and
// allocates six times the memory. Lists of zones share this code: the SDK has a different type for each of them.
func pages[T any](ctx context.Context, c *client, k kind, operation, path string) ([]*T, error) {
	first := runtime.JoinPaths(c.Endpoint(), path) + "?api-version=" + k.version()
	all, err := pagesFrom[T](ctx, c, operation, first+"&$top="+strconv.Itoa(pageSize))
	if rejectsPageSize(err) {
		return pagesFrom[T](ctx, c, operation, first)
	}
	return all, err
}

// pagesFrom reads a page and all pages after it.
func pagesFrom[T any](ctx context.Context, c *client, operation, next string) (all []*T, err error) {
	ctx = context.WithValue(ctx, runtime.CtxAPINameKey{}, operation)
	for next != "" {
		// hosted.Page may repeat a throttled request, so that the listing need not begin again.
		request := func() (*http.Response, error) { return runtime.FetcherForNextLink(ctx, c.Pipeline(), next, nil, nil) }
		resp, err := hosted.Page(ctx, isThrottled, request) //nolint:bodyclose // the pipeline has read and closed it
		if err != nil {
			return nil, err
		}
		var page struct {
			Value    []*T
			NextLink string
		}
		if err := runtime.UnmarshalAsJSON(resp, &page); err != nil {
			return nil, err
		}
		if page.Value == nil || slices.Contains(page.Value, nil) {
			return nil, errors.New("the response contains no list, or a null in it, so it is incomplete")
		}
		all = append(all, page.Value...)
		next = page.NextLink
	}
	return all, nil
}

func isThrottled(err error) bool { return hasStatus(err, http.StatusTooManyRequests) }

// zonesIn returns the zones of a kind in a resource group, or in the subscription if group is "".
func (c *client) zonesIn(ctx context.Context, k kind, subscription, group string) (zones []zoneID, err error) {
	operation := "Zones_List"
	if k == private {
		operation = "PrivateZones_List"
	}
	if group != "" {
		operation += "ByResourceGroup"
	}
	type resource struct {
		ID         string
		Properties struct{ ZoneType string }
	}
	found, err := pages[resource](ctx, c, k, operation, k.path(subscription, group))
	if err != nil {
		return nil, err
	}
	for _, r := range found {
		isLegacyPrivate := r.Properties.ZoneType == "Private" // from the time before Azure Private DNS existed
		if z, err := parseZoneID(r.ID); err == nil && !isLegacyPrivate {
			z.subscription = subscription // c.recordSets is keyed by the spelling in the settings
			zones = append(zones, z)
		}
	}
	return zones, nil
}

// list returns every record set of a zone except its SOA and NS records.
func (c *client) list(ctx context.Context, z zoneID) (records []record, err error) {
	operation, all := "RecordSets_ListAllByDNSZone", "/all"
	if z.kind == private {
		operation, all = "RecordSets_List", "/ALL"
	}
	path := z.kind.path(z.subscription, z.group) + "/" + url.PathEscape(z.name) + all
	found, err := pages[recordSet](ctx, c, z.kind, operation, path)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(found, func(s *recordSet) bool { return s.recordType() == "SOA" }) { // every zone has one
		return nil, errors.New("the list has no SOA record, so it is incomplete")
	}
	for _, s := range found {
		if r, ok := z.record(s); ok {
			records = append(records, c.withTags(r))
		}
	}
	return records, nil
}

// get returns a record set, or nil if it does not exist.
func (c *client) get(ctx context.Context, z zoneID, key backend.Key) (*record, error) {
	s, err := c.recordSet(ctx, z, key)
	if notFoundCode(err) == "NotFound" { // other errors with status 404 are about the zone, or from a proxy
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	r, _ := z.record(s) // only the SOA and NS records of the apex are not converted, and they are never changed
	return new(c.withTags(r)), nil
}

// recordSet returns a record set as Azure sends it.
func (c *client) recordSet(ctx context.Context, z zoneID, key backend.Key) (*recordSet, error) {
	// The SDK's result types differ between the services, so the raw response is captured and decoded.
	var resp *http.Response
	if err := c.recordSets[z.service()].get(policy.WithCaptureResponse(ctx, &resp), z, key); err != nil {
		return nil, err
	}
	s := &recordSet{}
	return s, runtime.UnmarshalAsJSON(resp, s)
}

// put writes a record set if the existing one has this ETag or, without an ETag, if it does not exist. It returns the new ETag.
func (c *client) put(ctx context.Context, z zoneID, r record, etag string) (string, error) {
	newETag, err := c.recordSets[z.service()].put(ctx, z, r, etag)
	if err != nil || newETag == nil {
		return "", err
	}
	return *newETag, nil
}

// remove deletes a record set if it has this ETag.
func (c *client) remove(ctx context.Context, z zoneID, key backend.Key, etag string) error {
	return c.recordSets[z.service()].remove(ctx, z, key, etag)
}
