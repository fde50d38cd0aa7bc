package route53

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	service "github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
)

// firstWait is the least wait before the first retry.
const firstWait = 500 * time.Millisecond

// newClient returns a client, which fetches credentials when they are first needed. It reads AWS's shared configuration files, but does no
// network I/O. transport can be nil.
func newClient(c Config, budget *rate.Limiter, transport http.RoundTripper, observe apicall.Observer) (*service.Client, error) {
	podSTS := &lateSTS{} // filled in below: the configuration refers to this client, and the client is made from the configuration
	base, err := c.loadAWSConfig(podSTS, transport)
	if err != nil {
		return nil, err
	}

	retrier := apicall.Retrier{Attempts: c.Attempts, FirstWait: firstWait, Observe: observe}
	limited := retrier
	limited.Limiter = budget

	newSTS := func(cfg aws.Config) *sts.Client {
		return sts.NewFromConfig(cfg, func(o *sts.Options) {
			if c.STSEndpoint != "" {
				o.BaseEndpoint = &c.STSEndpoint
			}
			o.Retryer = signingRetryer()
			o.APIOptions = append(o.APIOptions, attempts(retrier))
		})
	}
	podSTS.Client = newSTS(base)
	base = c.withRoles(base, newSTS)

	return service.NewFromConfig(base, func(o *service.Options) {
		if c.Endpoint != "" {
			o.BaseEndpoint = &c.Endpoint
		}
		o.Retryer = signingRetryer()
		o.APIOptions = append(o.APIOptions, attempts(limited))
	}), nil
}

// signingRetryer turns off the SDK's retries, except those about credentials, which only the SDK can make: it signs a request again if
// the clock is wrong, and repeats one whose web identity STS cannot verify yet.
func signingRetryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) { o.Retryables = []retry.IsErrorRetryable{retry.RetryableError{}} })
}

// withRoles returns base with the credentials of the last configured role. Each role is assumed with the credentials before it: first the
// role of the web identity, then the other roles in their order.
func (c Config) withRoles(base aws.Config, newSTS func(aws.Config) *sts.Client) aws.Config {
	if w := c.WebIdentity; w.Role != "" {
		setSessionName := func(o *stscreds.WebIdentityRoleOptions) { o.RoleSessionName = c.SessionName }
		provider := stscreds.NewWebIdentityRoleProvider(newSTS(base), w.Role, stscreds.IdentityTokenFile(w.TokenFile), setSessionName)
		base.Credentials = aws.NewCredentialsCache(provider)
	}
	for i, role := range c.Roles {
		provider := stscreds.NewAssumeRoleProvider(newSTS(base.Copy()), role, func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName = c.SessionName
			if c.ExternalID != "" && i == len(c.Roles)-1 {
				o.ExternalID = &c.ExternalID
			}
		})
		base.Credentials = aws.NewCredentialsCache(provider)
	}
	return base
}

// loadAWSConfig combines the settings with the environment and the shared configuration files. transport can be nil.
func (c Config) loadAWSConfig(podSTS *lateSTS, transport http.RoundTripper) (aws.Config, error) {
	options := []func(*config.LoadOptions) error{
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			o.Client = podSTS
			o.RoleSessionName = cmp.Or(o.RoleSessionName, c.SessionName)
		}),
		config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(c.Timeout)),
		config.WithRetryMaxAttempts(c.Attempts), // also for the clients that the SDK creates to get credentials
		config.WithDefaultRegion("us-east-1"),
		config.WithRegion(c.Region),
		config.WithSharedConfigProfile(c.Profile),
	}
	if transport != nil {
		options = append(options, config.WithHTTPClient(&http.Client{Transport: transport, Timeout: c.Timeout}))
	}
	if c.AccessKeyID != "" {
		options = append(options, config.WithCredentialsProvider(accessKey{c}))
	}

	base, err := config.LoadDefaultConfig(context.Background(), options...)
	if err != nil {
		if missing := new(config.SharedConfigProfileNotExistError); errors.As(err, missing) {
			want := "must be a profile in AWS's shared configuration files: " + err.Error()
			return aws.Config{}, &setting.Error{Field: "profile", Value: c.Profile, Want: want}
		}
		return aws.Config{}, fmt.Errorf("%w: %w", errConfiguration, err)
	}
	return base, nil
}

// files returns the files with credentials and certificates. The token of a web identity is not included, because it is read every time.
func (c Config) files() []string {
	return []string{
		c.SecretFile, os.Getenv("AWS_CA_BUNDLE"),
		cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), config.DefaultSharedCredentialsFilename()),
		cmp.Or(os.Getenv("AWS_CONFIG_FILE"), config.DefaultSharedConfigFilename()),
	}
}

// errConfiguration is an error about the environment, or files that it names.
var errConfiguration = errors.New("read the configuration for AWS")

// lateSTS is a placeholder for the STS client that gets credentials for a web identity in the environment, such as that of a pod.
// It replaces the SDK's own client, which ignores AWS_ENDPOINT_URL.
type lateSTS struct{ *sts.Client }

// accessKey provides the configured access key.
type accessKey struct{ Config }

// Retrieve implements aws.CredentialsProvider.
func (a accessKey) Retrieve(ctx context.Context) (aws.Credentials, error) {
	key := a.SecretKey
	if a.SecretFile != "" {
		b, err := secret.ReadFile(a.SecretFile)
		if err != nil {
			return aws.Credentials{}, fmt.Errorf("read the secret of access key %s: %w", a.AccessKeyID, err)
		}
		key = strings.TrimSpace(string(b))
	}
	return credentials.NewStaticCredentialsProvider(a.AccessKeyID, key, a.SessionToken).Retrieve(ctx)
}
