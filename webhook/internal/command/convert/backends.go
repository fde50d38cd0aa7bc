package convert

import (
	"cmp"
	"net"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/webhook/internal/release"
)

// convertProvider sets the backend of a view.
func (in *instance) convertProvider(view tree) {
	family, _, _ := strings.Cut(in.provider, "-")
	kind, b := "chain", tree{}
	switch in.provider {
	case "rfc2136":
		kind, b = "rfc2136", in.rfc2136()
	case "coredns", "skydns":
		kind, b = "etcd", in.etcd()
	case "aws":
		kind, b = "route53", in.route53()
	case "google":
		kind, b = "clouddns", in.cloudDNS()
	case "azure", "azure-dns", "azure-private-dns":
		kind, b = "azuredns", in.azureDNS()
	case "gandi":
		kind = "gandi"
		b.set("personalAccessTokenFile", in.credentialFile("GANDI_PAT"))
		b.set("apiKeyFile", in.credentialFile("GANDI_KEY"))
		b.set("sharingID", in.value("GANDI_SHARING_ID"))
		b.set("defaultTTL", "10m")
	case "inmemory":
		kind = "memory"
	case "webhook":
		b = in.otherWebhook()
	default:
		b = in.providerOfExternalDNS()
	}
	view["backend"] = tree{kind: b}
	if !slices.Contains([]string{"rfc2136", "etcd", "memory"}, kind) { // list the zones no more often than external-dns did
		b.set("cache", cmp.Or(in.value("provider-cache-time"), in.value("interval"), "1m"))
	}
	if kind != "chain" {
		in.convertEnvironment()
	}
	for _, flag := range in.matching("^" + regexp.QuoteMeta(family) + "-|^zone-id-filter$|^ETCD_TLS_") {
		if !slices.Contains(in.matching(unneeded), flag) {
			in.problem("Backend %s has no setting for %s. See docs/backends/%[1]s.md for what it does instead.", kind, spelled(flag))
			delete(in.flags, flag)
		}
	}
}

// convertEnvironment gives the webhook's container the files and variables of the instance.
func (in *instance) convertEnvironment() {
	for _, mount := range in.Container.VolumeMounts {
		volume := in.volume(mount)
		mount.Name, volume.Name, mount.MountPath = in.name+"-"+mount.Name, in.name+"-"+mount.Name, in.file(mount.MountPath)
		in.values.add("extraVolumes", volume)
		in.values.add("extraVolumeMounts", mount)
	}
	for _, e := range in.env {
		if other := in.earlierMountAt(e.Value); other != nil && !reflect.DeepEqual(other, in.mountAt(e.Value)) {
			e.Value = in.file(e.Value)
		}
		earlier, exists := in.webhookEnv[e.Name]
		switch {
		case !regexp.MustCompile(`(?i)^(AWS_|AZURE_|GOOGLE_|SSL_CERT_|KRB5)|_PROXY$`).MatchString(e.Name):
			in.note("The variable %s is not needed.", e.Name)
		case !exists:
			in.webhookEnv[e.Name] = e
			in.values.add("webhook.env", in.printable(e))
		case !reflect.DeepEqual(e, earlier):
			in.problem("%s differs from an earlier instance. Set it in the backend of view %s (docs/configuration.md).", e.Name, in.name)
		}
	}
	if len(in.Container.EnvFrom) > 0 {
		in.problem("The objects of its envFrom cannot be read, and may have flags or credentials. Convert the Deployment in the cluster.")
	}
}

// file returns the path of an instance's file in the webhook's container. The path changes if an earlier instance mounts a volume there.
func (in *instance) file(name string) string {
	if in.earlierMountAt(name) != nil {
		return path.Join("/views", in.name, name)
	}
	return name
}

// mountedFile identifies a file independently of the path at which a container mounts it.
type mountedFile struct {
	volume corev1.VolumeSource
	path   string // in the volume
}

// mountAt returns the file that the instance mounts at a path, or nil.
func (in *instance) mountAt(name string) *mountedFile {
	for _, mount := range in.Container.VolumeMounts {
		if inVolume, isMounted := release.PathInVolume(mount, name); isMounted {
			return &mountedFile{in.volume(mount).VolumeSource, inVolume}
		}
	}
	return nil
}

// earlierMountAt returns the file that the first of the earlier instances mounts at a path, or nil.
func (in *instance) earlierMountAt(name string) *mountedFile {
	for _, earlier := range in.instances[:slices.Index(in.instances, in)] {
		if file := earlier.mountAt(name); file != nil {
			return file
		}
	}
	return nil
}

func (in *instance) rfc2136() tree {
	b, port, hosts := tree{}, cmp.Or(in.value("rfc2136-port"), "53"), in.list("rfc2136-host")
	for _, host := range hosts {
		b.add("servers", net.JoinHostPort(host, port))
	}
	if in.value("rfc2136-load-balancing-strategy"); len(hosts) > 1 {
		in.problem("external-dns writes to one --rfc2136-host, and the webhook to all servers. Keep only one if they replicate the zones.")
	}
	if in.isOn("rfc2136-gss-tsig") {
		b.set("gssTSIG.enabled", true)
		b.set("gssTSIG.realm", in.value("rfc2136-kerberos-realm"))
		b.set("gssTSIG.username", in.value("rfc2136-kerberos-username"))
		b.set("gssTSIG.passwordFile", in.credentialFile("rfc2136-kerberos-password"))
		in.note("If the servers are domain controllers, set activeDirectory (docs/backends/rfc2136.md).")
	} else if !in.isOn("rfc2136-insecure") {
		b.set("tsig.name", in.value("rfc2136-tsig-keyname"))
		b.set("tsig.algorithm", in.value("rfc2136-tsig-secret-alg"))
		b.set("tsig.secretFile", in.credentialFile("rfc2136-tsig-secret"))
	}
	if in.isOn("rfc2136-use-tls") {
		b.set("tls.enabled", true)
		in.convertTLS(b, "tls-ca", "tls-client-cert", "tls-client-cert-key")
	}
	if cmp.Or(in.value("rfc2136-axfr"), in.value("rfc2136-tsig-axfr")) != "true" {
		in.prepare("Allow the key of %s to transfer its zones. The webhook reads them before it writes.", in.object)
	}
	ttl := in.value("rfc2136-min-ttl")
	b.set("minTTL", ttl)
	if b.set("defaultTTL", cmp.Or(ttl, "1s")); ttl == "" {
		in.note("Without --rfc2136-min-ttl, its default TTL is 0. The lowest defaultTTL of the webhook is 1s.")
	}
	return b
}

func (in *instance) convertTLS(b tree, ca, certificate, key string) {
	b.set("tls.caFile", in.file(in.value(ca)))
	b.set("tls.certFile", in.file(in.value(certificate)))
	b.set("tls.keyFile", in.file(in.value(key)))
}

func (in *instance) etcd() tree {
	b := tree{"endpoints": strings.Split(cmp.Or(in.value("ETCD_URLS"), "http://localhost:2379"), ",")}
	b.set("prefix", strings.TrimSuffix(in.value("coredns-prefix"), "/"))
	b.set("username", in.value("ETCD_USERNAME"))
	b.set("passwordFile", in.credentialFile("ETCD_PASSWORD"))
	b.set("tls.serverName", in.value("ETCD_TLS_SERVER_NAME"))
	in.convertTLS(b, "ETCD_CA_FILE", "ETCD_CERT_FILE", "ETCD_KEY_FILE")
	return b
}

func (in *instance) route53() tree {
	b := tree{}
	b.set("zoneIDs", in.list("zone-id-filter"))
	b.set("zoneType", in.value("aws-zone-type"))
	b.set("zoneTags", in.list("aws-zone-tags"))
	b.set("roles", in.list("aws-assume-role"))
	b.set("preferCNAME", in.isOn("aws-prefer-cname"))
	b.set("ignoreTargetHealth", in.value("aws-evaluate-target-health") == "false")
	if len(in.flags["aws-profile"]) == 1 {
		b.set("profile", in.value("aws-profile"))
	}
	if in.value("aws-assume-role-external-id") != "" {
		in.problem("--aws-assume-role-external-id is not printed. Set it as externalID in the backend of view %s.", in.name)
	}
	if role := in.convertIdentity("aws.roleArn", "eks.amazonaws.com/role-arn"); role != "" && role != in.values.get("identity.aws.roleArn") {
		b["webIdentity"] = tree{"role": role, "tokenFile": "/var/run/secrets/eks.amazonaws.com/serviceaccount/token"}
	}
	in.prepare("If objects of %s have annotations such as aws-weight, repeat them as webhook-aws-weight.", in.object)
	return b
}

func (in *instance) cloudDNS() tree {
	b := tree{}
	b.set("projects", in.list("google-project"))
	b.set("visibility", in.value("google-zone-visibility"))
	b.set("managedZones", in.list("zone-id-filter"))
	if b.set("credentialsFile", in.file(in.value("GOOGLE_APPLICATION_CREDENTIALS"))); b["credentialsFile"] != nil {
		return b
	}
	account := in.convertIdentity("google.serviceAccount", "iam.gke.io/gcp-service-account")
	if used := in.values.get("identity.google.serviceAccount"); account != "" && account != used {
		in.prepare("Give %s the roles of %s, because a pod has only one Google service account.", used, account)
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
	b, f := tree{"type": "public"}, in.readAzureFile()
	if in.provider == "azure-private-dns" {
		b.set("type", "private")
	}
	b.set("subscriptions", strings.Fields(cmp.Or(in.value("azure-subscription-id"), f.SubscriptionID)))
	b.set("resourceGroups", strings.Fields(cmp.Or(in.value("azure-resource-group"), f.ResourceGroup)))
	b.set("cloud", strings.Replace(f.Cloud, "AzureStackCloud", "Custom", 1))
	b.set("endpoint", f.ResourceManagerEndpoint)
	b.set("audience", f.ResourceManagerAudience)
	b.set("authority", f.ActiveDirectoryAuthorityHost)
	switch managed := cmp.Or(in.value("azure-user-assigned-identity-client-id"), f.UserAssignedIdentityID); {
	case f.AADClientSecret != "" && !strings.EqualFold(f.AADClientSecret, "msi"):
		file := in.mountKey(in.inSecret("aadClientSecret", "").SecretKeyRef)
		b["auth"] = tree{"method": "clientSecret", "tenantID": f.TenantID, "clientID": f.AADClientID, "clientSecretFile": file}
	case f.UseManagedIdentityExtension && !f.UseWorkloadIdentityExtension:
		b.set("auth.method", "managedIdentity")
		b.set("auth.managedIdentityClientID", managed)
	default:
		b.set("auth.method", "workloadIdentity")
		b.set("auth.tenantID", f.TenantID)
		b.set("auth.clientID", cmp.Or(f.AADClientID, in.convertIdentity("azure.clientId", "azure.workload.identity/client-id")))
		if in.values.get("identity.azure.clientId") == nil {
			in.values.set("identity.azure.clientId", f.AADClientID)
		}
	}
	return b
}

// readAzureFile reads azure.json from its Secret, and removes its mount.
func (in *instance) readAzureFile() (f azureFile) {
	name := cmp.Or(in.value("azure-config-file"), "/etc/kubernetes/azure.json")
	in.Container.VolumeMounts = slices.DeleteFunc(in.Container.VolumeMounts, func(mount corev1.VolumeMount) bool {
		key, isMounted := release.PathInVolume(mount, name)
		if secret := in.volume(mount).Secret; isMounted && secret != nil {
			if i := slices.IndexFunc(secret.Items, func(item corev1.KeyToPath) bool { return item.Path == key }); i >= 0 {
				key = secret.Items[i].Key
			}
			data, _ := in.secret(secret.SecretName)
			_ = yaml.Unmarshal([]byte(data[key]), &f) // the error could quote the client secret
		}
		return isMounted
	})
	if f == (azureFile{}) {
		in.problem("%s cannot be read. Set subscriptions, resourceGroups and auth in view %s (docs/backends/azuredns.md).", name, in.name)
	}
	return f
}
