package pihole

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	callTimeout   = 30 * time.Second // with a login and repetitions
	logOutTimeout = time.Second      // within the time that a command has after SIGTERM
	restartTime   = 30 * time.Second // Pi-hole restarts after each change of a CNAME
	restartPoll   = 500 * time.Millisecond
	maxResponse   = 32 << 20
	authPath      = "/api/auth"
)

// session calls the API of Pi-hole 6, one call at a time. It uses at most one of Pi-hole's 16 sessions.
type session struct {
	server, password string
	client           *http.Client

	mu        sync.Mutex
	id        string // "" before the first login
	changedAt time.Time
}

// response is a complete response of Pi-hole.
type response struct {
	status int
	body   []byte
}

func newSession(server, password string, skipVerify bool) *session {
	// Like external-dns's provider, it uses no proxy.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: skipVerify}} //nolint:gosec // the user's flag
	return &session{server: strings.TrimRight(server, "/"), password: password, client: &http.Client{Transport: transport}}
}

// call sends a request without a body. Soon after a change, it waits for a Pi-hole that does not respond. All calls can be repeated.
func (s *session) call(ctx context.Context, method, path string) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		r, err := s.sendLoggedIn(ctx, method, path)
		if r.status == http.StatusCreated || r.status == http.StatusNoContent {
			s.changedAt = time.Now()
		}
		mayBeRestarting := err != nil && r.status == 0 && time.Since(s.changedAt) < restartTime
		if !mayBeRestarting || sleep.For(ctx, restartPoll) != nil {
			return r, err
		}
	}
}

// sendLoggedIn logs in if Pi-hole asks for that: at first, and after the session has ended.
func (s *session) sendLoggedIn(ctx context.Context, method, path string) (response, error) {
	r, err := s.send(ctx, method, path, nil)
	if err != nil || r.status != http.StatusUnauthorized {
		return r, err
	}
	s.id = ""
	if s.password == "" {
		return r, errors.New("a password is required: set EXTERNAL_DNS_PIHOLE_PASSWORD")
	}
	login, err := json.Marshal(map[string]string{"password": s.password})
	if err != nil {
		return r, err
	}
	if r, err = s.send(ctx, http.MethodPost, authPath, login); err != nil {
		return r, err
	}
	var result struct {
		Session struct{ SID, Message string }
		Error   struct{ Message string }
	}
	if json.Unmarshal(r.body, &result) != nil || result.Session.SID == "" {
		return r, fmt.Errorf("the login has failed with status %d: %s", r.status, result.Error.Message+result.Session.Message)
	}
	s.id = result.Session.SID
	return s.send(ctx, method, path, nil)
}

// logOut frees the session. Otherwise, Pi-hole keeps it for half an hour, and 16 restarts of the pod would lock its users out.
func (s *session) logOut(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, logOutTimeout)
	defer cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.client.CloseIdleConnections()
	if s.id == "" {
		return nil
	}
	_, err := s.send(ctx, http.MethodDelete, authPath, nil)
	return err
}

func (s *session) send(ctx context.Context, method, path string, body []byte) (response, error) {
	request, err := http.NewRequestWithContext(ctx, method, s.server+path, bytes.NewReader(body))
	if err != nil {
		return response{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	if s.id != "" {
		request.Header.Set("X-FTL-SID", s.id)
	}
	r, err := s.client.Do(request)
	if err != nil {
		return response{}, err
	}
	defer r.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(r.Body, maxResponse)); err != nil {
		return response{}, err
	}
	return response{r.StatusCode, body}, nil
}
