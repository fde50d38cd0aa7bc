package route53

import (
	"cmp"
	"context"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/spokedns/spokedns/webhook/backend"
)

// IsPublic implements backend.Audience.
func (b *Backend) IsPublic(zone string) bool {
	z := b.account.Found(zone)
	return z.id != "" && !z.private
}

// Inspect implements backend.Inspector.
func (b *Backend) Inspect(ctx context.Context, zone string) (backend.Hosting, error) {
	h := backend.Hosting{Identity: b.account.identity(ctx)}
	z, err := b.account.Find(ctx, zone)
	if err != nil {
		return h, readable(err)
	}
	h.Public, h.Private = !z.private, z.private
	if h.Private {
		return h, nil
	}
	h.NameServers, err = b.account.nameServers(ctx, z)
	return h, readable(err)
}

// nameServers returns the values of the zone's first NS record set. It is that of the apex, because the apex is listed first.
func (a *account) nameServers(ctx context.Context, z hostedZone) (servers []string, err error) {
	err = a.eachRecordSet(ctx, z, fromStart, func(set *types.ResourceRecordSet) (wantsMore bool) {
		if set.Type != types.RRTypeNs {
			return true
		}
		for _, r := range set.ResourceRecords {
			servers = append(servers, aws.ToString(r.Value))
		}
		return false
	})
	return servers, err
}

// identity returns the ARN that STS reports, which needs no permission. Without an answer from STS, it returns the configured key and
// roles.
func (a *account) identity(ctx context.Context) string {
	first := cmp.Or(a.config.WebIdentity.Role, a.config.AccessKeyID, os.Getenv("AWS_ROLE_ARN"), "the identity from the environment")
	configured := strings.Join(append([]string{first}, a.config.Roles...), ", then ")
	client, err := a.client.Now()
	if err != nil {
		return configured
	}
	o := client.Options()
	if _, err := o.Credentials.Retrieve(ctx); err != nil {
		return configured
	}

	options := sts.Options{Region: o.Region, Credentials: o.Credentials, HTTPClient: o.HTTPClient, RetryMaxAttempts: 1}
	if a.config.STSEndpoint != "" {
		options.BaseEndpoint = &a.config.STSEndpoint
	}
	hasCustomRoute53 := o.BaseEndpoint != nil
	hasCustomSTS := options.BaseEndpoint != nil
	if hasCustomRoute53 && !hasCustomSTS {
		return configured // credentials for a custom endpoint are not sent to AWS
	}
	caller, err := sts.New(options).GetCallerIdentity(ctx, nil)
	if err != nil || caller.Arn == nil {
		return configured
	}
	return *caller.Arn
}
