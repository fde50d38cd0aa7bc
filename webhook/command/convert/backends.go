package convert

import (
	"cmp"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/webhook/dryrun/release"
)

// An instance is one external-dns that is converted. Its take methods return the value of a flag or variable and remove it, so that the
// rest can be reported. b is always the settings of the new backend; b.set ignores empty values.

// convertProvider returns the backend of the instance's view.
func (in *instance) convertProvider() (kind string, b tree) {
	kind, b = in.convertBackend()
	in.convertInterval(kind, b)
	if kind != "chain" { // with chain, the provider runs in another container than the webhook
		in.convertEnvironment()
	}
	in.rejectRemainingProviderFlags(kind)
	return kind, b
}

// convertBackend returns the kind and the settings of the backend that replaces the instance's provider.
func (in *instance) convertBackend() (kind string, b tree) {
	switch in.provider {
	case "rfc2136":
		return "rfc2136", in.rfc2136()
	case "coredns", "skydns":
		return "etcd", in.etcd()
	case "aws":
		return "route53", in.route53()
	case "google":
		return "clouddns", in.cloudDNS()
	case "azure", "azure-dns", "azure-private-dns":
		return "azuredns", in.azureDNS()
	case "gandi":
		return "gandi", in.gandi()
	case "inmemory":
		return "memory", tree{}
	case "webhook":
		return "chain", in.convertSidecar()
	default:
		return "chain", in.convertBuiltInProvider()
	}
}

// rejectRemainingProviderFlags removes and reports the provider's flags that affect records, and that the backend has not taken.
func (in *instance) rejectRemainingProviderFlags(kind string) {
	flagsOfProvider := "^" + regexp.QuoteMeta(in.cloud()) + "-|^zone-id-filter$|^ETCD_TLS_"
	for _, flag := range in.flagsMatching(flagsOfProvider) {
		if !slices.Contains(in.flagsMatching(unneededFlags), flag) {
			in.problem("Backend %s has no setting for %s. See its page in docs/backends.md for what it does instead.", kind, spelled(flag))
			delete(in.flags, flag)
		}
	}
}

// cacheFor returns the time between the listings of an instance. It returns "" for external-dns's default, which needs no setting.
func cacheFor(interval, providerCacheTime string) string {
	synchronizesEvery, _ := time.ParseDuration(interval) // external-dns does not start with an invalid duration
	cachesFor, _ := time.ParseDuration(providerCacheTime)
	switch {
	case cachesFor > synchronizesEvery:
		return providerCacheTime
	case synchronizesEvery == time.Minute:
		return ""
	}
	return interval
}

// convertInterval makes the release send no more periodic requests than the instance did.
func (in *instance) convertInterval(kind string, b tree) {
	interval := cmp.Or(in.take("interval"), "1m")
	hasCacheSetting := !slices.Contains([]string{"rfc2136", "etcd", "memory"}, kind)
	if hasCacheSetting {
		b.set("cache", cacheFor(interval, in.take("provider-cache-time")))
	}
	if kind == "route53" || kind == "azuredns" {
		b.set("zoneCache", in.take(in.cloud()+"-zones-cache-duration"))
	}
	polls := in.storesOwnersElsewhere() || slices.Contains(in.sources, "skipper-routegroup")
	if polls { // each synchronization sends requests that bypass the webhook and its cache
		in.values.set("externalDNS.interval", interval)
		in.values.set("externalDNS.events", in.takeSwitch("events"))
	}
}

func (in *instance) rfc2136() tree {
	b := tree{}
	port := cmp.Or(in.take("rfc2136-port"), "53")
	hosts := in.takeAll("rfc2136-host")
	for _, host := range hosts {
		b.add("servers", net.JoinHostPort(host, port))
	}
	in.take("rfc2136-load-balancing-strategy") // only removes the flag
	if len(hosts) > 1 {
		in.problem("external-dns writes to one --rfc2136-host, and the webhook to all servers. Keep only one if they replicate the zones.")
	}

	if in.takeSwitch("rfc2136-gss-tsig") {
		b.set("gssTSIG.enabled", true)
		b.set("gssTSIG.realm", in.take("rfc2136-kerberos-realm"))
		b.set("gssTSIG.username", in.take("rfc2136-kerberos-username"))
		b.set("gssTSIG.passwordFile", in.takeCredential("rfc2136-kerberos-password"))
		in.note("If the servers are domain controllers, set activeDirectory (docs/backends/rfc2136.md).")
	} else if !in.takeSwitch("rfc2136-insecure") {
		b.set("tsig.name", in.take("rfc2136-tsig-keyname"))
		b.set("tsig.algorithm", in.take("rfc2136-tsig-secret-alg"))
		b.set("tsig.secretFile", in.takeCredential("rfc2136-tsig-secret"))
	}
	if in.takeSwitch("rfc2136-use-tls") {
		b.set("tls.enabled", true)
		in.convertTLS(b, "tls-ca", "tls-client-cert", "tls-client-cert-key")
	}
	if cmp.Or(in.take("rfc2136-axfr"), in.take("rfc2136-tsig-axfr")) != "true" {
		in.prepare("Allow the key of %s to transfer its zones. The webhook reads them before it writes.", in.object)
	}

	ttl := in.take("rfc2136-min-ttl")
	b.set("minTTL", ttl)
	b.set("defaultTTL", cmp.Or(ttl, "1s")) // external-dns has 0, which the webhook does not allow
	return b
}

func (in *instance) convertTLS(b tree, ca, certificate, key string) {
	b.set("tls.caFile", in.pathInWebhook(in.take(ca)))
	b.set("tls.certFile", in.pathInWebhook(in.take(certificate)))
	b.set("tls.keyFile", in.pathInWebhook(in.take(key)))
}

func (in *instance) etcd() tree {
	b := tree{"endpoints": strings.Split(cmp.Or(in.take("ETCD_URLS"), "http://localhost:2379"), ",")}
	b.set("prefix", strings.TrimSuffix(in.take("coredns-prefix"), "/"))
	b.set("username", in.take("ETCD_USERNAME"))
	b.set("passwordFile", in.takeCredential("ETCD_PASSWORD"))
	b.set("tls.serverName", in.take("ETCD_TLS_SERVER_NAME"))
	in.convertTLS(b, "ETCD_CA_FILE", "ETCD_CERT_FILE", "ETCD_KEY_FILE")
	return b
}

func (in *instance) gandi() tree {
	b := tree{}
	b.set("personalAccessTokenFile", in.takeCredential("GANDI_PAT"))
	b.set("apiKeyFile", in.takeCredential("GANDI_KEY"))
	b.set("sharingID", in.take("GANDI_SHARING_ID"))
	b.set("defaultTTL", "10m")
	return b
}

func (in *instance) route53() tree {
	b := tree{}
	b.set("zoneIDs", in.takeAll("zone-id-filter"))
	b.set("listZones", b["zoneIDs"] != nil) // the policy of external-dns does not allow to get a zone by its ID
	b.set("zoneType", in.take("aws-zone-type"))
	b.set("zoneTags", in.takeAll("aws-zone-tags"))
	b.set("roles", in.takeAll("aws-assume-role"))
	b.set("preferCNAME", in.takeSwitch("aws-prefer-cname"))
	b.set("ignoreTargetHealth", in.take("aws-evaluate-target-health") == "false")
	if len(in.flags["aws-profile"]) == 1 { // the backend has one profile; several remain in the flags, and are reported
		b.set("profile", in.take("aws-profile"))
	}
	if in.take("aws-assume-role-external-id") != "" {
		in.problem("--aws-assume-role-external-id is not printed. Set it as externalID in the backend of view %s.", in.name)
	}
	role := in.convertIdentity("aws.roleArn", "eks.amazonaws.com/role-arn")
	roleOfPod := in.values.get("identity.aws.roleArn") // that of the first instance with a role
	if role != "" && role != roleOfPod {
		b["webIdentity"] = tree{"role": role, "tokenFile": "/var/run/secrets/eks.amazonaws.com/serviceaccount/token"}
	}
	return b
}

func (in *instance) cloudDNS() tree {
	b := tree{}
	b.set("projects", in.takeAll("google-project"))
	b.set("visibility", in.take("google-zone-visibility"))
	b.set("managedZones", in.takeAll("zone-id-filter"))
	b.set("credentialsFile", in.pathInWebhook(in.take("GOOGLE_APPLICATION_CREDENTIALS")))
	if b["credentialsFile"] != nil {
		return b
	}
	account := in.convertIdentity("google.serviceAccount", "iam.gke.io/gcp-service-account")
	if used := in.values.get("identity.google.serviceAccount"); account != "" && account != used {
		in.problem("A pod has only one Google service account. Give %s the roles of %s, or %s.", used, account, ownRelease)
	}
	return b
}

// azureFile is the content of azure.json.
type azureFile struct {
	Cloud, TenantID, SubscriptionID, ResourceGroup, AADClientID, AADClientSecret, UserAssignedIdentityID string
	ResourceManagerEndpoint, ResourceManagerAudience, ActiveDirectoryAuthorityHost                       string
	UseManagedIdentityExtension, UseWorkloadIdentityExtension                                            bool
}

func (in *instance) azureDNS() tree {
	b := tree{"type": "public"}
	f := in.takeAzureFile()
	if in.provider == "azure-private-dns" {
		b.set("type", "private")
	}
	// Fields turns a value into a list, and "" into an empty one.
	b.set("subscriptions", strings.Fields(cmp.Or(in.take("azure-subscription-id"), f.SubscriptionID)))
	b.set("resourceGroups", strings.Fields(cmp.Or(in.take("azure-resource-group"), f.ResourceGroup)))
	b.set("tags", b["type"] == "public" && !in.Before(22)) // since external-dns v0.22

	// The backend needs complete resource IDs. A filter with a partial ID remains in the flags, and is reported.
	isPartial := func(id string) bool { return !strings.HasPrefix(id, "/subscriptions/") }
	if ids := in.peek("zone-id-filter"); ids != nil && !slices.ContainsFunc(ids, isPartial) {
		b["zones"] = in.takeAll("zone-id-filter")
		delete(b, "subscriptions") // no other zones are searched
		delete(b, "resourceGroups")
	}

	b.set("cloud", strings.Replace(f.Cloud, "AzureStackCloud", "Custom", 1))
	b.set("endpoint", f.ResourceManagerEndpoint)
	b.set("audience", f.ResourceManagerAudience)
	b.set("authority", f.ActiveDirectoryAuthorityHost)
	in.convertAzureAuth(b, f)
	return b
}

// convertAzureAuth sets how the backend logs in.
func (in *instance) convertAzureAuth(b tree, f azureFile) {
	managedClientID := cmp.Or(in.take("azure-user-assigned-identity-client-id"), f.UserAssignedIdentityID)
	switch {
	case f.AADClientSecret != "" && !strings.EqualFold(f.AADClientSecret, "msi"): // "msi" stands for a managed identity
		file := in.mountKey(in.ensureSecret("aadClientSecret", f.AADClientSecret).SecretKeyRef)
		b["auth"] = tree{"method": "clientSecret", "tenantID": f.TenantID, "clientID": f.AADClientID, "clientSecretFile": file}
	case f.UseManagedIdentityExtension && !f.UseWorkloadIdentityExtension:
		b.set("auth.method", "managedIdentity")
		b.set("auth.managedIdentityClientID", managedClientID)
	default:
		b.set("auth.method", "workloadIdentity")
		b.set("auth.tenantID", f.TenantID)
		b.set("auth.clientID", cmp.Or(f.AADClientID, in.convertIdentity("azure.clientId", "azure.workload.identity/client-id")))
		if in.values.get("identity.azure.clientId") == nil {
			in.values.set("identity.azure.clientId", f.AADClientID)
		}
	}
}

// takeAzureFile reads azure.json, and removes its mount.
func (in *instance) takeAzureFile() (f azureFile) {
	name := cmp.Or(in.take("azure-config-file"), "/etc/kubernetes/azure.json")
	_ = yaml.Unmarshal([]byte(in.readFile(name)), &f) // the error could quote the client secret
	in.Container.VolumeMounts = slices.DeleteFunc(in.Container.VolumeMounts, func(mount corev1.VolumeMount) bool {
		_, isMounted := release.PathInVolume(mount, name)
		return isMounted
	})
	if f == (azureFile{}) {
		in.problem("%s cannot be read. Set subscriptions, resourceGroups and auth in view %s (docs/backends/azuredns.md).", name, in.name)
	}
	return f
}
