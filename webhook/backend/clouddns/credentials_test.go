package clouddns_test

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
)

func TestWorkloadIdentity(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	subject := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(subject, []byte("from-the-cluster"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.CredentialsFile = file(t, s.WorkloadIdentityFile(subject))
	_, err := openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Denied, "no access token", "rejected by the attribute condition")
	s.SubjectToken("from-the-cluster") // makes the token valid
	mustList(t, openBackend(t, c))

	c.Projects = nil // these credentials contain no project
	_, err = openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Denied, "specify one in projects")
}

// These tests set environment variables, so they are not parallel.
func TestDefaultCredentials(t *testing.T) {
	t.Run("key file", func(t *testing.T) {
		s, c := startFake(t)
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", c.CredentialsFile)
		c.CredentialsFile, c.Projects = "", nil
		mustApply(t, openBackend(t, c), create(set("www", "A", "192.0.2.1")))
		if find(s, "www", "A") == nil {
			t.Error("nothing was written")
		}
	})
	t.Run("metadata server", func(t *testing.T) {
		s, c := startFake(t)
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "")
		t.Setenv("HOME", t.TempDir())
		t.Setenv("GCE_METADATA_HOST", s.Host())
		s.Metadata(project)
		c.CredentialsFile, c.Projects = "", nil
		mustApply(t, openBackend(t, c), create(set("www", "A", "192.0.2.1")))
		if find(s, "www", "A") == nil {
			t.Error("nothing was written")
		}
	})
	t.Run("metadata server that starts later", func(t *testing.T) {
		s, c := startFake(t)
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "")
		t.Setenv("HOME", t.TempDir())
		t.Setenv("GCE_METADATA_HOST", apicalltest.ClosedPort(t))
		c.CredentialsFile, c.Projects = "", nil
		b := openBackend(t, c)
		_, err := b.List(t.Context(), zone)
		requireZoneError(t, err, backend.Temporary, "no credentialsFile is set")

		// The server responds now, but has no credentials until it is given a project.
		t.Setenv("GCE_METADATA_HOST", s.Host())
		_, err = b.List(t.Context(), zone)
		requireZoneError(t, err, backend.Denied, "metadata server")
		s.Metadata(project)
		mustList(t, b)
	})
	t.Run("impersonation", func(t *testing.T) {
		s, c := startFake(t)
		c.CredentialsFile = file(t, s.ImpersonationFile(project))
		mustList(t, openBackend(t, c))
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", c.CredentialsFile)
		c.CredentialsFile = ""
		mustList(t, openBackend(t, c))
	})
	t.Run("missing file", func(t *testing.T) {
		_, c := startFake(t)
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "/nowhere/key.json")
		c.CredentialsFile = ""
		_, err := openBackend(t, c).List(t.Context(), zone)
		requireZoneError(t, err, backend.Denied, "/nowhere/key.json")
	})
}

// The environment has precedence over the file, as in Google's libraries.
func TestQuotaProject(t *testing.T) {
	for _, c := range []struct{ environment, file, want string }{
		{"", "", ""},
		{"", "of-the-file", "of-the-file"},
		{"of-the-environment", "", "of-the-environment"},
		{"of-the-environment", "of-the-file", "of-the-environment"},
	} {
		t.Setenv("GOOGLE_CLOUD_QUOTA_PROJECT", c.environment)
		s, config := startFake(t)
		var key map[string]string
		if err := json.Unmarshal(s.KeyFile(project), &key); err != nil {
			t.Fatal(err)
		}
		if c.file != "" {
			key["quota_project_id"] = c.file
		}
		content, err := json.Marshal(key)
		if err != nil {
			t.Fatal(err)
		}
		config.CredentialsFile = file(t, content)
		next := forward(t, s)
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if got := r.Header.Get("X-Goog-User-Project"); got != c.want {
				t.Errorf("environment %q and file %q: %s %s uses the quota of %q, want %q", c.environment, c.file, r.Method, r.URL.Path, got, c.want)
			}
			next.ServeHTTP(w, r)
		}))
		config.Endpoint = front.URL
		mustList(t, openBackend(t, config))
		front.Close()
	}
}

func TestCredentialFilesThatAreWrong(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	deleted, err := s.WrongKeyFile(project)
	if err != nil {
		t.Fatal(err)
	}
	for name, bad := range map[string]struct {
		file    string
		message string
	}{
		"not there":     {filepath.Join(t.TempDir(), "none"), "no such file"},
		"not JSON":      {file(t, []byte("key")), "must be a key file"},
		"another type":  {file(t, []byte(`{"type":"web"}`)), `type "web": must be service_account`},
		"a deleted key": {file(t, deleted), "invalid_grant"},
	} {
		c.CredentialsFile = bad.file
		b := openBackend(t, c)
		_, err := b.List(t.Context(), zone)
		requireZoneError(t, err, backend.Denied, bad.message)
		requireZoneError(t, b.Apply(t.Context(), zone, create(set(name, "A", "192.0.2.1"))), backend.Denied, bad.message)
	}
}

func TestTokensAreRenewed(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	mustList(t, b)
	s.Expire()
	mustList(t, b)
	s.Expire()
	mustApply(t, b, create(set("www", "A", "192.0.2.1")))
}

// The new key can belong to another account, so it is used although the old token is still valid.
func TestAChangedKeyFileIsUsed(t *testing.T) {
	s, c := startFake(t)
	path := c.CredentialsFile
	wrong, err := s.WrongKeyFile(project)
	if err != nil {
		t.Fatal(err)
	}
	replaceKey := func(content []byte) {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for where, nameKeyFile := range map[string]func(){
		"in the settings": func() { c.CredentialsFile = path },
		"in the environment": func() {
			t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", path)
			c.CredentialsFile = ""
		},
	} {
		nameKeyFile()
		b := openBackend(t, c)
		mustList(t, b)

		replaceKey(wrong)
		if _, err := b.List(t.Context(), zone); err == nil || !strings.Contains(err.Error(), "invalid_grant") {
			t.Errorf("file named %s: got %v after the key changed to an invalid one", where, err)
		}
		replaceKey(s.KeyFile(project))
		if _, err := b.List(t.Context(), zone); err != nil {
			t.Errorf("file named %s: got %v after the key changed to a valid one", where, err)
		}
	}
}

func TestPermissionsThatChange(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	b := openBackend(t, c)
	s.Deny(true)
	_, err := b.List(t.Context(), zone)
	requireZoneError(t, err, backend.Denied, "Forbidden", "docs/backends/clouddns.md")
	s.Deny(false)
	mustList(t, b)
}

// The caller does not wait longer than its timeout.
func TestUnreachableTokenEndpoint(t *testing.T) {
	t.Parallel()
	s, c := startFake(t)
	slow, err := clouddnstest.New()
	if err != nil {
		t.Fatal(err)
	}
	c.CredentialsFile = file(t, slow.KeyFile(project)) // its token endpoint is the slow server's
	slow.DelayTokens(time.Minute)
	t.Cleanup(func() { _ = slow.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err = openBackend(t, c).List(ctx, zone)
	requireZoneError(t, err, backend.Temporary)

	closedURL := "http://" + apicalltest.ClosedPort(t)
	c.CredentialsFile = file(t, bytes.ReplaceAll(slow.KeyFile(project), []byte(slow.URL()), []byte(closedURL)))
	_, err = openBackend(t, c).List(t.Context(), zone)
	requireZoneError(t, err, backend.Temporary, "no access token")
	if n := len(s.Calls()); n != 0 {
		t.Errorf("%d requests without a token", n)
	}
}
