package azuredns

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"

	"github.com/spokedns/spokedns/webhook/clienttls"
	"github.com/spokedns/spokedns/webhook/setting"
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
	switch strings.TrimSuffix(strings.TrimPrefix(strings.ToLower(s), "azure"), "cloud") {
	case "public":
		return publicCloud, nil
	case "china":
		return chinaCloud, nil
	case "usgovernment", "government":
		return governmentCloud, nil
	case "custom", "stack":
		return customCloud, nil
	case "":
		if s == "" {
			return "", nil
		}
		return publicCloud, nil // for example "AzureCloud"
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
	var known cloud.Configuration
	switch name {
	case chinaCloud:
		known = cloud.AzureChina
	case governmentCloud:
		known = cloud.AzureGovernment
	case publicCloud:
		known = cloud.AzurePublic
	}

	settings := cloudSettings{name: name, configuration: cloud.Configuration{ActiveDirectoryAuthorityHost: known.ActiveDirectoryAuthorityHost}}
	if c.Authority != "" && hostOf(c.Authority) != hostOf(known.ActiveDirectoryAuthorityHost) {
		settings.configuration.ActiveDirectoryAuthorityHost = c.Authority
		isNational := cloudOf(c.Authority) != publicCloud
		isPublic := hostOf(c.Authority) == hostOf(cloud.AzurePublic.ActiveDirectoryAuthorityHost)
		settings.customAuthority = !isNational && !isPublic
	}

	manager := known.Services[cloud.ResourceManager]
	manager.Endpoint = cmp.Or(c.Endpoint, manager.Endpoint)
	manager.Audience = cmp.Or(c.Audience, manager.Audience, manager.Endpoint)
	settings.configuration.Services = map[cloud.ServiceName]cloud.ServiceConfiguration{cloud.ResourceManager: manager}
	return settings, nil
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
