package commandline

import (
	"strings"
	"testing"
)

// The environment variables of the hub-and-spoke operator and of ESDDNS result in an equivalent configuration.
func TestVariablesOfReplacedOperatorsWork(t *testing.T) {
	for _, c := range []struct {
		name string
		env  map[string]string
		want []string
	}{
		{
			name: "hub and spoke on Azure",
			env: map[string]string{
				"CLOUD_PROVIDER": "azure", "CUSTOM_IP": "203.0.113.10", "CUSTOM_TTL": "300",
				"AZURE_SUBSCRIPTION_ID": "11111111-2222-3333-4444-555555555555", "AZURE_DNS_ZONE": "example.org",
				"AZURE_DNS_RESOURCE_GROUP": "dns", "MANAGED_IDENTITY_CLIENT_ID": "66666666-7777-8888-9999-000000000000",
			},
			want: []string{
				"zones:\n      - example.org", "azuredns:", "- 11111111-2222-3333-4444-555555555555", "resourceGroups:\n          - dns",
				"managedIdentityClientID: 66666666-7777-8888-9999-000000000000",
			},
		},
		{
			name: "hub and spoke on Google",
			env: map[string]string{
				"CLOUD_PROVIDER": "gcp", "CUSTOM_IP": "203.0.113.10", "GCP_PROJECT_ID": "platform-prod", "GCP_MANAGED_ZONE": "example-org",
				"GCP_DNS_ZONE": "example.org.", "GOOGLE_APPLICATION_CREDENTIALS": "/var/secrets/google/key.json",
			},
			want: []string{"zones:\n      - example.org.", "clouddns:", "- platform-prod", "- example-org"},
		},
		{
			name: "hub and spoke on AWS",
			env: map[string]string{
				"CLOUD_PROVIDER": "aws", "CUSTOM_IP": "203.0.113.10", "AWS_HOSTED_ZONE_ID": "Z0123456789ABCDEFGHIJ", "AWS_DNS_ZONE": "example.org",
				"AWS_REGION": "eu-central-1", "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "wJalrXUtnFEMI",
			},
			want: []string{"zones:\n      - example.org", "route53:", "region: eu-central-1", "- Z0123456789ABCDEFGHIJ", "AKIDEXAMPLE"},
		},
		{
			name: "ESDDNS",
			env: map[string]string{
				"BACKEND": "gandi", "API_KEY": "super-secret", "TARGET_DOMAIN_FQDN": "example.org", "RECORD_NAME_ROOT": "home",
				"RECORD_TTL": "300", "RECORD_TYPE_A": "A",
			},
			want: []string{"zones:\n      - home.example.org", "gandi:", "ttl: 5m"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for name, value := range c.env {
				t.Setenv(name, value)
			}
			got, err := configured(t)
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range c.want {
				if !strings.Contains(got, want) {
					t.Errorf("lacks %q:\n%s", want, got)
				}
			}
			for _, secret := range []string{"super-secret", "wJalrXUtnFEMI"} {
				if strings.Contains(got, secret) {
					t.Errorf("shows a secret:\n%s", got)
				}
			}
		})
	}
}

// Clusters put the variables of their cloud into every pod; they do not contradict a file.
func TestCloudVariablesDoNotConflictWithAFile(t *testing.T) {
	t.Setenv("AWS_REGION", "eu-central-1")
	t.Setenv("AZURE_CLIENT_ID", "66666666-7777-8888-9999-000000000000")
	t.Setenv("AZURE_FEDERATED_TOKEN_FILE", "/var/run/secrets/azure/tokens/azure-identity-token")
	path := configFile(t, "views: [{name: public, zones: [example.org], backend: {memory: {}}}]\n")
	if got, err := configured(t, "--config="+path); err != nil {
		t.Errorf("refused: %v\n%s", err, got)
	}
	t.Setenv("ROUTE53_REGION", "eu-central-1")
	if _, err := configured(t, "--config="+path); err == nil || !strings.Contains(err.Error(), "ROUTE53_REGION") {
		t.Errorf("got %v, want an error that ROUTE53_REGION cannot be combined with a file", err)
	}
}

// The Kerberos flags and variables have the same names as in external-dns's provider rfc2136.
func TestKerberosSettingsOfExternalDNSWork(t *testing.T) {
	given := map[string]string{
		"gss-tsig":          "true",
		"kerberos-realm":    "example.org",
		"kerberos-username": "svc-dns",
		"kerberos-password": "hush",
	}
	args := []string{"--backend=rfc2136", "--zone=example.org", "--rfc2136-servers=dc1.example.org:53"}
	want := "gssTSIG:\n          enabled: true\n          realm: example.org\n          username: svc-dns\n          password: (redacted)\n"

	var flags []string
	for name, value := range given {
		flags = append(flags, "--rfc2136-"+name+"="+value)
	}
	if got, err := configured(t, append(flags, args...)...); err != nil || !strings.Contains(got, want) {
		t.Errorf("flags: %v\n%s", err, got)
	}

	for name, value := range given {
		t.Setenv("EXTERNAL_DNS_RFC2136_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_")), value)
	}
	if got, err := configured(t, args...); err != nil || !strings.Contains(got, want) {
		t.Errorf("variables: %v\n%s", err, got)
	}
}
