package clouddns

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"cloud.google.com/go/compute/metadata"

	"github.com/spokedns/spokedns/webhook/backend"
)

// IsPublic implements backend.Audience.
func (b *Backend) IsPublic(zone string) bool { return b.service.Found(zone).visibility == public }

// Inspect implements backend.Inspector.
func (b *Backend) Inspect(ctx context.Context, zone string) (backend.Hosting, error) {
	h := backend.Hosting{Identity: b.service.client.tokens.identity(ctx)}
	m, err := b.service.Find(ctx, zone)
	h.Public = m.visibility == public
	h.Private = m.visibility == private
	if err != nil || h.Private {
		return h, err
	}
	err = b.service.client.records(ctx, m, zone, func(page []*recordSet) {
		for _, set := range page {
			if set.Type == "NS" {
				h.NameServers = set.Rrdatas
			}
		}
	})
	return h, err
}

// identity returns the account of the credentials; "" if there are none.
func (t *tokens) identity(ctx context.Context) string {
	if _, file := t.source(); file == "" {
		email, _ := metadata.EmailWithContext(ctx, "default") // "" after an error
		return email
	}
	creds, err := t.credentials(ctx)
	if err != nil {
		return ""
	}
	var file struct {
		Type, Audience string
		Email          string `json:"client_email"`
		Impersonation  string `json:"service_account_impersonation_url"`
	}
	if json.Unmarshal(creds.JSON, &file) != nil {
		return ""
	}
	// The URL ends with /serviceAccounts/EMAIL:generateAccessToken.
	_, impersonated, _ := strings.Cut(strings.TrimSuffix(file.Impersonation, ":generateAccessToken"), "/serviceAccounts/")
	return cmp.Or(impersonated, file.Email, file.Audience, file.Type)
}
