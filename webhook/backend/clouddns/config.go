package clouddns

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// Config contains which managed zones are used, and how.
type Config struct {
	Projects        []string        `yaml:"projects"        name:"projects"         help:"Ids of the projects that hold the managed zones; default: the project of the credentials." placeholder:"PROJECT" env:"CLOUDDNS_PROJECTS,GCP_PROJECT_ID"`
	ManagedZones    []string        `yaml:"managedZones"    name:"managed-zones"    help:"Managed zones to use, each as name, id or PROJECT/NAME; default: all." placeholder:"ZONE" env:"CLOUDDNS_MANAGED_ZONES,GCP_MANAGED_ZONE"`
	Visibility      string          `yaml:"visibility"      name:"visibility"       help:"Use only managed zones of this kind: public or private." placeholder:"KIND"`
	CredentialsFile string          `yaml:"credentialsFile" name:"credentials-file" help:"Key file or credential configuration; default: Application Default Credentials." placeholder:"FILE"`
	Endpoint        string          `yaml:"endpoint"        name:"endpoint"         help:"URL of the API, where it is not https://dns.googleapis.com." placeholder:"URL"`
	TLS             clienttls.Files `yaml:"tls" embed:"" prefix:"tls-"`
	BatchSize       int             `yaml:"batchSize"       name:"batch-size"       help:"Most additions, and as many deletions, in one change: the project's quota." default:"1000"`
	Timeout         time.Duration   `yaml:"timeout"         name:"timeout"          help:"Longest wait for one answer." default:"30s"`
	Cache           time.Duration   `yaml:"cache"           name:"cache"            help:"How long a listing of a zone is used again; 0s: not at all. By default, from 75s for one small zone to 19m for large or many ones." placeholder:"TIME" automatic:""`
	ZoneCache       time.Duration   `yaml:"zoneCache"       name:"zone-cache"       help:"How long the list of zones is used again. By default, 5m to discover zones, and 20m for a known zone." placeholder:"TIME"`
	DefaultTTL      time.Duration   `yaml:"defaultTTL"      name:"default-ttl"      help:"TTL of records that specify none." default:"5m"`
}

// The visibilities of a managed zone (dns-api.json, ManagedZone.visibility).
const (
	public  = "public"
	private = "private"
)

// HasOnlyPublicZones reports whether the settings exclude private zones.
func (c Config) HasOnlyPublicZones() bool { return c.Visibility == public }

// HasOnlyPrivateZones reports whether the settings exclude public zones.
func (c Config) HasOnlyPrivateZones() bool { return c.Visibility == private }

// Places identifies where the zones are. Views with a common place publish into the same zones.
func (c Config) Places() []string {
	projectSource := any(c.Projects)
	if len(c.Projects) == 0 {
		projectSource = c.CredentialsFile // the credentials determine the project
	}
	return []string{fmt.Sprintf("%q", []any{c.Endpoint, projectSource, c.ManagedZones, c.Visibility})}
}

// FindsZones marks that the backend implements backend.ZoneFinder.
func (Config) FindsZones() {}

// Validate reports every wrong setting as a *setting.Error. It reads no files and does no network I/O.
func (c Config) Validate() error {
	var errs setting.Errors
	// https://cloud.google.com/resource-manager/docs/creating-managing-projects, and older project IDs begin with a domain
	project := regexp.MustCompile(`^([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]$`)
	for i, p := range c.Projects {
		if !project.MatchString(p) {
			errs.Add(fmt.Sprintf("projects[%d]", i), p,
				"must be the ID of a project, for example platform-prod-1234, not its number or display name")
		}
	}

	// dns-api.json, ManagedZone.name; ids are numbers
	zone := regexp.MustCompile(`^([a-z0-9.:-]+/)?([a-z]([a-z0-9-]{0,61}[a-z0-9])?|[0-9]{1,20})$`)
	for i, z := range c.ManagedZones {
		if !zone.MatchString(z) {
			errs.Add(fmt.Sprintf("managedZones[%d]", i), z,
				"must be the name or ID of a managed zone, or PROJECT/NAME, not its DNS name. For example example-org")
		}
	}

	if c.Visibility != "" && c.Visibility != public && c.Visibility != private {
		errs.Add("visibility", c.Visibility, "must be public, private, or empty for both")
	}
	if c.Endpoint != "" && !isEndpoint(c.Endpoint) {
		errs.Add("endpoint", c.Endpoint, "must be a URL, for example https://dns.googleapis.com")
	}
	errs = append(errs, setting.Under("tls", c.TLS.Validate()))
	if c.BatchSize < 0 || c.BatchSize > 100_000 {
		errs.Add("batchSize", c.BatchSize, "must be from 1 to 100000, for example 1000")
	}
	errs.CheckDurations(map[string]time.Duration{"timeout": c.Timeout, "cache": c.Cache, "zoneCache": c.ZoneCache})
	errs.CheckTTL("defaultTTL", c.DefaultTTL)
	return errors.Join(errs...)
}

// isEndpoint reports whether s is an HTTP or HTTPS URL without credentials and query.
func isEndpoint(s string) bool {
	u, err := url.Parse(s)
	if err != nil {
		return false
	}
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	return isHTTP && u.Host != "" && u.User == nil && u.RawQuery == ""
}
