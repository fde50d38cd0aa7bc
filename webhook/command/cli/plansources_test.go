package cli

import "testing"

// If plan cannot predict the names of a source or an API group, it says so, and still plans the others, such as the Ingress www.
// In each case, changed has the manifests, and want and unwanted are parts of the output.
func TestPlanNamesTheSourcesThatItCannotPlan(t *testing.T) {
	const routeGroup = `---
apiVersion: zalando.org/v1
kind: RouteGroup
metadata: {name: a}
spec:
  hosts: [a.example.org]
`
	const hostRule = "Host(`a.example.org`)"
	// This router has the legacy API group of Traefik.
	const router = `---
apiVersion: traefik.containo.us/v1alpha1
kind: IngressRoute
metadata:
  name: a
  annotations: {external-dns.kubernetes.io/target: 10.1.1.1}
spec:
  routes:
    - match: ` + hostRule + "\n"
	www := ingressOf("a/www", noAnnotations, "nginx")
	keepAll := "views: [{name: main, zones: [example.org], backend: {memory: {}}}]\n" // a public view gets a warning
	checkPullRequests(t, map[string]pullRequest{
		"RouteGroup": {
			changed: www + routeGroup,
			status:  exitChanges,
			want:    []string{"address of Skipper", "2 to create"},
		},
		"no RouteGroup": {
			config:   keepAll,
			changed:  www,
			flags:    "-- --source=ingress --source=skipper-routegroup",
			status:   exitChanges,
			want:     []string{"+ www."},
			unwanted: []string{"WARNING"},
		},
		"connector": {
			changed: www,
			flags:   "-- --source=ingress --source=connector",
			status:  exitChanges,
			want:    []string{"+ www.", "--source=connector is not planned"},
		},
		"only connector": {
			changed: www,
			flags:   "-- --source=connector",
			status:  exitUnchanged,
			want:    []string{"--source=connector is not planned"},
		},
		"missing resource": {
			changed: www,
			flags:   "-- --source=ingress --source=unstructured --unstructured-resource=a.v1.test",
			status:  exitChanges,
			want:    []string{"+ www.", "a.v1.test is not planned"},
		},
		"existing resource": {
			config:   keepAll,
			changed:  www,
			flags:    "-- --source=ingress --source=unstructured --unstructured-resource=services.v1",
			status:   exitChanges,
			unwanted: []string{"WARNING"},
		},
		"unread group": {
			changed: www + router,
			status:  exitChanges,
			want:    []string{"1 to create", "traefik.containo.us"},
		},
		"unwatched group": {
			changed: www + router,
			flags:   "-- --source=ingress --source=traefik-proxy --traefik-enable-legacy",
			status:  exitChanges,
			want:    []string{"1 to create", "traefik.containo.us"},
		},
	})
}
