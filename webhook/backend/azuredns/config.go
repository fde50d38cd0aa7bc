package azuredns

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// Config contains where the zones are, the credentials, and limits for requests.
type Config struct {
	Subscriptions  []string `yaml:"subscriptions"  name:"subscriptions"   env:"AZURE_SUBSCRIPTION_ID"    help:"Ids of the subscriptions to search for zones." placeholder:"ID"`
	ResourceGroups []string `yaml:"resourceGroups" name:"resource-groups" env:"AZURE_DNS_RESOURCE_GROUP" help:"Resource groups to search; default: all of the subscriptions." placeholder:"NAME"`
	Zones          []string `yaml:"zones"          name:"zones"           help:"Resource ids of zones that the search does not find, or finds twice." placeholder:"ID"`
	Type           string   `yaml:"type"           name:"type"            help:"Kind of zones to search: public or private; default: both, and of two with one name the public one." placeholder:"TYPE"`

	Tags bool `yaml:"tags" name:"tags" help:"Set the metadata of our record sets from the annotation azure-tags, and remove their other metadata."`

	Auth Auth `yaml:"auth" embed:"" prefix:"auth-"`

	Cloud     string          `yaml:"cloud"     name:"cloud"     env:"AZURE_ENVIRONMENT"    help:"AzurePublic, AzureChina, AzureUSGovernment, or Custom with endpoint and authority." placeholder:"NAME"`
	Endpoint  string          `yaml:"endpoint"  name:"endpoint"  help:"URL of Azure Resource Manager, when it is not the cloud's." placeholder:"URL"`
	Authority string          `yaml:"authority" name:"authority" env:"AZURE_AUTHORITY_HOST" help:"URL of the authority that issues tokens, when it is not the cloud's." placeholder:"URL"`
	Audience  string          `yaml:"audience"  name:"audience"  help:"Audience of the tokens, when it is not the cloud's; default in a custom cloud: endpoint." placeholder:"URL"`
	TLS       clienttls.Files `yaml:"tls" embed:"" prefix:"tls-"`

	Timeout    time.Duration `yaml:"timeout"    name:"timeout"     help:"Longest wait for one answer." default:"10s"`
	DefaultTTL time.Duration `yaml:"defaultTTL" name:"default-ttl" help:"TTL of records that specify none." default:"5m"`
	Cache      time.Duration `yaml:"cache"      name:"cache"       help:"How long a listing of a zone is used again; 0s: not at all. By default, from 75s for one small zone to 19m for large or many ones." placeholder:"TIME" automatic:""`
	ZoneCache  time.Duration `yaml:"zoneCache"  name:"zone-cache"  help:"How long the list of zones is used again. By default, 5m to discover zones, and 20m for a known zone." placeholder:"TIME"`

	// The default rate limits are Azure Resource Manager's for one principal and subscription: buckets of 250 reads, 200 writes and 200
	// deletes, refilled by 25, 10 and 10 a second ("Understand how Azure Resource Manager throttles requests"). Its buckets begin to fill half
	// a round trip after ours.
	Concurrency     int `yaml:"concurrency"     name:"concurrency"       help:"Changes made at the same time." default:"16"`
	ReadsPerSecond  int `yaml:"readsPerSecond"  name:"reads-per-second"  help:"Reads a second in a subscription, after the burst; -1: no limit." default:"25"`
	WritesPerSecond int `yaml:"writesPerSecond" name:"writes-per-second" help:"Writes, and as many deletes, a second in a subscription, after the burst; -1: no limit." default:"10"`
	Burst           int `yaml:"burst"           name:"burst"             help:"Requests of each sort that may be sent at once after a pause." default:"190"`
	// "Azure subscription and service limits": records per record set.
	MaxRecords int `yaml:"maxRecords"      name:"max-records"       help:"Most values in one record set; Azure raises it on request." default:"20"`
}

// Auth contains the credentials. Missing ones are read from the environment variables of Azure's own tools.
type Auth struct {
	Method                    string `yaml:"method"                    name:"method"                      help:"workloadIdentity, managedIdentity, clientSecret or clientCertificate; default: what the settings below tell." placeholder:"METHOD"`
	TenantID                  string `yaml:"tenantID"                  name:"tenant-id"                   env:"AZURE_TENANT_ID" help:"Tenant of the workload identity or service principal." placeholder:"ID"`
	ClientID                  string `yaml:"clientID"                  name:"client-id"                   env:"AZURE_CLIENT_ID" help:"Client id of the workload identity or service principal." placeholder:"ID"`
	ClientSecret              string `yaml:"clientSecret"              name:"client-secret"               env:"AZURE_CLIENT_SECRET" help:"Secret of the service principal." placeholder:"SECRET"`
	ClientSecretFile          string `yaml:"clientSecretFile"          name:"client-secret-file"          help:"File with the secret of the service principal." placeholder:"FILE"`
	ClientCertificateFile     string `yaml:"clientCertificateFile"     name:"client-certificate-file"     env:"AZURE_CLIENT_CERTIFICATE_PATH" help:"Certificate and key of the service principal, in PEM or PKCS #12." placeholder:"FILE"`
	ClientCertificatePassword string `yaml:"clientCertificatePassword" name:"client-certificate-password" env:"AZURE_CLIENT_CERTIFICATE_PASSWORD" help:"Password of that file." placeholder:"PASSWORD"`
	TokenFile                 string `yaml:"tokenFile"                 name:"token-file"                  env:"AZURE_FEDERATED_TOKEN_FILE" help:"File with the service account's token, for workload identity." placeholder:"FILE"`
	ManagedIdentityClientID   string `yaml:"managedIdentityClientID"   name:"managed-identity-client-id"  env:"MANAGED_IDENTITY_CLIENT_ID" help:"Client id of a user-assigned managed identity; default: the machine's own." placeholder:"ID"`
}

// The ways to authenticate.
const (
	workloadIdentity  = "workloadIdentity"
	managedIdentity   = "managedIdentity"
	clientSecret      = "clientSecret"
	clientCertificate = "clientCertificate"
)

// HasOnlyPublicZones reports whether the settings exclude the zones of Private DNS.
func (c Config) HasOnlyPublicZones() bool { return c.Type == string(public) }

// HasOnlyPrivateZones reports whether the settings exclude the zones of Azure DNS.
func (c Config) HasOnlyPrivateZones() bool {
	isPublic := func(id string) bool {
		z, _ := parseZoneID(id) // Validate reports the error
		return z.kind == public
	}
	return c.Type == string(private) || len(c.Subscriptions) == 0 && !slices.ContainsFunc(c.Zones, isPublic)
}

// Places identifies where the zones are. Views with a common place publish into the same zones.
func (c Config) Places() []string {
	return []string{fmt.Sprintf("%q", []any{
		c.Cloud, c.Endpoint, c.Type, c.Subscriptions, c.ResourceGroups, c.Zones, c.Auth.ClientID, c.Auth.ManagedIdentityClientID,
	})}
}

// FindsZones marks that the backend implements backend.ZoneFinder.
func (Config) FindsZones() {}

// Validate reports every wrong setting as a *setting.Error. It reads no files and does no network I/O.
func (c Config) Validate() error {
	var errs setting.Errors
	if len(c.Subscriptions) == 0 && len(c.Zones) == 0 {
		errs.Add("subscriptions", "", "must contain the ID of a subscription, unless zones has the IDs of zones")
	}
	errs = append(errs, setting.Under("tls", c.TLS.Validate()))
	for i, s := range c.Subscriptions {
		if s == "" || strings.ContainsAny(s, "/ ") {
			errs.Add(fmt.Sprintf("subscriptions[%d]", i), s, "must be the ID of a subscription, for example 00000000-0000-0000-0000-000000000000")
		}
	}
	for i, g := range c.ResourceGroups {
		if g == "" || strings.ContainsAny(g, "/ ") {
			errs.Add(fmt.Sprintf("resourceGroups[%d]", i), g, "must be the name of a resource group")
		}
	}
	if c.Type != "" && c.Type != string(public) && c.Type != string(private) {
		errs.Add("type", c.Type, "must be public or private")
	}
	errs = append(errs, c.validateZones(), c.validateCloud(), setting.Under("auth", c.Auth.validate()), c.validateNumbers())
	return errors.Join(errs...)
}

// validateZones checks that the IDs identify zones with different names.
func (c Config) validateZones() error {
	var errs setting.Errors
	seen := map[string]bool{}
	for i, id := range c.Zones {
		field := fmt.Sprintf("zones[%d]", i)
		z, err := parseZoneID(id)
		switch {
		case err != nil:
			errs.Add(field, id, err.Error())
		case c.Type != "" && string(z.kind) != c.Type:
			errs.Add(field, id, "is a "+string(z.kind)+" zone, but type says "+c.Type)
		case seen[z.name]:
			errs.Add(field, id, "must be the only zone with its name; an earlier zone is also named "+z.name)
		default:
			seen[z.name] = true
		}
	}
	return errors.Join(errs...)
}

func (c Config) validateCloud() error {
	var errs setting.Errors
	name, err := cloudName(c.Cloud)
	errs = append(errs, err)
	for field, value := range map[string]string{"endpoint": c.Endpoint, "authority": c.Authority} {
		if value != "" && !isHTTPS(value) {
			errs.Add(field, value, "must be an https:// URL: tokens are only sent over HTTPS")
		} else if value == "" && name == customCloud {
			errs.Add(field, "", "is missing; a custom cloud has none of its own")
		}
	}
	return errors.Join(errs...)
}

// isHTTPS reports whether s is an HTTPS URL without credentials.
func isHTTPS(s string) bool {
	u, err := url.Parse(s)
	return err == nil && u.Scheme == "https" && u.Host != "" && u.User == nil
}

func (a Auth) validate() error {
	var errs setting.Errors
	switch a.Method {
	case "", workloadIdentity, managedIdentity, clientSecret, clientCertificate: // valid
	default:
		errs.Add("method", a.Method, "must be workloadIdentity, managedIdentity, clientSecret or clientCertificate")
	}
	if a.ClientSecret != "" && a.ClientSecretFile != "" {
		errs.Add("clientSecretFile", a.ClientSecretFile, "set either clientSecret or clientSecretFile, not both")
	}
	if a.ClientCertificatePassword != "" && a.ClientCertificateFile == "" {
		errs.Add("clientCertificateFile", "", "must be set, because clientCertificatePassword is set")
	}
	return errors.Join(errs...)
}

func (c Config) validateNumbers() error {
	var errs setting.Errors
	errs.CheckDurations(map[string]time.Duration{"timeout": c.Timeout, "cache": c.Cache, "zoneCache": c.ZoneCache})
	errs.CheckTTL("defaultTTL", c.DefaultTTL)
	if c.Concurrency < 0 || c.Concurrency > 256 {
		errs.Add("concurrency", c.Concurrency, "must be from 1 to 256, for example 16")
	}
	for _, n := range []struct {
		field string
		value int
	}{{"readsPerSecond", c.ReadsPerSecond}, {"writesPerSecond", c.WritesPerSecond}} {
		if n.value < -1 {
			errs.Add(n.field, n.value, "must be a number of requests, or -1 for no limit")
		}
	}
	if c.Burst < 0 {
		errs.Add("burst", c.Burst, "must be a number of requests, for example 190")
	}
	if c.MaxRecords < 0 {
		errs.Add("maxRecords", c.MaxRecords, "must be a number of values, for example 20")
	}
	return errors.Join(errs...)
}
