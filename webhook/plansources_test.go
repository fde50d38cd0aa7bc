package main

import "testing"

// In the expected output, | separates texts, and a text after ! must be absent.

func TestPlanNamesTheSourcesThatItCannotPlan(t *testing.T) {
	const routeGroup = "---\n{apiVersion: zalando.org/v1, kind: RouteGroup, metadata: {name: a}, spec: {hosts: [a.example.org]}}\n"
	const router = "---\n{apiVersion: traefik.containo.us/v1alpha1, kind: IngressRoute, spec: {routes: [{match: 'Host(`a.example.org`)'}]}," +
		" metadata: {name: a, annotations: {external-dns.kubernetes.io/target: 10.1.1.1}}}\n"
	const ingressAnd = "-- --source=ingress --source="
	www := ingressOf("a/www", "", "nginx")
	checkPullRequests(t, map[string]pullRequest{
		"RouteGroup":     {changed: www + routeGroup, status: exitChanges, want: "address of Skipper|2 to create"},
		"no RouteGroup":  {changed: www, flags: ingressAnd + "skipper-routegroup", status: exitChanges, want: "+ www.|!WARNING"},
		"connector":      {changed: www, flags: ingressAnd + "connector", status: exitChanges, want: "+ www.|--source=connector is not planned"},
		"only connector": {changed: www, flags: "-- --source=connector", want: "--source=connector is not planned"},
		"missing resource": {
			changed: www, flags: ingressAnd + "unstructured --unstructured-resource=a.v1.test", status: exitChanges,
			want: "+ www.|a.v1.test is not planned",
		},
		"existing resource": {
			changed: www, flags: ingressAnd + "unstructured --unstructured-resource=services.v1", status: exitChanges, want: "!WARNING",
		},
		"unread group": {changed: www + router, status: exitChanges, want: "1 to create|traefik.containo.us"},
		"unwatched group": {
			changed: www + router, flags: ingressAnd + "traefik-proxy --traefik-enable-legacy", status: exitChanges,
			want: "1 to create|traefik.containo.us",
		},
	})
}
