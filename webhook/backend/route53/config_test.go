package route53_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/route53"
)

func TestValidate(t *testing.T) {
	t.Parallel()
	const role = "arn:aws:iam::111122223333:role/dns"
	for _, c := range []struct {
		name   string
		config route53.Config
		want   string
	}{
		{"nothing", route53.Config{}, ""},
		{"everything", route53.Config{
			Region: "eu-central-1", ZoneIDs: []string{"/hostedzone/Z1"}, ZoneType: "private", ZoneTags: []string{"a", "b=c"},
			VPC:         "us-gov-west-1/vpc-1",
			WebIdentity: route53.WebIdentity{Role: role, TokenFile: "/t"}, Roles: []string{"arn:aws-cn:iam::1:role/x/y"}, ExternalID: "e",
			SessionName: "me@here",
			DefaultTTL:  time.Minute, Cache: time.Minute, RequestsPerSecond: 1, Attempts: 1, Timeout: time.Second, Endpoint: "https://example.org",
			STSEndpoint: "http://127.0.0.1:1",
		}, ""},
		{"region", route53.Config{Region: "Frankfurt"}, `region: "Frankfurt": must be a region, for example eu-central-1`},
		{"zone id", route53.Config{ZoneIDs: []string{"Z1", "example.org"}},
			`zoneIDs[1]: "example.org": must be the ID of a hosted zone, for example Z0123456789ABCDEFGHIJ`},
		{"zone type", route53.Config{ZoneType: "internal"}, `zoneType: "internal": must be public or private`},
		{"zone tag", route53.Config{ZoneTags: []string{"=dns"}}, `zoneTags[0]: "=dns": must be key or key=value`},
		{"vpc", route53.Config{VPC: "main"},
			`vpc: "main": must be the ID of a VPC, for example vpc-0123456789abcdef0 or eu-west-1/vpc-0123456789abcdef0`},
		{"vpc region", route53.Config{VPC: "Frankfurt/vpc-1"},
			`vpc: "Frankfurt/vpc-1": must be the ID of a VPC, for example vpc-0123456789abcdef0 or eu-west-1/vpc-0123456789abcdef0`},
		{"vpc of public zones", route53.Config{VPC: "vpc-1", ZoneType: "public"},
			`vpc: "vpc-1": must be empty with zoneType public, because only private zones have a VPC`},
		{"secret twice", route53.Config{AccessKeyID: "A", SecretKey: "s", SecretFile: "/f"},
			`secretKeyFile: "/f": set either secretKey or secretKeyFile, not both`},
		{"secret alone", route53.Config{SecretKey: "s"}, `accessKeyID: must be the ID of the access key that has the secret`},
		{"key alone", route53.Config{AccessKeyID: "A"}, `secretKey: set secretKey or secretKeyFile for access key A`},
		{"web identity without a token", route53.Config{WebIdentity: route53.WebIdentity{Role: role}},
			`webIdentity: role and tokenFile must be set together`},
		{"web identity and key", route53.Config{AccessKeyID: "A", SecretKey: "s", WebIdentity: route53.WebIdentity{Role: role, TokenFile: "/t"}},
			`use either a web identity or an access key, not both`},
		{"web identity's role", route53.Config{WebIdentity: route53.WebIdentity{Role: "dns", TokenFile: "/t"}},
			`webIdentity.role: "dns": must be the ARN of a role`},
		{"role", route53.Config{Roles: []string{role, "dns"}}, `roles[1]: "dns": must be the ARN of a role`},
		{"external ID without roles", route53.Config{ExternalID: "x"}, `externalID: "x": must be used with roles, the last of which requires it`},
		{"session name", route53.Config{SessionName: "me & you"}, `sessionName: "me & you": must be 2 to 64 letters`},
		{"TTL", route53.Config{DefaultTTL: time.Millisecond}, `defaultTTL: "1ms": must be from 1s to 2147483647s`},
		{"cache", route53.Config{Cache: -1}, `cache: "-1ns": must be a duration that is not negative`},
		{"requests", route53.Config{RequestsPerSecond: -1}, `requestsPerSecond: "-1": must be 1 or more`},
		{"attempts", route53.Config{Attempts: -1}, `attempts: "-1": must be 1 or more`},
		{"endpoint", route53.Config{Endpoint: "route53.amazonaws.com"}, `endpoint: "route53.amazonaws.com": must be a URL`},
		{"several", route53.Config{Region: "x", Endpoint: "y"},
			"endpoint: \"y\": must be a URL, for example https://route53.amazonaws.com\nregion:"},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "-"), func(t *testing.T) {
			t.Parallel()
			err := c.config.Validate()
			if c.want == "" {
				if err != nil {
					t.Errorf("got %v", err)
				}
				return
			}
			var wrong *setting.Error
			if !errors.As(err, &wrong) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
			if _, err := route53.New(c.config, nil, slog.New(slog.DiscardHandler)); err == nil {
				t.Error("New accepted the invalid settings")
			}
		})
	}
}

func TestUnknownProfile(t *testing.T) {
	withoutEnvironment(t)
	_, err := route53.New(route53.Config{Profile: "none"}, nil, slog.New(slog.DiscardHandler))
	var wrong *setting.Error
	isAboutProfile := errors.As(err, &wrong) && wrong.Field == "profile"
	if !isAboutProfile || wrong.Value != "none" {
		t.Errorf("got %v", err)
	}
}
