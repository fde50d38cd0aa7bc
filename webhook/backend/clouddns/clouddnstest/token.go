package clouddnstest

import (
	"cmp"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// The grants of the two token endpoints.
const (
	grantJWT      = "urn:ietf:params:oauth:grant-type:jwt-bearer"     // RFC 7523 §2.1
	grantExchange = "urn:ietf:params:oauth:grant-type:token-exchange" // RFC 8693 §2.1
	tokenJWT      = "urn:ietf:params:oauth:token-type:jwt"
	tokenAccess   = "urn:ietf:params:oauth:token-type:access_token"
	account       = "spokedns@platform.iam.gserviceaccount.com"        // whose key the key file holds
	audience      = "//iam.googleapis.com/projects/1/locations/global" // of the workload identity pool
)

// accountKey returns the key of the service account. It is no secret: it consists of two well-known primes, because a search for random
// ones takes longer than most tests.
func accountKey() (*rsa.PrivateKey, error) {
	const exponent = 65537
	one := big.NewInt(1)
	lessOne := func(n *big.Int) *big.Int { return new(big.Int).Sub(n, one) }
	mersenne := func(bits uint) *big.Int { return lessOne(new(big.Int).Lsh(one, bits)) }
	p, q := mersenne(607), mersenne(521)
	totient := new(big.Int).Mul(lessOne(p), lessOne(q))
	key := &rsa.PrivateKey{
		PublicKey: rsa.PublicKey{N: new(big.Int).Mul(p, q), E: exponent},
		D:         new(big.Int).ModInverse(big.NewInt(exponent), totient),
		Primes:    []*big.Int{p, q},
	}
	key.Precompute()
	return key, key.Validate()
}

// KeyFile returns the content of a key file for a service account of the project.
func (s *Server) KeyFile(project string) []byte { return s.keyFile(project, s.key) }

// WrongKeyFile returns a KeyFile with a key that was deleted.
func (s *Server) WrongKeyFile(project string) ([]byte, error) {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		return nil, err
	}
	return s.keyFile(project, key), nil
}

func (s *Server) keyFile(project string, key *rsa.PrivateKey) []byte {
	private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	return apicalltest.JSON(map[string]any{
		"type": "service_account", "project_id": project, "private_key_id": "1", "private_key": string(private),
		"client_email": account, "client_id": "1", "token_uri": s.URL() + "/token",
	})
}

// WorkloadIdentityFile returns a credential configuration for workload identity federation with a subject token in a file, as Kubernetes
// mounts it into a pod. SubjectToken makes a token valid.
func (s *Server) WorkloadIdentityFile(subjectTokenFile string) []byte {
	return apicalltest.JSON(map[string]any{
		"type": "external_account", "audience": audience, "subject_token_type": tokenJWT,
		"token_url": s.URL() + "/v1/token", "credential_source": map[string]any{"file": subjectTokenFile},
	})
}

// SubjectToken makes a token of another identity provider valid.
func (s *Server) SubjectToken(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.subjects[token] = true
}

// Metadata sets the project of the metadata server. Clients find that server by GCE_METADATA_HOST, see Host.
func (s *Server) Metadata(project string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.project = project
}

// Expire makes all existing access tokens invalid.
func (s *Server) Expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.tokens)
}

// Deny removes or restores the permissions of all accounts.
func (s *Server) Deny(denied bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied = denied
}

// Grant only permits changes of the record sets with some names, as an IAM condition does. The names have a trailing dot.
func (s *Server) Grant(isGranted func(name string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isGranted = isGranted
}

// DelayTokens delays the responses to requests for tokens.
func (s *Server) DelayTokens(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tokenDelay = d
}

// authorize checks the access token and the permissions of a request.
func (s *Server) authorize(r *http.Request) *refusal {
	s.mu.Lock()
	defer s.mu.Unlock()
	token, bearer := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	expires, known := s.tokens[token]
	switch {
	case !bearer:
		return refuse(http.StatusUnauthorized, "required", "Login Required.")
	case !known || time.Now().After(expires):
		return refuse(http.StatusUnauthorized, "authError", "Request had invalid authentication credentials.")
	case s.denied:
		return refuse(http.StatusForbidden, "forbidden", "Forbidden")
	}
	return nil
}

// tokenForKey issues a token for a signed assertion (RFC 7523).
func (s *Server) tokenForKey(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	tokenDelay := s.tokenDelay
	s.mu.Unlock()
	_ = r.ParseForm() // net/http notices a disconnected client only after the body was read
	if !apicalltest.Wait(r.Context(), tokenDelay) {
		return
	}
	if r.FormValue("grant_type") != grantJWT {
		denyGrant(w, errors.New("unsupported grant type"))
		return
	}
	scope, err := s.verify(r.FormValue("assertion"))
	if err != nil {
		denyGrant(w, err)
		return
	}
	apicalltest.WriteJSON(w, http.StatusOK, s.grant(scope))
}

// verify checks the signature and the claims of an assertion (RFC 7523 §3).
func (s *Server) verify(assertion string) (scope string, _ error) {
	var claims struct {
		jwt.RegisteredClaims
		Scope string
	}
	_, err := jwt.ParseWithClaims(assertion, &claims, func(*jwt.Token) (any, error) { return &s.key.PublicKey, nil },
		jwt.WithIssuer(account), jwt.WithAudience(s.URL()+"/token"), jwt.WithExpirationRequired())
	return claims.Scope, cmp.Or(err, checkScope(claims.Scope))
}

// checkScope checks that a token has one of the scopes for changes.create (dns-api.json, auth).
func checkScope(scope string) error {
	allowsChanges := func(s string) bool {
		return s == "https://www.googleapis.com/auth/ndev.clouddns.readwrite" || s == "https://www.googleapis.com/auth/cloud-platform"
	}
	if !slices.ContainsFunc(strings.Fields(scope), allowsChanges) {
		return fmt.Errorf("insufficient scope: %q", scope)
	}
	return nil
}

// tokenForSubject issues a token for the token of another identity provider (RFC 8693).
func (s *Server) tokenForSubject(w http.ResponseWriter, r *http.Request) {
	if err := s.checkExchange(r); err != nil {
		denyGrant(w, err)
		return
	}
	response := s.grant(r.FormValue("scope"))
	response["issued_token_type"] = tokenAccess
	apicalltest.WriteJSON(w, http.StatusOK, response)
}

// checkExchange checks the pool, the subject token and the scope of a token exchange.
func (s *Server) checkExchange(r *http.Request) error {
	subject := r.FormValue("subject_token")
	s.mu.Lock()
	known := s.subjects[subject]
	s.mu.Unlock()
	switch {
	case r.FormValue("grant_type") != grantExchange, r.FormValue("audience") != audience, r.FormValue("subject_token_type") != tokenJWT:
		return errors.New("not a token exchange for this pool")
	case !known:
		return errors.New("the given credential is rejected by the attribute condition")
	}
	return checkScope(r.FormValue("scope"))
}

// metadata is the necessary part of the metadata server (https://cloud.google.com/compute/docs/metadata/overview).
func (s *Server) metadata(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Metadata-Flavor") != "Google" {
		http.Error(w, "Missing Metadata-Flavor:Google header.", http.StatusForbidden)
		return
	}
	w.Header().Set("Metadata-Flavor", "Google")
	s.mu.Lock()
	project := s.project
	s.mu.Unlock()
	switch path := strings.TrimPrefix(r.URL.Path, "/computeMetadata/v1/"); {
	case project == "":
		http.NotFound(w, r)
	case path == "project/project-id":
		_, _ = w.Write([]byte(project))
	case path == "instance/service-accounts/default/token":
		apicalltest.WriteJSON(w, http.StatusOK, s.grant(r.FormValue("scopes")))
	case path == "instance/service-accounts/default/email":
		_, _ = w.Write([]byte(account))
	default:
		http.NotFound(w, r)
	}
}

// grant issues an access token, and returns the body of the response (RFC 6749 §5.1).
func (s *Server) grant(scope string) map[string]any {
	token, lifetime := s.issueToken(scope)
	return map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": int(lifetime.Seconds())}
}

// denyGrant responds to a request for a token with an error (RFC 6749 §5.2).
func denyGrant(w http.ResponseWriter, why error) {
	apicalltest.WriteJSON(w, http.StatusBadRequest, map[string]string{"error": "invalid_grant", "error_description": why.Error()})
}

// issueToken returns a new access token. It ends with its scope, such as ".cloud-platform", so that impersonate can check the scope.
func (s *Server) issueToken(scope string) (token string, lifetime time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	token = "ya29." + rand.Text() + "." + path.Base(scope)
	s.tokens[token] = time.Now().Add(s.limits.TokenLifetime)
	return token, s.limits.TokenLifetime
}

// ImpersonationFile returns a credential configuration with which the account of a key file impersonates another one.
func (s *Server) ImpersonationFile(project string) []byte {
	return apicalltest.JSON(map[string]any{
		"type": "impersonated_service_account", "source_credentials": json.RawMessage(s.KeyFile(project)),
		"service_account_impersonation_url": s.URL() + "/v1/projects/-/serviceAccounts/dns@hub.iam.gserviceaccount.com:generateAccessToken",
	})
}

// impersonate is generateAccessToken of IAM, which does not accept the scopes of Cloud DNS.
func (s *Server) impersonate(w http.ResponseWriter, r *http.Request) {
	if s.authorize(r) != nil || !strings.HasSuffix(r.Header.Get("Authorization"), ".cloud-platform") {
		apicalltest.WriteJSON(w, http.StatusForbidden, map[string]any{"error": map[string]any{
			"code": http.StatusForbidden, "message": "Request had insufficient authentication scopes.", "status": "PERMISSION_DENIED",
		}})
		return
	}
	token, lifetime := s.issueToken("")
	apicalltest.WriteJSON(w, http.StatusOK, map[string]any{"accessToken": token, "expireTime": time.Now().Add(lifetime).Format(time.RFC3339)})
}
