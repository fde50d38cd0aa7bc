package externaldns

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"path"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
)

// serveRouteGroups serves the RouteGroups of a cluster on the loopback interface until ctx ends, and returns how to read them. The linked
// source has its own HTTP client, which can use neither manifests nor the certificates and plugins of a kubeconfig.
func serveRouteGroups(ctx context.Context, cluster *rest.Config) (*rest.Config, error) {
	transport, err := rest.TransportFor(cluster)
	if err != nil {
		return nil, err
	}
	apiServer, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	proxy := &httputil.ReverseProxy{
		Transport: listwatch.WaitingTransport(transport),
		ErrorLog:  slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // the source reports the status
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(apiServer)
			r.Out.Header = http.Header{} // the transport only adds credentials, and decompresses, if the request has no such headers
		},
		ModifyResponse: func(r *http.Response) error {
			r.Header.Del("Content-Length") // the objects may have been edited
			return nil
		},
	}
	token := rand.Text()
	server := &http.Server{Handler: onlyRouteGroups(token, proxy), ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // the source reports if it cannot connect
	context.AfterFunc(ctx, func() { server.Close() })
	return &rest.Config{Host: "http://" + listener.Addr().String(), BearerToken: token}, nil
}

// onlyRouteGroups keeps other processes from using the credentials of the user.
func onlyRouteGroups(token string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hasToken := subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+token)) == 1
		listsRouteGroups := r.Method == http.MethodGet && path.Base(r.URL.Path) == "routegroups"
		if !hasToken || !listsRouteGroups {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}
