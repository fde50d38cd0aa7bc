package azurednstest

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// IdentityHeader is the required value of X-IDENTITY-HEADER for managed identity.
const IdentityHeader = "header-of-the-identity-endpoint"

// handleTokens adds what credentials request: the authority's discovery and tokens, and managed identity in the forms of virtual machines
// (IMDS) and of App Service.
func (s *Server) handleTokens(mux *http.ServeMux) {
	authority := func(r *http.Request) string { return "https://" + r.Host + "/" + cmp.Or(r.PathValue("tenant"), Tenant) }
	mux.HandleFunc("GET /common/discovery/instance", func(w http.ResponseWriter, r *http.Request) {
		apicalltest.WriteJSON(w, http.StatusOK, map[string]any{
			"tenant_discovery_endpoint": authority(r) + "/v2.0/.well-known/openid-configuration",
			"metadata":                  []map[string]any{{"preferred_network": r.Host, "preferred_cache": r.Host, "aliases": []string{r.Host}}},
		})
	})
	mux.HandleFunc("GET /{tenant}/v2.0/.well-known/openid-configuration", func(w http.ResponseWriter, r *http.Request) {
		apicalltest.WriteJSON(w, http.StatusOK, map[string]any{
			"token_endpoint":         authority(r) + "/oauth2/v2.0/token",
			"authorization_endpoint": authority(r) + "/oauth2/v2.0/authorize",
			"issuer":                 authority(r) + "/v2.0",
		})
	})
	mux.HandleFunc("POST /{tenant}/oauth2/v2.0/token", s.serveAuthority)
	mux.HandleFunc("/metadata/identity/oauth2/token", func(w http.ResponseWriter, r *http.Request) {
		s.serveManaged(w, r, r.Header.Get("Metadata") == "true")
	})
	mux.HandleFunc("/msi/token", func(w http.ResponseWriter, r *http.Request) {
		s.serveManaged(w, r, r.Header.Get("X-Identity-Header") == IdentityHeader)
	})
}

// serveAuthority is the client credentials flow with a secret, a signed assertion (certificate) or a federated token (Microsoft identity
// platform, "OAuth 2.0 client credentials flow"; the codes are in "Microsoft Entra authentication and authorization error codes").
func (s *Server) serveAuthority(w http.ResponseWriter, r *http.Request) {
	tenant := r.PathValue("tenant")
	f := s.receive(r.Context(), "Token", "")
	if f.refusal != nil {
		writeError(w, f.refusal)
		return
	}
	refuse := func(code, description string) {
		apicalltest.WriteJSON(w, http.StatusUnauthorized, map[string]any{"error": code, "error_description": description, "error_codes": []int{}})
	}
	if err := r.ParseForm(); err != nil {
		refuse("invalid_request", err.Error())
		return
	}

	scopes := strings.Fields(r.Form.Get("scope"))
	assertion := r.Form.Get("client_assertion")
	switch {
	case tenant != Tenant:
		refuse("invalid_request", "AADSTS90002: Tenant '"+tenant+"' not found.")
	case r.Form.Get("client_id") != ClientID:
		refuse("unauthorized_client", "AADSTS700016: Application with identifier '"+r.Form.Get("client_id")+"' was not found in the directory.")
	case r.Form.Get("grant_type") != "client_credentials":
		refuse("unsupported_grant_type", "AADSTS70003: The app requested an unsupported grant type.")
	case len(scopes) == 0 || !strings.HasSuffix(scopes[0], "/.default"):
		refuse("invalid_scope", "AADSTS70011: The provided value for the input parameter 'scope' is not valid.")
	case assertion != "" && !isTrusted(assertion):
		refuse("invalid_client", "AADSTS700213: No matching federated identity record found for presented assertion.")
	case assertion == "" && r.Form.Get("client_secret") != ClientSecret:
		refuse("invalid_client", "AADSTS7000215: Invalid client secret provided.")
	default:
		apicalltest.WriteJSON(w, http.StatusOK, s.issueToken())
	}
}

// isTrusted reports whether an assertion is the federated token, or one signed with a certificate, whose issuer is the client (RFC 7523
// §3). The signature is not checked.
func isTrusted(assertion string) bool {
	if assertion == FederatedToken {
		return true
	}
	var claims jwt.RegisteredClaims
	_, _, err := jwt.NewParser().ParseUnverified(assertion, &claims)
	return err == nil && claims.Issuer == ClientID && claims.Subject == ClientID
}

// serveManaged returns a token for the identity of a machine, or for a user-assigned one.
func (s *Server) serveManaged(w http.ResponseWriter, r *http.Request, hasRequiredHeader bool) {
	f := s.receive(r.Context(), "Token", "")
	if f.refusal != nil {
		writeError(w, f.refusal)
		return
	}
	id := r.URL.Query().Get("client_id")
	switch {
	case !hasRequiredHeader:
		apicalltest.WriteJSON(w, http.StatusBadRequest, map[string]any{"error": "invalid_request",
			"error_description": "Required metadata header not specified"})
	case id != "" && id != ClientID:
		apicalltest.WriteJSON(w, http.StatusBadRequest, map[string]any{"error": "invalid_request", "error_description": "Identity not found"})
	default:
		// The SDK has one cache of these tokens for the whole process, so it would send one to the Server of a later test. It takes none
		// from there that expires within five minutes. Azure also returns tokens whose life has nearly ended.
		const uncachedLife = 4 * time.Minute
		life := min(s.options.TokenLife, uncachedLife)
		token := s.issueToken()
		token["expires_in"], token["expires_on"] = int(life.Seconds()), fmt.Sprint(time.Now().Add(life).Unix())
		token["resource"] = r.URL.Query().Get("resource")
		apicalltest.WriteJSON(w, http.StatusOK, token)
	}
}

// issueToken returns a new access token.
func (s *Server) issueToken() map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	token := "token-" + s.newETag()
	s.tokens[token] = time.Now().Add(s.options.TokenLife)
	return map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": int(s.options.TokenLife.Seconds()),
		"ext_expires_in": int(s.options.TokenLife.Seconds())}
}

// RevokeTokens makes all existing tokens invalid.
func (s *Server) RevokeTokens() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.tokens)
}

// checkToken returns the errors of Resource Manager about tokens.
func (s *Server) checkToken(r *http.Request) error {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok {
		return &refusal{status: http.StatusUnauthorized, code: "AuthenticationFailed",
			message: "Authentication failed. The 'Authorization' header is missing."}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	until, known := s.tokens[token]
	switch {
	case !known:
		return &refusal{status: http.StatusUnauthorized, code: "InvalidAuthenticationToken", message: "The access token is invalid."}
	case time.Now().After(until):
		return &refusal{status: http.StatusUnauthorized, code: "ExpiredAuthenticationToken",
			message: "The access token expiry UTC time has passed."}
	}
	return nil
}
