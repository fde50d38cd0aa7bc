package externaldns

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"
)

func TestRouteGroupsAreOnlyServedToTheSource(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer user" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(api.Close)
	local, err := serveRouteGroups(t.Context(), &rest.Config{Host: api.URL, BearerToken: "user"})
	if err != nil {
		t.Fatal(err)
	}

	const routeGroups = "/apis/zalando.org/v1/routegroups"
	for _, c := range []struct {
		method, path, token string
		want                int
	}{
		{http.MethodGet, routeGroups, local.BearerToken, http.StatusOK},
		{http.MethodGet, routeGroups, "other", http.StatusForbidden},
		{http.MethodDelete, routeGroups, local.BearerToken, http.StatusForbidden},
		{http.MethodGet, "/api/v1/pods", local.BearerToken, http.StatusForbidden},
	} {
		request, err := http.NewRequest(c.method, local.Host+c.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+c.token)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != c.want {
			t.Errorf("%+v: got the status %d", c, response.StatusCode)
		}
	}
}
