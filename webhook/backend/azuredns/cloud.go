package azuredns

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// The clouds, as cloudName returns them.
const (
	publicCloud     = "AzurePublic"
	chinaCloud      = "AzureChina"
	governmentCloud = "AzureUSGovernment"
	customCloud     = "Custom"
)

// cloudName returns the SDK's name of a cloud. s can also be the name in Azure's older tools and external-dns ("AzurePublicCloud",
// "AZURESTACKCLOUD"), or "".
func cloudName(s string) (string, error) {
	if s == "" {
		return "", nil
	}
	switch strings.TrimSuffix(strings.TrimPrefix(strings.ToLower(s), "azure"), "cloud") {
	case "public", "": // nothing is left of "AzureCloud"
		return publicCloud, nil
	case "china":
		return chinaCloud, nil
	case "usgovernment", "government":
		return governmentCloud, nil
	case "custom", "stack":
		return customCloud, nil
	}
	return "", &setting.Error{Field: "cloud", Value: s, Want: "must be AzurePublic, AzureChina, AzureUSGovernment or Custom"}
}

// cloudSettings is the cloud that contains the zones.
type cloudSettings struct {
	name            string
	configuration   cloud.Configuration
	customAuthority bool // the SDK does not know the authority, and must not look it up at a known authority (instance discovery)
}

// cloudSettings returns the configured cloud. The default is the cloud of the authority, which workload identity sets, or else the public
// cloud.
func (c Config) cloudSettings() (cloudSettings, error) {
	name, err := cloudName(c.Cloud)
	if err != nil {
		return cloudSettings{}, err
	}
	name = cmp.Or(name, cloudOf(c.Authority))
	defaults := defaultsOf(name)

	authority := defaults.ActiveDirectoryAuthorityHost
	overridesAuthority := c.Authority != "" && hostOf(c.Authority) != hostOf(authority)
	if overridesAuthority {
		authority = c.Authority
	}

	manager := defaults.Services[cloud.ResourceManager]
	manager.Endpoint = cmp.Or(c.Endpoint, manager.Endpoint)
	manager.Audience = cmp.Or(c.Audience, manager.Audience, manager.Endpoint)

	return cloudSettings{
		name: name,
		configuration: cloud.Configuration{
			ActiveDirectoryAuthorityHost: authority,
			Services:                     map[cloud.ServiceName]cloud.ServiceConfiguration{cloud.ResourceManager: manager},
		},
		customAuthority: overridesAuthority && !isKnownAuthority(authority),
	}, nil
}

// defaultsOf returns the SDK's URLs for a cloud. A custom cloud has none.
func defaultsOf(name string) cloud.Configuration {
	switch name {
	case chinaCloud:
		return cloud.AzureChina
	case governmentCloud:
		return cloud.AzureGovernment
	case publicCloud:
		return cloud.AzurePublic
	}
	return cloud.Configuration{}
}

// isKnownAuthority reports whether an authority is that of the public cloud or of a national one.
func isKnownAuthority(authority string) bool {
	switch cloudOf(authority) {
	case chinaCloud, governmentCloud:
		return true
	}
	return hostOf(authority) == hostOf(cloud.AzurePublic.ActiveDirectoryAuthorityHost)
}

// cloudOf returns the cloud of an authority. Unknown authorities belong to the public cloud.
func cloudOf(authority string) string {
	switch hostOf(authority) {
	case hostOf(cloud.AzureChina.ActiveDirectoryAuthorityHost), "login.partner.microsoftonline.cn":
		return chinaCloud
	case hostOf(cloud.AzureGovernment.ActiveDirectoryAuthorityHost):
		return governmentCloud
	}
	return publicCloud
}

func hostOf(authority string) string {
	u, err := url.Parse(authority)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Host)
}

// transport returns the transport for requests to Azure. Like the SDK's transport, it uses the proxies of the environment.
func (c Config) transport() (*clienttls.Transport, error) {
	t, err := c.TLS.Transport(&http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		ForceAttemptHTTP2:   true,
		MaxIdleConnsPerHost: c.Concurrency,
		IdleConnTimeout:     defaultIdle,
		TLSHandshakeTimeout: c.Timeout,
	})
	return t, setting.Under("tls", err)
}
