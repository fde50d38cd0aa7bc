package route53test

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// role is a role that others can assume.
type role struct {
	trusts     []string // principals; the sessions of a role are trusted by the role's ARN
	externalID string
}

// allows reports whether a principal can assume the role.
func (r role) allows(principal, externalID string) bool {
	if r.externalID != "" && r.externalID != externalID {
		return false
	}
	return slices.Contains(r.trusts, "*") || slices.Contains(r.trusts, principal)
}

// AddRole adds a role that these principals can assume: "*" for all, the ARN of a user, or the ARN of a role for its sessions. If there is
// an external ID, requests for the role must contain it (IAM User Guide, The confused deputy problem).
func (s *Server) AddRole(arn, externalID string, trusts ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.roles[arn] = role{trusts, externalID}
}

// AddToken adds a web identity token with the role that it can assume.
func (s *Server) AddToken(token, roleARN string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tokens[token] = roleARN
}

// AddKey adds a user's access key.
func (s *Server) AddKey(id, secret, principal string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys[id] = &key{secret: secret, principal: principal}
}

// Expire makes the credentials of all sessions expire.
func (s *Server) Expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range s.keys {
		if k.token != "" {
			k.expires = time.Now().Add(-time.Second)
		}
	}
}

// Revoke deletes an access key.
func (s *Server) Revoke(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.keys, id)
}

// assumeRole is AssumeRole of STS. mu is locked.
func (s *Server) assumeRole(q request) (any, *refusal) {
	caller, failure := s.caller(q, "sts")
	if failure != nil {
		return nil, failure
	}
	arn := q.http.Form.Get("RoleArn")
	r, ok := s.roles[arn]
	if !ok || !r.allows(caller, q.http.Form.Get("ExternalId")) {
		return nil, refused(http.StatusForbidden, "AccessDenied",
			fmt.Sprintf("User: %s is not authorized to perform: sts:AssumeRole on resource: %s", caller, arn))
	}
	return s.session("AssumeRole", arn, q), nil
}

// assumeRoleWithWebIdentity is the operation of STS with this name, which has no signature. mu is locked.
func (s *Server) assumeRoleWithWebIdentity(q request) (any, *refusal) {
	arn, ok := s.tokens[q.http.Form.Get("WebIdentityToken")]
	switch {
	case !ok:
		return nil, refused(http.StatusBadRequest, "InvalidIdentityToken", "The web identity token is not known")
	case arn != q.http.Form.Get("RoleArn"):
		return nil, refused(http.StatusForbidden, "AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity")
	}
	return s.session("AssumeRoleWithWebIdentity", arn, q), nil
}

type credentials struct {
	AccessKeyID     string `xml:"AccessKeyId"`
	SecretAccessKey string
	SessionToken    string
	Expiration      string
}

// session returns new credentials of a role. mu is locked.
func (s *Server) session(action, arn string, q request) any {
	s.lastID++
	life := cmp.Or(s.options.CredentialLife, time.Hour)
	c := credentials{
		AccessKeyID:     fmt.Sprintf("ASIASESSION%05d", s.lastID),
		SecretAccessKey: fmt.Sprintf("secret/of+session%d", s.lastID),
		SessionToken:    fmt.Sprintf("token//%d==", s.lastID),
	}
	expires := time.Now().Add(life)
	c.Expiration = expires.UTC().Format(time.RFC3339)
	s.keys[c.AccessKeyID] = &key{secret: c.SecretAccessKey, token: c.SessionToken, principal: arn, expires: expires}

	type result struct {
		XMLName     xml.Name
		Credentials credentials
		User        string `xml:"AssumedRoleUser>Arn"`
		ID          string `xml:"AssumedRoleUser>AssumedRoleId"`
	}
	user := strings.Replace(arn, ":role/", ":assumed-role/", 1) + "/" + q.http.Form.Get("RoleSessionName")
	return struct{ Result result }{
		result{XMLName: xml.Name{Local: action + "Result"}, Credentials: c, User: user, ID: "AROAEXAMPLE:" + q.http.Form.Get("RoleSessionName")},
	}
}

// callerIdentity is GetCallerIdentity of STS. mu is locked.
func (s *Server) callerIdentity(q request) (any, *refusal) {
	caller, failure := s.caller(q, "sts")
	return struct {
		ARN string `xml:"GetCallerIdentityResult>Arn"`
	}{caller}, failure
}
