package etcdmember

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptrace"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
)

// askPeers asks all other members for their list of members. Unlike the port for clients, that for peers also answers without a quorum.
func (m member) askPeers(ctx context.Context) ([]report, error) {
	config, err := m.peerTLS()
	if err != nil {
		return nil, err
	}
	client := &http.Client{Timeout: requestTimeout, Transport: &http.Transport{TLSClientConfig: config}}
	defer client.CloseIdleConnections()

	urls := slices.Sorted(maps.Keys(m.names))
	urls = slices.DeleteFunc(urls, func(url string) bool { return url == m.peerURL })
	reports := make([]report, len(urls))
	var requests sync.WaitGroup
	for i, url := range urls {
		requests.Go(func() { reports[i] = ask(ctx, client, url) })
	}
	requests.Wait()
	return reports, nil
}

func ask(ctx context.Context, client *http.Client, peerURL string) report {
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{TLSHandshakeStart: func() { connected.Store(true) }}
	members, err := listMembers(httptrace.WithClientTrace(ctx, trace), client, peerURL)
	switch {
	case err == nil:
		return report{state: answered, members: members}
	case connected.Load():
		return report{state: unreadable, err: err}
	case errors.Is(err, syscall.ECONNREFUSED):
		return report{state: stopped}
	}
	return report{state: unreachable, err: err}
}

func listMembers(ctx context.Context, client *http.Client, peerURL string) ([]listedMember, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, peerURL+"/members", nil)
	if err != nil {
		return nil, err
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var members []listedMember
	if err := json.NewDecoder(response.Body).Decode(&members); err != nil {
		return nil, fmt.Errorf("%s responds with %s, but not with a list of members: %w", request.URL, response.Status, err)
	}
	return members, nil
}

func (m member) peerTLS() (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(m.certFile, m.keyFile)
	if err != nil {
		return nil, fmt.Errorf("load the certificate %s: %w", m.certFile, err)
	}
	authorities, err := os.ReadFile(m.caFile)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(authorities) {
		return nil, fmt.Errorf("etcd's flag --peer-trusted-ca-file is %q: must be a file with certificates in PEM form", m.caFile)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool, Certificates: []tls.Certificate{pair}}, nil
}
