// Package simulation tests the whole webhook with random configurations and random histories of objects, reloads and outages. It has only
// tests.
//
// Each history runs the real server and the sources, registry and planner of external-dns, with an API server and zones in memory, in
// simulated time. The rules are not implemented a second time: the expected records follow from the settled state, which is what a new
// webhook publishes in empty zones. The files fleet*_test.go have a second kind of history, with several clusters on the same zones. The
// files intent*_test.go have a third, in which nothing fails, and each change has to arrive in time. The files pods*_test.go compare the
// local name servers of several pods. The files slips*_test.go have many names, default settings, and mistakes, restores and copies.
// The files combined*_test.go have targets with members that fail. In the files ordinary*_test.go, teams that mean well deploy, move and
// share names. Only these two kinds have a model of the expected records.
//
//	go test ./webhook/simulation                              the histories of make test FULL=1
//	go test ./webhook/simulation -first=5000 -histories=100   the histories of other seeds
//	go test ./webhook/simulation -first=5042 -histories=1 -trace   one history, with the webhook's log and all changes of zones
//
// A seed determines the history and the jitter of retries, but not the order of goroutines or of maps.
package simulation
