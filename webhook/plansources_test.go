package main

import "testing"

func TestPlanNamesTheSourcesThatItCannotPlan(t *testing.T) {
	const routeGroup = "---\n{apiVersion: zalando.org/v1, kind: RouteGroup, metadata: {name: a}, spec: {hosts: [a.example.org]}}\n"
	const router = "---\n{apiVersion: traefik.containo.us/v1alpha1, kind: IngressRoute, spec: {routes: [{match: 'Host(`a.example.org`)'}]}," +
		" metadata: {name: a, annotations: {external-dns.kubernetes.io/target: 10.1.1.1}}}\n"
	const beside = "-- --source=ingress --source="
	www := ingressOf("a/www", "", "nginx")
	checkPullRequests(t, map[string]pullRequest{
		"RouteGroup":     {changed: www + routeGroup, status: 2, want: "address of Skipper|2 to create"},
		"no RouteGroup":  {changed: www, flags: beside + "skipper-routegroup", status: 2, want: "+ www.|!WARNING"},
		"connector":      {changed: www, flags: beside + "connector", status: 2, want: "+ www.|--source=connector is not planned"},
		"only connector": {changed: www, flags: "-- --source=connector", want: "--source=connector is not planned"},
		"missing resource": {
			changed: www, flags: beside + "unstructured --unstructured-resource=a.v1.test", status: 2, want: "+ www.|a.v1.test is not planned",
		},
		"existing resource": {changed: www, flags: beside + "unstructured --unstructured-resource=services.v1", status: 2, want: "!WARNING"},
		"unread group":      {changed: www + router, status: 2, want: "1 to create|traefik.containo.us"},
		"unwatched group": {
			changed: www + router, flags: beside + "traefik-proxy --traefik-enable-legacy", status: 2, want: "1 to create|traefik.containo.us",
		},
	})
}
