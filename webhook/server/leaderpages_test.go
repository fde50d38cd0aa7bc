package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A standby replica serves the pages of the leader, and its own if the leader does not respond.
func TestStandbyServesPagesOfLeader(t *testing.T) {
	pagesWith := func(text string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, text+r.URL.RequestURI()) })
	}
	leader := httptest.NewServer(pagesWith("leader"))
	defer leader.Close()
	holder := "a"
	seconds := int32(15)
	now := metav1.NewMicroTime(time.Now())
	api := &leaseServer{lease: &coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{
			Name: "external-dns", ResourceVersion: "1",
			Annotations: map[string]string{"dns.spokedns.io/leader-address": holder + " " + leader.Listener.Addr().String()},
		},
		Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder, LeaseDurationSeconds: &seconds, RenewTime: &now},
	}}

	standby := api.replica(t.Context(), "b")
	defer standby.stop()
	deadline := time.Now().Add(10 * time.Second)
	for standby.leaderAddress() == "" {
		if time.Now().After(deadline) {
			t.Fatal("the standby replica does not know the address of the leader")
		}
		time.Sleep(10 * time.Millisecond)
	}

	pages := standby.leaderPages(pagesWith("own"))
	expect := func(want string, header http.Header) {
		t.Helper()
		r := httptest.NewRequest(http.MethodGet, "/names?q=www", nil)
		w := httptest.NewRecorder()
		r.Header = header
		pages.ServeHTTP(w, r)
		if w.Body.String() != want {
			t.Errorf("got %q, want %q", w.Body, want)
		}
	}

	expect("leader/names?q=www", http.Header{})
	expect("own/names?q=www", http.Header{forwardedHeader: {"true"}})
	leader.Close()
	expect("own/names?q=www", http.Header{})
}
