package clouddns

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cloud.google.com/go/compute/metadata"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
	"google.golang.org/api/dns/v1"

	"github.com/spokedns/spokedns/internal/secret"
)

// source returns the file with the credentials, and the setting that names it, in the order of Google's tools. Both are "" for
// the metadata server.
func (t *tokens) source() (setting, file string) {
	const variable = "GOOGLE_APPLICATION_CREDENTIALS"
	if t.file != "" {
		return "credentialsFile", t.file
	}
	if file := os.Getenv(variable); file != "" {
		return variable, file
	}
	home := cmp.Or(os.Getenv("HOME"), "/")
	folder := cmp.Or(os.Getenv("APPDATA"), filepath.Join(home, ".config"))
	file = filepath.Join(folder, "gcloud", "application_default_credentials.json")
	if _, err := os.Stat(file); err == nil {
		return "gcloud's file", file
	}
	return "", ""
}

// credentials reads the file or the metadata server.
func (t *tokens) credentials(ctx context.Context) (*google.Credentials, error) {
	if setting, file := t.source(); file != "" {
		creds, err := fromFile(ctx, setting, file)
		if err != nil {
			return nil, &credentialsError{err}
		}
		return creds, nil
	}

	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	creds, err := fromMetadata(ctx)
	if err == nil {
		return creds, nil
	}
	err = fmt.Errorf("no credentialsFile is set, and the metadata server of Google Cloud gives no credentials: %w", err)
	if isRefusedByMetadata(err) {
		return nil, &credentialsError{err}
	}
	return nil, err
}

// isRefusedByMetadata reports whether the metadata server has responded, but denies the request or has no credentials.
func isRefusedByMetadata(err error) bool {
	if refusal, ok := errors.AsType[*metadata.Error](err); ok && refusal.Code <= http.StatusForbidden {
		return true
	}
	return errors.As(err, new(metadata.NotDefinedError))
}

// fromMetadata requests a token from the metadata server. That server often starts after the pod, and package google would remember for
// ever that there was no metadata server (googleapis/google-cloud-go#14349).
func fromMetadata(ctx context.Context) (*google.Credentials, error) {
	project, err := metadata.GetWithContext(ctx, "project/project-id")
	if err != nil {
		return nil, err
	}
	scope := url.QueryEscape(dns.NdevClouddnsReadwriteScope)
	text, err := metadata.GetWithContext(ctx, "instance/service-accounts/default/token?scopes="+scope)
	if err != nil {
		return nil, err
	}
	token := &oauth2.Token{}
	if json.Unmarshal([]byte(text), token) != nil || token.AccessToken == "" {
		return nil, errors.New("its response is no token")
	}
	token.Expiry = time.Now().Add(time.Duration(token.ExpiresIn) * time.Second)
	return &google.Credentials{ProjectID: strings.TrimSpace(project), TokenSource: oauth2.StaticTokenSource(token)}, nil
}

func fromFile(ctx context.Context, setting, file string) (*google.Credentials, error) {
	content, err := secret.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	var head struct {
		Type string `json:"type"`
	}
	if err := json.Unmarshal(content, &head); err != nil {
		return nil, fmt.Errorf("%s %s: must be a key file or credential configuration in JSON: %w", setting, file, err)
	}

	switch kind := google.CredentialsType(head.Type); kind {
	case google.ServiceAccount, google.ExternalAccount, google.AuthorizedUser, google.ImpersonatedServiceAccount,
		google.ExternalAccountAuthorizedUser:
		scope := dns.NdevClouddnsReadwriteScope
		if kind == google.ImpersonatedServiceAccount { // the library uses the same scope for the request to IAM
			scope = dns.CloudPlatformScope
		}
		creds, err := google.CredentialsFromJSONWithType(ctx, content, kind, scope)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", setting, file, err)
		}
		return creds, nil
	default:
		return nil, fmt.Errorf("%s %s: type %q: "+
			"must be service_account, external_account, authorized_user or impersonated_service_account", setting, file, head.Type)
	}
}
