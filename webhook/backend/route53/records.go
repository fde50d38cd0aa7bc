package route53

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	service "github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

type (
	content = batchwrite.Content[*types.ResourceRecordSet]
	record  = batchwrite.Record[*types.ResourceRecordSet]
	edit    = batchwrite.Edit[*types.ResourceRecordSet]
)

// errForeign is the reason why a record set is not managed: spokedns could not restore it.
var errForeign = errors.New("the existing records belong to a traffic policy or to IP-based routing; not changed")

// Read implements hosted.Service.
func (a *account) Read(ctx context.Context, name string, last *content) (hostedZone, *content, error) {
	z, err := a.Find(ctx, name)
	if err != nil {
		return z, nil, err
	}
	expectedCount := 0
	if last != nil {
		expectedCount = last.Count
	}
	c := batchwrite.NewContent[*types.ResourceRecordSet](expectedCount)
	err = a.eachRecordSet(ctx, z, fromStart, func(raw *types.ResourceRecordSet) bool {
		c.Add(a.toRecord(z, raw))
		return true
	})
	if err != nil {
		return z, nil, err
	}
	return z, c.Or(last), nil // last itself if nothing has changed, so that callers can see that
}

// toRecord converts a record set.
func (a *account) toRecord(z hostedZone, raw *types.ResourceRecordSet) record {
	key := backend.Key{Name: aws.ToString(raw.Name), Type: string(raw.Type), SetID: aws.ToString(raw.SetIdentifier)}
	r := record{Key: key, Raw: raw}
	if plain, ok := plainName(r.Name); ok {
		r.Name = plain
	}
	if set, ok := a.forms.fromService(z, raw); ok {
		r.Set = &set
	} else {
		r.Foreign = errForeign
	}
	return r
}

// fromStart makes eachRecordSet begin at the first record set of a zone.
const fromStart = ""

// eachRecordSet calls visit with the record sets of a zone in the order of Route 53, until visit returns false. from is the first name as
// Route 53 writes it, or fromStart for the whole zone.
func (a *account) eachRecordSet(ctx context.Context, z hostedZone, from string, visit func(*types.ResourceRecordSet) bool) error {
	client, err := a.client.Now()
	if err != nil {
		return err
	}
	in := &service.ListResourceRecordSetsInput{HostedZoneId: &z.id, MaxItems: aws.Int32(pageSize)}
	if from != fromStart {
		in.StartRecordName = &from
	}
	for {
		out, err := hosted.Page(ctx, isThrottled, func() (*service.ListResourceRecordSetsOutput, error) {
			return client.ListResourceRecordSets(ctx, in)
		})
		if err != nil {
			return err
		}
		if !isComplete(out) {
			return errIncompletePage
		}
		for i := range out.ResourceRecordSets {
			if !visit(&out.ResourceRecordSets[i]) {
				return nil
			}
		}
		if !out.IsTruncated {
			return nil
		}
		in.StartRecordName, in.StartRecordType = out.NextRecordName, out.NextRecordType
		in.StartRecordIdentifier = out.NextRecordIdentifier
	}
}

func isThrottled(err error) bool { return resultOf(err) == apicall.Throttled }

func isGone(err error) bool {
	var gone *types.NoSuchHostedZone
	return errors.As(err, &gone)
}
