package route53

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
)

// Config contains which hosted zones are used, and the credentials. Missing credentials are read as AWS's own tools read them: from the
// environment, shared files, or the metadata of a pod or machine.
type Config struct {
	Region    string   `yaml:"region"   name:"region"    help:"AWS region, which tells the partition: Route 53 has no regions. Default: that of the environment, else us-east-1." env:"AWS_REGION" placeholder:"REGION"`
	ZoneIDs   []string `yaml:"zoneIDs"  name:"zone-ids"  help:"Ids of the hosted zones; default: found by name." env:"AWS_HOSTED_ZONE_ID" placeholder:"ID"`
	ListZones bool     `yaml:"listZones" name:"list-zones" help:"Find the zones of zoneIDs with ListHostedZones, as external-dns does, instead of GetHostedZone."`
	ZoneType  string   `yaml:"zoneType" name:"zone-type" help:"Only zones of this type: public or private." placeholder:"TYPE"`
	ZoneTags  []string `yaml:"zoneTags" name:"zone-tags" help:"Only zones with all these tags: key, or key=value." placeholder:"TAG"`
	VPC       string   `yaml:"vpc"      name:"vpc"       help:"Only private zones of this VPC: vpc-…, or region/vpc-…." placeholder:"VPC"`

	Profile      string      `yaml:"profile"       name:"profile"         help:"Profile of AWS's shared configuration files." placeholder:"NAME"`
	AccessKeyID  string      `yaml:"accessKeyID"   name:"access-key-id"   help:"Id of an access key." env:"AWS_ACCESS_KEY_ID" placeholder:"ID"`
	SecretKey    string      `yaml:"secretKey"     name:"secret-key"      help:"Secret of the access key." env:"AWS_SECRET_ACCESS_KEY" placeholder:"SECRET"`
	SecretFile   string      `yaml:"secretKeyFile" name:"secret-key-file" help:"File with the secret of the access key." placeholder:"FILE"`
	SessionToken string      `yaml:"sessionToken"  name:"session-token"   help:"Session token of a temporary access key." env:"AWS_SESSION_TOKEN" placeholder:"TOKEN"`
	WebIdentity  WebIdentity `yaml:"webIdentity"   embed:""               prefix:"web-identity-"`
	Roles        []string    `yaml:"roles"         name:"roles"           help:"ARNs of roles to assume, one after the other; the last one may write the zones." placeholder:"ARN"`
	ExternalID   string      `yaml:"externalID"    name:"external-id"     help:"External ID that the last role requires." placeholder:"ID"`
	SessionName  string      `yaml:"sessionName"   name:"session-name"    help:"Name of the sessions, as CloudTrail shows it." default:"spokedns"`

	PreferCNAME        bool `yaml:"preferCNAME"        name:"prefer-cname"         help:"Publish a CNAME of an AWS resource as a CNAME, not as an alias."`
	IgnoreTargetHealth bool `yaml:"ignoreTargetHealth" name:"ignore-target-health" help:"Aliases answer with unhealthy targets too, unless webhook/aws-evaluate-target-health says otherwise."`

	DefaultTTL time.Duration `yaml:"defaultTTL" name:"default-ttl" help:"TTL of records that specify none." default:"5m"`
	Cache      time.Duration `yaml:"cache"      name:"cache"       help:"How long a listing of a zone is used again; 0s: not at all. By default, from 75s for one small zone to 19m for large or many ones." placeholder:"TIME" automatic:""`
	ZoneCache  time.Duration `yaml:"zoneCache"  name:"zone-cache"  help:"How long the list of zones is used again. By default, 5m to discover zones, and 20m for a known zone." placeholder:"TIME"`

	RequestsPerSecond int           `yaml:"requestsPerSecond" name:"requests-per-second" help:"Most requests a second; AWS grants an account 10." default:"5"`
	Attempts          int           `yaml:"attempts"          name:"attempts"            help:"Attempts at a request that is throttled or fails." default:"5"`
	Timeout           time.Duration `yaml:"timeout"           name:"timeout"             help:"Longest wait for one answer." default:"10s"`
	Endpoint          string        `yaml:"endpoint"          name:"endpoint"            help:"URL of Route 53, where it is not AWS's own." placeholder:"URL"`
	STSEndpoint       string        `yaml:"stsEndpoint"       name:"sts-endpoint"        help:"URL of STS, where it is not the region's." placeholder:"URL"`
}

// WebIdentity is a token of another identity provider, for example the cluster's, and the role that it can assume.
type WebIdentity struct {
	Role      string `yaml:"role"      name:"role"       help:"ARN of the role to assume with the token." placeholder:"ARN"`
	TokenFile string `yaml:"tokenFile" name:"token-file" help:"File with the token." placeholder:"FILE"`
}

// HasOnlyPublicZones reports whether the settings exclude private hosted zones.
func (c Config) HasOnlyPublicZones() bool { return c.ZoneType == typePublic }

// HasOnlyPrivateZones reports whether the settings exclude public hosted zones.
func (c Config) HasOnlyPrivateZones() bool { return c.ZoneType == typePrivate }

// Places identifies where the zones are. Views with a common place publish into the same zones.
func (c Config) Places() []string {
	return []string{fmt.Sprintf("%q", []any{
		c.Endpoint, c.Region, c.Profile, c.AccessKeyID, c.WebIdentity.Role, c.Roles, c.ZoneIDs, c.ZoneType, c.ZoneTags, c.VPC,
	})}
}

// FindsZones marks that the backend implements backend.ZoneFinder.
func (Config) FindsZones() {}

// Validate reports every wrong setting as a *setting.Error. It reads no files and does no network I/O.
func (c Config) Validate() error {
	var errs setting.Errors
	if c.Region != "" && !isRegion(c.Region) {
		errs.Add("region", c.Region, "must be a region, for example eu-central-1")
	}
	errs = append(errs, c.validateZoneFilters()...)
	errs = append(errs, c.validateAccessKey()...)
	errs = append(errs, c.validateRoles()...)
	errs.CheckTTL("defaultTTL", c.DefaultTTL)
	errs.CheckDurations(map[string]time.Duration{"cache": c.Cache, "zoneCache": c.ZoneCache, "timeout": c.Timeout})
	for field, n := range map[string]int{"requestsPerSecond": c.RequestsPerSecond, "attempts": c.Attempts} {
		if n < 0 {
			errs.Add(field, n, "must be 1 or more")
		}
	}
	for field, e := range map[string]string{"endpoint": c.Endpoint, "stsEndpoint": c.STSEndpoint} {
		if e != "" && !isEndpoint(e) {
			errs.Add(field, e, "must be a URL, for example https://route53.amazonaws.com")
		}
	}
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(errs...)
}

func (c Config) validateZoneFilters() []error {
	var errs setting.Errors
	for i, id := range c.ZoneIDs {
		if !isZoneID(zoneID(id)) {
			errs.Add(fmt.Sprintf("zoneIDs[%d]", i), id, "must be the ID of a hosted zone, for example Z0123456789ABCDEFGHIJ")
		}
	}
	if !slices.Contains([]string{"", typePublic, typePrivate}, c.ZoneType) {
		errs.Add("zoneType", c.ZoneType, "must be public or private")
	}
	for i, tag := range c.ZoneTags {
		if key, _, _ := strings.Cut(tag, "="); key == "" {
			errs.Add(fmt.Sprintf("zoneTags[%d]", i), tag, "must be key or key=value, for example team=network")
		}
	}
	if c.VPC != "" && !isVPC(c.vpc()) {
		errs.Add("vpc", c.VPC, "must be the ID of a VPC, for example vpc-0123456789abcdef0 or eu-west-1/vpc-0123456789abcdef0")
	}
	if c.VPC != "" && c.ZoneType == typePublic {
		errs.Add("vpc", c.VPC, "must be empty with zoneType public, because only private zones have a VPC")
	}
	return errs
}

func (c Config) validateAccessKey() []error {
	var errs setting.Errors
	hasSecret := c.SecretKey != "" || c.SecretFile != ""
	switch {
	case c.SecretKey != "" && c.SecretFile != "":
		errs.Add("secretKeyFile", c.SecretFile, "set either secretKey or secretKeyFile, not both")
	case c.AccessKeyID == "" && (hasSecret || c.SessionToken != ""):
		errs.Add("accessKeyID", "", "must be the ID of the access key that has the secret")
	case c.AccessKeyID != "" && !hasSecret:
		errs.Add("secretKey", "", "set secretKey or secretKeyFile for access key "+c.AccessKeyID)
	}
	return errs
}

func (c Config) validateRoles() []error {
	var errs setting.Errors
	hasAny := c.WebIdentity.Role != "" || c.WebIdentity.TokenFile != ""
	hasBoth := c.WebIdentity.Role != "" && c.WebIdentity.TokenFile != ""
	if hasAny && !hasBoth {
		errs.Add("webIdentity", "", "role and tokenFile must be set together")
	}
	if c.WebIdentity.Role != "" && c.AccessKeyID != "" {
		errs.Add("webIdentity.role", c.WebIdentity.Role, "use either a web identity or an access key, not both")
	}
	if c.WebIdentity.Role != "" && !isRole(c.WebIdentity.Role) {
		errs.Add("webIdentity.role", c.WebIdentity.Role, wantRole)
	}
	for i, r := range c.Roles {
		if !isRole(r) {
			errs.Add(fmt.Sprintf("roles[%d]", i), r, wantRole)
		}
	}
	if c.ExternalID != "" && len(c.Roles) == 0 {
		errs.Add("externalID", c.ExternalID, "must be used with roles, the last of which requires it")
	}
	if !regexp.MustCompile(`^[\w+=,.@-]{0,64}$`).MatchString(c.SessionName) {
		errs.Add("sessionName", c.SessionName, "must be 2 to 64 letters, digits and +=,.@-")
	}
	return errs
}

const (
	typePublic  = "public"
	typePrivate = "private"
	wantRole    = "must be the ARN of a role, for example arn:aws:iam::111122223333:role/dns"
)

func isRegion(s string) bool { return regexp.MustCompile(`^[a-z]{2,5}(-[a-z]+)+-\d+$`).MatchString(s) }

func isZoneID(s string) bool { return regexp.MustCompile(`^[A-Z0-9]{1,32}$`).MatchString(s) }

func isRole(s string) bool {
	return regexp.MustCompile(`^arn:aws[a-z-]*:iam::\d{1,12}:role/\S+$`).MatchString(s)
}

// isVPC reports whether the parts of the setting VPC are valid. The region is optional.
func isVPC(region, id string) bool {
	if !strings.HasPrefix(id, "vpc-") {
		return false
	}
	return region == "" || isRegion(region)
}

func isEndpoint(s string) bool {
	u, err := url.Parse(s)
	if err != nil || u.Host == "" {
		return false
	}
	return u.Scheme == "http" || u.Scheme == "https"
}

// zoneID returns the ID without the path that the API adds: "/hostedzone/Z1".
func zoneID(s string) string { return strings.TrimPrefix(strings.TrimPrefix(s, "/"), "hostedzone/") }

// vpc returns the region and the ID in the setting VPC.
func (c Config) vpc() (region, id string) {
	if region, id, ok := strings.Cut(c.VPC, "/"); ok {
		return region, id
	}
	return "", c.VPC
}
