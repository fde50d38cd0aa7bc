package azuredns

import (
	"context"
	"slices"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/dns/armdns"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/privatedns/armprivatedns"

	"github.com/spokedns/spokedns/webhook/backend"
)

// recordSetClient reads and writes single record sets with the SDK, which has different types for public and private zones. The methods are
// documented at the methods of client with the same names.
type recordSetClient interface {
	get(ctx context.Context, z zoneID, key backend.Key) error
	put(ctx context.Context, z zoneID, r record, etag string) (newETag *string, err error)
	remove(ctx context.Context, z zoneID, key backend.Key, etag string) error
}

// apiService is one of the two DNS services in a subscription.
type apiService struct {
	kind         kind
	subscription string
}

// recordSetClients returns clients for the subscriptions in the settings.
func (c Config) recordSetClients(credential azcore.TokenCredential, options *arm.ClientOptions) (map[apiService]recordSetClient, error) {
	subscriptions := slices.Clone(c.Subscriptions)
	for _, id := range c.Zones {
		z, err := parseZoneID(id)
		if err != nil {
			return nil, err
		}
		subscriptions = append(subscriptions, z.subscription)
	}
	clients := map[apiService]recordSetClient{}
	for _, subscription := range subscriptions {
		publicSets, err := armdns.NewRecordSetsClient(subscription, credential, options)
		if err != nil {
			return nil, err
		}
		privateSets, err := armprivatedns.NewRecordSetsClient(subscription, credential, options)
		if err != nil {
			return nil, err
		}
		clients[apiService{public, subscription}] = publicClient{publicSets}
		clients[apiService{private, subscription}] = privateClient{privateSets}
	}
	return clients, nil
}

// precondition returns the headers If-Match and If-None-Match of a write.
func precondition(etag string) (match, noneMatch *string) {
	if etag == "" {
		return nil, new("*")
	}
	return &etag, nil
}

// publicClient implements recordSetClient for Azure DNS.
type publicClient struct{ *armdns.RecordSetsClient }

func (c publicClient) get(ctx context.Context, z zoneID, key backend.Key) error {
	_, err := c.Get(ctx, z.group, z.name, z.relative(key.Name), armdns.RecordType(key.Type), nil)
	return err
}

func (c publicClient) put(ctx context.Context, z zoneID, r record, etag string) (*string, error) {
	o := &armdns.RecordSetsClientCreateOrUpdateOptions{}
	o.IfMatch, o.IfNoneMatch = precondition(etag)
	set := armdns.RecordSet{Properties: publicProperties(r)}
	result, err := c.CreateOrUpdate(ctx, z.group, z.name, z.relative(r.Name), armdns.RecordType(r.Type), set, o)
	return result.Etag, err
}

func (c publicClient) remove(ctx context.Context, z zoneID, key backend.Key, etag string) error {
	o := &armdns.RecordSetsClientDeleteOptions{IfMatch: &etag}
	_, err := c.Delete(ctx, z.group, z.name, z.relative(key.Name), armdns.RecordType(key.Type), o)
	return err
}

func publicProperties(r record) *armdns.RecordSetProperties {
	p := &armdns.RecordSetProperties{TTL: new(int64(r.Set.TTL.Seconds())), Metadata: r.Raw.metadata}
	for _, v := range r.Set.Values {
		numbers, host := splitNumbers(v) // only used for MX and SRV
		switch r.Type {
		case "A":
			p.ARecords = append(p.ARecords, &armdns.ARecord{IPv4Address: &v})
		case "AAAA":
			p.AaaaRecords = append(p.AaaaRecords, &armdns.AaaaRecord{IPv6Address: &v})
		case "CNAME":
			p.CnameRecord = &armdns.CnameRecord{Cname: &v}
		case "MX":
			p.MxRecords = append(p.MxRecords, &armdns.MxRecord{Preference: numbers[0], Exchange: &host})
		case "NS":
			p.NsRecords = append(p.NsRecords, &armdns.NsRecord{Nsdname: &v})
		case "PTR":
			p.PtrRecords = append(p.PtrRecords, &armdns.PtrRecord{Ptrdname: &v})
		case "SRV":
			p.SrvRecords = append(p.SrvRecords, &armdns.SrvRecord{Priority: numbers[0], Weight: numbers[1], Port: numbers[2], Target: &host})
		case "TXT":
			p.TxtRecords = append(p.TxtRecords, &armdns.TxtRecord{Value: to.SliceOfPtrs(splitText(v)...)})
		}
	}
	return p
}

// privateClient implements recordSetClient for Azure Private DNS.
type privateClient struct {
	*armprivatedns.RecordSetsClient
}

func (c privateClient) get(ctx context.Context, z zoneID, key backend.Key) error {
	_, err := c.Get(ctx, z.group, z.name, armprivatedns.RecordType(key.Type), z.relative(key.Name), nil)
	return err
}

func (c privateClient) put(ctx context.Context, z zoneID, r record, etag string) (*string, error) {
	o := &armprivatedns.RecordSetsClientCreateOrUpdateOptions{}
	o.IfMatch, o.IfNoneMatch = precondition(etag)
	set := armprivatedns.RecordSet{Properties: privateProperties(r)}
	result, err := c.CreateOrUpdate(ctx, z.group, z.name, armprivatedns.RecordType(r.Type), z.relative(r.Name), set, o)
	return result.Etag, err
}

func (c privateClient) remove(ctx context.Context, z zoneID, key backend.Key, etag string) error {
	o := &armprivatedns.RecordSetsClientDeleteOptions{IfMatch: &etag}
	_, err := c.Delete(ctx, z.group, z.name, armprivatedns.RecordType(key.Type), z.relative(key.Name), o)
	return err
}

func privateProperties(r record) *armprivatedns.RecordSetProperties {
	p := &armprivatedns.RecordSetProperties{TTL: new(int64(r.Set.TTL.Seconds())), Metadata: r.Raw.metadata}
	for _, v := range r.Set.Values {
		numbers, host := splitNumbers(v)
		switch r.Type {
		case "A":
			p.ARecords = append(p.ARecords, &armprivatedns.ARecord{IPv4Address: &v})
		case "AAAA":
			p.AaaaRecords = append(p.AaaaRecords, &armprivatedns.AaaaRecord{IPv6Address: &v})
		case "CNAME":
			p.CnameRecord = &armprivatedns.CnameRecord{Cname: &v}
		case "MX":
			p.MxRecords = append(p.MxRecords, &armprivatedns.MxRecord{Preference: numbers[0], Exchange: &host})
		case "PTR":
			p.PtrRecords = append(p.PtrRecords, &armprivatedns.PtrRecord{Ptrdname: &v})
		case "SRV":
			p.SrvRecords = append(p.SrvRecords, &armprivatedns.SrvRecord{Priority: numbers[0], Weight: numbers[1], Port: numbers[2], Target: &host})
		case "TXT":
			p.TxtRecords = append(p.TxtRecords, &armprivatedns.TxtRecord{Value: to.SliceOfPtrs(splitText(v)...)})
		}
	}
	return p
}
