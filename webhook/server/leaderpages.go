package server

import (
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"
)

// forwardedHeader is set in requests that another replica has forwarded.
const forwardedHeader = "Spokedns-Forwarded"

// leaderTimeout limits the time until the leader responds. It is half of the time that `spokedns explain` waits, so that this replica can
// still respond itself.
const leaderTimeout = 7500 * time.Millisecond

// leaderPages forwards requests for the web pages to the leader, because only the leader knows what external-dns requests. If the leader
// does not respond, own serves what this replica knows.
func (l *leadership) leaderPages(own http.Handler) http.Handler {
	transport := &http.Transport{
		DialContext:           (&net.Dialer{Timeout: time.Second}).DialContext,
		ResponseHeaderTimeout: leaderTimeout,
		IdleConnTimeout:       time.Minute,
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		address := l.leaderAddress()
		if address == "" || r.Header.Get(forwardedHeader) != "" {
			own.ServeHTTP(w, r)
			return
		}
		proxy := &httputil.ReverseProxy{
			Transport: transport,
			Rewrite: func(p *httputil.ProxyRequest) {
				host, path, _ := strings.Cut(address, "/")
				p.SetURL(&url.URL{Scheme: "http", Host: host, Path: "/" + path})
				p.Out.Header.Set(forwardedHeader, "true")
			},
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { own.ServeHTTP(w, r) },
		}
		proxy.ServeHTTP(w, r)
	})
}

// leaderAddress returns the address of the leader's web pages, or "" if it is unknown or this replica is the leader.
func (l *leadership) leaderAddress() string {
	isLeader := l.election == nil || l.mayWrite()
	if isLeader {
		return ""
	}
	return l.election.LeaderAddress()
}
