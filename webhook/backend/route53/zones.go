package route53

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	service "github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// onlyList is the ID of the single list of zones that an account has.
const onlyList = ""

// hostedZone is a zone in Route 53.
type hostedZone struct {
	id, name string
	private  bool
	comment  string
}

func (z hostedZone) String() string {
	details := typePublic
	if z.private {
		details = typePrivate
	}
	if z.comment != "" {
		details += fmt.Sprintf(", %q", z.comment)
	}
	return z.id + " (" + details + ")"
}

// isPrivate reports whether a zone is known to be private, from the settings or from an earlier Find.
func (a *account) isPrivate(name string) bool {
	return a.config.ZoneType == typePrivate || a.config.VPC != "" || a.Found(name).private
}

// FindZones implements backend.ZoneFinder.
func (b *Backend) FindZones(ctx context.Context, selects func(name string) bool) (found []backend.HostedZone, _ error) {
	zones, err := b.account.selectZones(ctx, selects)
	if err != nil {
		return nil, &backend.Error{Kind: kindOf(err), Op: "route53: find zones", Err: readable(err)}
	}
	for _, z := range zones {
		found = append(found, backend.HostedZone{Name: z.name, ID: b.account.config.Endpoint + "/hostedzone/" + z.id})
	}
	return found, nil
}

// selectZones returns the zones that have a selected name and all tags of the settings.
func (a *account) selectZones(ctx context.Context, selects func(name string) bool) ([]hostedZone, error) {
	all, err := a.List(ctx, onlyList)
	if err != nil {
		return nil, err
	}
	zones := slices.DeleteFunc(slices.Clone(all), func(z hostedZone) bool { return !selects(z.name) })
	if len(a.config.ZoneTags) == 0 {
		return zones, nil
	}
	a.selected.Store(new(idsOf(zones))) // see idsForTagLookup
	return a.tagged(ctx, zones)
}

// choose returns the only hosted zone of a name that the settings allow.
func (a *account) choose(ctx context.Context, name string, list func(id string) ([]hostedZone, error)) (hostedZone, error) {
	all, err := list(onlyList)
	if err != nil {
		return hostedZone{}, fmt.Errorf("find the zone: %w", readable(err))
	}
	missing := &backend.Error{Kind: backend.Rejected, Err: errors.New("there is no such hosted zone" + a.describeFilters())}
	var found []hostedZone
	for _, z := range all {
		if z.name == name {
			found = append(found, z)
		}
	}
	if len(found) == 0 {
		return hostedZone{}, &hosted.NotListed{Err: missing} // a newer list could contain it
	}
	if len(a.config.ZoneTags) > 0 {
		if found, err = a.tagged(ctx, found); err != nil {
			return hostedZone{}, fmt.Errorf("find the zone by its tags: %w", readable(err))
		}
	}

	switch len(found) {
	case 0:
		return hostedZone{}, missing
	case 1:
		return found[0], nil
	}
	return hostedZone{}, ambiguousZoneError(found)
}

func ambiguousZoneError(found []hostedZone) error {
	texts := make([]string, len(found))
	for i, z := range found {
		texts[i] = z.String()
	}
	slices.Sort(texts)
	return &backend.Error{Kind: backend.Rejected, Err: fmt.Errorf(
		"there are %d hosted zones of this name: %s; choose one by zoneIDs, zoneType, zoneTags or vpc, and use a view for each. "+
			"If you need neither, exclude the name in domainFilter",
		len(found), strings.Join(texts, ", "))}
}

// describeFilters describes the settings that exclude hosted zones.
func (a *account) describeFilters() string {
	var parts []string
	if len(a.config.ZoneIDs) > 0 {
		parts = append(parts, "zoneIDs "+strings.Join(a.config.ZoneIDs, ", "))
	}
	if a.config.ZoneType != "" {
		parts = append(parts, "zoneType "+a.config.ZoneType)
	}
	if len(a.config.ZoneTags) > 0 {
		parts = append(parts, "zoneTags "+strings.Join(a.config.ZoneTags, ", "))
	}
	if a.config.VPC != "" {
		parts = append(parts, "vpc "+a.config.VPC)
	}
	if len(parts) == 0 {
		return " that these credentials can see"
	}
	return " with " + strings.Join(parts, ", ")
}

// listZones reads the hosted zones of the account, or those that the settings name by ID or VPC.
func (a *account) listZones(ctx context.Context, _ string) ([]hostedZone, error) {
	client, err := a.client.Now()
	if err != nil {
		return nil, err
	}
	var all []hostedZone
	switch {
	case len(a.config.ZoneIDs) > 0 && !a.config.ListZones:
		all, err = a.zonesByID(ctx, client)
	case a.config.VPC != "":
		all, err = a.zonesOfVPC(ctx, client)
	default:
		all, err = zonesOfAccount(ctx, client)
	}
	if err != nil {
		return nil, err
	}
	hasOtherType := func(z hostedZone) bool {
		if z.private {
			return a.config.ZoneType == typePublic
		}
		return a.config.ZoneType == typePrivate
	}
	hasOtherID := func(z hostedZone) bool {
		return len(a.config.ZoneIDs) > 0 && !slices.ContainsFunc(a.config.ZoneIDs, func(id string) bool { return zoneID(id) == z.id })
	}
	return slices.DeleteFunc(all, func(z hostedZone) bool { return hasOtherType(z) || hasOtherID(z) }), nil
}

// zonesByID reads each zone separately, which needs no permission to list the account's zones.
func (a *account) zonesByID(ctx context.Context, client *service.Client) ([]hostedZone, error) {
	region, vpc := a.config.vpc()
	var all []hostedZone
	for _, id := range a.config.ZoneIDs {
		id = zoneID(id)
		out, err := client.GetHostedZone(ctx, &service.GetHostedZoneInput{Id: &id})
		if isGone(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("zone %s: %w", id, readable(err))
		}
		if vpc != "" && !containsVPC(out.VPCs, region, vpc) {
			continue
		}
		all = appendZone(all, out.HostedZone)
	}
	return all, nil
}

// containsVPC reports whether one of the VPCs has an ID. The region "" matches all regions.
func containsVPC(vpcs []types.VPC, region, id string) bool {
	return slices.ContainsFunc(vpcs, func(v types.VPC) bool {
		isInRegion := region == "" || string(v.VPCRegion) == region
		return aws.ToString(v.VPCId) == id && isInRegion
	})
}

func zonesOfAccount(ctx context.Context, client *service.Client) ([]hostedZone, error) {
	var all []hostedZone
	for pages := service.NewListHostedZonesPaginator(client, &service.ListHostedZonesInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for i := range page.HostedZones {
			all = appendZone(all, &page.HostedZones[i])
		}
	}
	return all, nil
}

func (a *account) zonesOfVPC(ctx context.Context, client *service.Client) ([]hostedZone, error) {
	region, vpc := a.config.vpc()
	region = cmp.Or(region, client.Options().Region)
	var all []hostedZone
	in := &service.ListHostedZonesByVPCInput{VPCId: &vpc, VPCRegion: types.VPCRegion(region)}
	for {
		page, err := client.ListHostedZonesByVPC(ctx, in)
		if err != nil {
			return nil, err
		}
		for _, z := range page.HostedZoneSummaries {
			if name, ok := plainName(aws.ToString(z.Name)); ok {
				all = append(all, hostedZone{id: zoneID(aws.ToString(z.HostedZoneId)), name: name, private: true})
			}
		}
		if aws.ToString(page.NextToken) == "" {
			return all, nil
		}
		in.NextToken = page.NextToken
	}
}

func appendZone(all []hostedZone, z *types.HostedZone) []hostedZone {
	name, ok := plainName(aws.ToString(z.Name))
	if !ok {
		return all
	}
	found := hostedZone{id: zoneID(aws.ToString(z.Id)), name: name}
	if z.Config != nil {
		found.private = z.Config.PrivateZone
		found.comment = aws.ToString(z.Config.Comment)
	}
	return append(all, found)
}

// tagged returns the zones that have all tags of the settings.
func (a *account) tagged(ctx context.Context, zones []hostedZone) ([]hostedZone, error) {
	ids := a.idsForTagLookup(zones)
	type tagsByID = map[string]map[string]string
	tags, err := a.tags.Get(ctx, strings.Join(ids, " "), func(ctx context.Context, _ tagsByID) (tagsByID, error) {
		return a.listTags(ctx, ids)
	})
	if err != nil {
		return nil, err
	}
	lacksTags := func(z hostedZone) bool { return !hasTags(tags[z.id], a.config.ZoneTags) }
	return slices.DeleteFunc(slices.Clone(zones), lacksTags), nil
}

// idsForTagLookup returns the IDs whose tags are read to get those of zones. Tags are cached by the whole list of IDs. So if the last list
// of selectZones includes all zones, that list is used again, and its tags come from the cache.
func (a *account) idsForTagLookup(zones []hostedZone) []string {
	ids := idsOf(zones)
	selected := a.selected.Load()
	if selected == nil || len(ids) == 0 {
		return ids
	}
	for _, id := range ids {
		if !slices.Contains(*selected, id) {
			return ids
		}
	}
	return *selected
}

// hasTags reports whether tags contains each required "key" or "key=value".
func hasTags(tags map[string]string, required []string) bool {
	for _, tag := range required {
		key, want, needsValue := strings.Cut(tag, "=")
		value, exists := tags[key]
		if !exists {
			return false
		}
		if needsValue && value != want {
			return false
		}
	}
	return true
}

func idsOf(zones []hostedZone) (ids []string) {
	for _, z := range zones {
		ids = append(ids, z.id)
	}
	slices.Sort(ids)
	return ids
}

func (a *account) listTags(ctx context.Context, ids []string) (map[string]map[string]string, error) {
	client, err := a.client.Now()
	if err != nil {
		return nil, err
	}
	out := make(map[string]map[string]string, len(ids))
	for part := range slices.Chunk(ids, tagsPage) {
		request := &service.ListTagsForResourcesInput{ResourceType: types.TagResourceTypeHostedzone, ResourceIds: part}
		answer, err := client.ListTagsForResources(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, set := range answer.ResourceTagSets {
			tags := make(map[string]string, len(set.Tags))
			for _, t := range set.Tags {
				tags[aws.ToString(t.Key)] = aws.ToString(t.Value)
			}
			out[zoneID(aws.ToString(set.ResourceId))] = tags
		}
	}
	return out, nil
}
