package azuredns

import (
	"cmp"
	"context"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/internal/textfile"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
)

// fromEnvironment reads missing settings from the variables that Azure's tools and the webhook for workload identity use.
func (c Config) fromEnvironment(getenv func(string) string) Config {
	a := &c.Auth
	for name, field := range map[string]*string{
		"AZURE_TENANT_ID":               &a.TenantID,
		"AZURE_CLIENT_ID":               &a.ClientID,
		"AZURE_CLIENT_CERTIFICATE_PATH": &a.ClientCertificateFile,
		"AZURE_FEDERATED_TOKEN_FILE":    &a.TokenFile,
		"AZURE_AUTHORITY_HOST":          &c.Authority,
	} {
		*field = cmp.Or(*field, getenv(name))
	}
	if a.ClientSecret == "" && a.ClientSecretFile == "" {
		a.ClientSecret = getenv("AZURE_CLIENT_SECRET")
	}
	// The password in the environment only belongs to the certificate that the environment names.
	if a.ClientCertificatePassword == "" && a.ClientCertificateFile == getenv("AZURE_CLIENT_CERTIFICATE_PATH") {
		a.ClientCertificatePassword = getenv("AZURE_CLIENT_CERTIFICATE_PASSWORD")
	}
	return c
}

// method returns how to authenticate: the configured method, or the first that has its settings.
func (a Auth) method() string {
	switch {
	case a.Method != "":
		return a.Method
	case a.ClientSecret != "" || a.ClientSecretFile != "":
		return clientSecret
	case a.ClientCertificateFile != "":
		return clientCertificate
	case a.ManagedIdentityClientID != "":
		return managedIdentity
	case a.TokenFile != "":
		return workloadIdentity
	}
	return managedIdentity
}

// identity implements azcore.TokenCredential with the current content of the files.
type identity struct {
	*clienttls.Followed[azcore.TokenCredential]
}

// identity returns the credentials. It reads the files, to report mistakes at once.
func (a Auth) identity(options azcore.ClientOptions, customAuthority bool) (identity, error) {
	load := func() (azcore.TokenCredential, error) { return a.credential(options, customAuthority) }
	i := identity{clienttls.Follow(load, a.ClientSecretFile, a.ClientCertificateFile, a.TokenFile)}
	_, err := i.Now()
	return i, err
}

// GetToken implements azcore.TokenCredential.
func (i identity) GetToken(ctx context.Context, o policy.TokenRequestOptions) (azcore.AccessToken, error) {
	current, err := i.Now()
	if err != nil {
		return azcore.AccessToken{}, &fileError{err}
	}
	return current.GetToken(ctx, o)
}

// fileError is an error about a file that was valid at startup.
type fileError struct{ error }

// Unwrap returns the cause.
func (e *fileError) Unwrap() error { return e.error }

// credential returns the SDK's credential for the current content of the files.
func (a Auth) credential(options azcore.ClientOptions, customAuthority bool) (azcore.TokenCredential, error) {
	method := a.method()
	if method != managedIdentity {
		if a.TenantID == "" {
			return nil, &setting.Error{Field: "auth.tenantID", Want: "is missing (or AZURE_TENANT_ID); " + method + " needs it"}
		}
		if a.ClientID == "" {
			return nil, &setting.Error{Field: "auth.clientID", Want: "is missing (or AZURE_CLIENT_ID); " + method + " needs it"}
		}
	}

	switch method {
	case clientSecret:
		return a.secretCredential(options, customAuthority)
	case clientCertificate:
		return a.certificateCredential(options, customAuthority)
	case workloadIdentity:
		if a.TokenFile == "" {
			return nil, &setting.Error{Field: "auth.tokenFile", Want: "is missing (or AZURE_FEDERATED_TOKEN_FILE); " +
				"does the pod have the label azure.workload.identity/use: \"true\"?"}
		}
		return azidentity.NewWorkloadIdentityCredential(&azidentity.WorkloadIdentityCredentialOptions{
			ClientOptions: options, ClientID: a.ClientID, TenantID: a.TenantID, TokenFilePath: a.TokenFile,
			DisableInstanceDiscovery: customAuthority,
		})
	}
	o := &azidentity.ManagedIdentityCredentialOptions{ClientOptions: options}
	if id := cmp.Or(a.ManagedIdentityClientID, a.ClientID); id != "" {
		o.ID = azidentity.ClientID(id)
	}
	return azidentity.NewManagedIdentityCredential(o)
}

func (a Auth) secretCredential(options azcore.ClientOptions, customAuthority bool) (azcore.TokenCredential, error) {
	clientSecret := a.ClientSecret
	if a.ClientSecretFile != "" {
		b, err := secret.ReadFile(a.ClientSecretFile)
		if err != nil {
			return nil, &setting.Error{Field: "auth.clientSecretFile", Value: a.ClientSecretFile, Want: "must be a readable file: " + err.Error()}
		}
		clientSecret = strings.TrimRight(string(b), "\r\n")
	}
	if clientSecret == "" {
		return nil, &setting.Error{Field: "auth.clientSecret", Want: "is missing (or AZURE_CLIENT_SECRET, or auth.clientSecretFile)"}
	}
	return azidentity.NewClientSecretCredential(a.TenantID, a.ClientID, clientSecret, &azidentity.ClientSecretCredentialOptions{
		ClientOptions: options, DisableInstanceDiscovery: customAuthority,
	})
}

func (a Auth) certificateCredential(options azcore.ClientOptions, customAuthority bool) (azcore.TokenCredential, error) {
	wrong := func(want string) error {
		return &setting.Error{Field: "auth.clientCertificateFile", Value: a.ClientCertificateFile, Want: want}
	}
	if a.ClientCertificateFile == "" {
		return nil, wrong("is missing (or AZURE_CLIENT_CERTIFICATE_PATH)")
	}
	b, err := textfile.Raw(a.ClientCertificateFile)
	if err != nil {
		return nil, wrong("must be a readable file: " + err.Error())
	}
	certificates, key, err := azidentity.ParseCertificates(b, []byte(a.ClientCertificatePassword))
	if err != nil {
		return nil, wrong("must be a certificate and its key in PEM or PKCS #12: " + err.Error())
	}
	return azidentity.NewClientCertificateCredential(a.TenantID, a.ClientID, certificates, key, &azidentity.ClientCertificateCredentialOptions{
		ClientOptions: options, DisableInstanceDiscovery: customAuthority,
	})
}
