package watch

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// noBackend is the expected result for objects that need no Service to respond.
const noBackend = "nothing"

// routeWithRules returns an HTTPRoute for www.example.org in JSON.
func routeWithRules(rules string) string {
	return fmt.Sprintf(`{
		"metadata": {"namespace": "shop", "name": "r"},
		"spec": {"hostnames": ["www.example.org"], "rules": %s}
	}`, rules)
}

// TestServicesBehindHosts checks which Services are behind a host. The list is empty if something other than a Service with
// endpoints may respond, such as a bucket. That differs from noBackend, where the object needs no backend at all, as for a redirect.
func TestServicesBehindHosts(t *testing.T) {
	for name, tt := range map[string]struct{ resource, object, host, want string }{
		"paths of a host": {
			resource: ingresses,
			object: `{
				"metadata": {"namespace": "shop", "name": "i"},
				"spec": {
					"defaultBackend": {"service": {"name": "404"}},
					"rules": [
						{
							"host": "www.example.org",
							"http": {
								"paths": [
									{"backend": {"service": {"name": "web"}}},
									{"backend": {"service": {"name": "api"}}},
									{"backend": {"service": {"name": "web"}}}
								]
							}
						},
						{
							"host": "other.example.org",
							"http": {
								"paths": [
									{"backend": {"service": {"name": "other"}}}
								]
							}
						}
					]
				}
			}`,
			host: "www.example.org",
			want: "service/shop/api service/shop/web",
		},
		"a rule without a host serves all": {
			resource: ingresses,
			object: `{
				"metadata": {"namespace": "shop", "name": "i"},
				"spec": {
					"rules": [
						{
							"host": "www.example.org",
							"http": {
								"paths": [
									{"backend": {"service": {"name": "web"}}}
								]
							}
						},
						{"host": "b.example.org"},
						{
							"http": {
								"paths": [
									{"backend": {"service": {"name": "all"}}}
								]
							}
						}
					]
				}
			}`,
			host: "www.example.org",
			want: "service/shop/all service/shop/web",
		},
		"a host that only has a certificate": {
			resource: ingresses,
			object: `{
				"metadata": {"namespace": "shop", "name": "i"},
				"spec": {
					"tls": [{"hosts": ["tls.example.org"]}],
					"rules": [
						{
							"host": "www.example.org",
							"http": {
								"paths": [
									{"backend": {"service": {"name": "web"}}}
								]
							}
						}
					]
				}
			}`,
			host: "tls.example.org",
			want: "service/shop/web",
		},
		"a default backend alone": {
			resource: ingresses,
			object: `{
				"metadata": {"namespace": "shop", "name": "i"},
				"spec": {
					"tls": [{"hosts": ["www.example.org"]}],
					"defaultBackend": {"service": {"name": "web"}}
				}
			}`,
			host: "www.example.org",
			want: "service/shop/web",
		},
		"a bucket": {
			resource: ingresses,
			object: `{
				"metadata": {"namespace": "shop", "name": "i"},
				"spec": {
					"rules": [
						{
							"host": "www.example.org",
							"http": {
								"paths": [
									{"backend": {"resource": {"kind": "StorageBucket", "name": "b"}}}
								]
							}
						}
					]
				}
			}`,
			host: "www.example.org",
			want: "",
		},
		"a route": {
			resource: "httproutes." + gatewayGroup,
			object: routeWithRules(`[
				{"backendRefs": [{"name": "web"}, {"name": "green", "weight": 0}, {"name": "api", "namespace": "back"}]}
			]`),
			host: "www.example.org",
			want: "service/back/api service/shop/web",
		},
		"a route that redirects, too": {
			resource: "httproutes." + gatewayGroup,
			object: routeWithRules(`[
				{"backendRefs": [{"name": "web"}]},
				{"filters": [{"type": "RequestRedirect"}]}
			]`),
			host: "www.example.org",
			want: "service/shop/web",
		},
		"a route that only redirects": {
			resource: "httproutes." + gatewayGroup,
			object: routeWithRules(`[
				{"filters": [{"type": "RequestRedirect"}]}
			]`),
			host: "www.example.org",
			want: noBackend,
		},
		"a route of a certificate's solver": {
			resource: "httproutes." + gatewayGroup,
			object: routeWithRules(`[
				{
					"matches": [{"path": {"type": "Exact", "value": "/.well-known/acme-challenge/t0ken"}}],
					"backendRefs": [{"name": "cm-acme-http-solver-x"}]
				}
			]`),
			host: "www.example.org",
			want: noBackend,
		},
		"the Ingress of a certificate's solver": {
			resource: ingresses,
			object: `{
				"metadata": {"namespace": "shop", "name": "cm-acme-http-solver-x"},
				"spec": {
					"rules": [
						{
							"host": "www.example.org",
							"http": {
								"paths": [
									{"path": "/.well-known/acme-challenge/t0ken", "backend": {"service": {"name": "cm-acme-http-solver-x"}}}
								]
							}
						}
					]
				}
			}`,
			host: "www.example.org",
			want: noBackend,
		},
		"an Ingress with a redirect of the load balancer": {
			resource: ingresses,
			object: `{
				"metadata": {"namespace": "shop", "name": "i"},
				"spec": {
					"rules": [
						{
							"host": "www.example.org",
							"http": {
								"paths": [
									{
										"path": "/",
										"backend": {"service": {"name": "ssl-redirect", "port": {"name": "use-annotation"}}}
									},
									{"path": "/", "backend": {"service": {"name": "web"}}}
								]
							}
						}
					]
				}
			}`,
			host: "www.example.org",
			want: "service/shop/web",
		},
		"a route to another cluster": {
			resource: "httproutes." + gatewayGroup,
			object: routeWithRules(`[
				{"backendRefs": [{"group": "multicluster.x-k8s.io", "kind": "ServiceImport", "name": "web"}]}
			]`),
			host: "www.example.org",
			want: "",
		},
		"a Service": {
			resource: services,
			object: `{
				"metadata": {"namespace": "shop", "name": "web"},
				"spec": {"type": "LoadBalancer"}
			}`,
			host: "www.example.org",
			want: "service/shop/web",
		},
		"an ExternalName Service": {
			resource: services,
			object: `{
				"metadata": {"namespace": "shop", "name": "web"},
				"spec": {"type": "ExternalName", "externalName": "x.example.net"}
			}`,
			host: "www.example.org",
			want: "",
		},
		"a router of Traefik": {
			resource: "ingressroutes.traefik.io",
			object: `{
				"metadata": {"namespace": "shop", "name": "t"},
				"spec": {
					"routes": [
						{"match": "Host(` + "`www.example.org`" + `)", "services": [{"name": "web", "port": 80}]}
					]
				}
			}`,
			host: "www.example.org",
			want: "service/shop/web",
		},
		"a router of Traefik that only redirects": {
			resource: "ingressroutes.traefik.io",
			object: `{
				"metadata": {"namespace": "shop", "name": "t"},
				"spec": {
					"routes": [
						{
							"match": "Host(` + "`www.example.org`" + `)",
							"middlewares": [{"name": "to-https"}],
							"services": [{"name": "noop@internal", "kind": "TraefikService"}]
						}
					]
				}
			}`,
			host: "www.example.org",
			want: noBackend,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := servicesBehind(t, Keep{Services: true}, tt.resource, tt.object, tt.host); strings.Join(got, " ") != tt.want {
				t.Errorf("Services %v, want %s", got, tt.want)
			}
			if got := servicesBehind(t, Keep{Services: false}, tt.resource, tt.object, tt.host); got != nil {
				t.Errorf("Services %v, want none without Keep.Services", got)
			}
		})
	}
}

// servicesBehind reads an object, and returns the Services behind one of its hosts, or noBackend.
func servicesBehind(t *testing.T, keep Keep, resourceID, objectJSON, host string) (names []string) {
	t.Helper()
	s := newStore(resources())
	decode := func(into any) error { return json.Unmarshal([]byte(objectJSON), into) }
	_, o, err := s.byID[resourceID].readObject(newReader(keep, ""), decode)
	if err != nil {
		t.Fatal(err)
	}
	c := o.claim(s)
	for _, ref := range c.ServicesOf(host) {
		names = append(names, ref.String())
	}
	if c.NoBackend {
		names = append(names, noBackend)
	}
	return names
}
