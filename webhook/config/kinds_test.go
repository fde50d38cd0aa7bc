package config_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
)

func TestOptionalKindsFollowTheSources(t *testing.T) {
	optionalIn := func(kinds []string) string {
		return strings.Join(slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(claim.Kinds(), kind) }), " ")
	}
	for _, c := range []struct{ kinds, optionalKinds, sources, wantWatched, wantRequired string }{
		{kinds: "all", wantWatched: "route httpproxy routegroup tcpingress host"},
		{kinds: "all", sources: "ingress node"},
		{kinds: "all", sources: "openshift-route", wantWatched: "route"},
		{kinds: "all host", sources: "openshift-route", wantWatched: "host route", wantRequired: "host"},
		{kinds: "ingress"},
		{kinds: "ingress", sources: "kong-tcpingress", wantWatched: "tcpingress"},
		{kinds: "ingress", optionalKinds: "route", wantWatched: "route"},
		{kinds: "route", sources: "openshift-route", wantWatched: "route", wantRequired: "route"},
	} {
		var f config.File
		f.Kubernetes = config.Kubernetes{Kinds: strings.Fields(c.kinds), OptionalKinds: strings.Fields(c.optionalKinds)}
		f.Filters.Sources = strings.Fields(c.sources)
		watched, required := optionalIn(f.WatchedKinds()), optionalIn(f.Kubernetes.Watched())
		if watched != c.wantWatched || required != c.wantRequired {
			t.Errorf("%+v: watches %q, and requires %q", c, watched, required)
		}
	}
}
