package targetwatch_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/targetwatch"
)

func TestAMemberIsReportedUntilAUserEndsItsDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged bytes.Buffer
		var isDown atomic.Bool
		var changes atomic.Int32
		w := targetwatch.New(nil, slog.New(slog.NewTextHandler(&logged, nil)), func() { changes.Add(1) })
		w.Checks.Dial = func(context.Context, string, string) (net.Conn, error) {
			if isDown.Load() {
				return nil, errors.New("refused")
			}
			conn, _ := net.Pipe()
			return conn, nil
		}
		err := w.Use(t.Context(), tree.Targets{
			"fiber": {Static: []string{"203.0.113.1"}, Check: &tree.Check{TCP: 443, Every: time.Second, Failures: 3}},
			"lte":   {Static: []string{"198.51.100.1"}}, "online": {First: []string{"fiber", "lte"}},
		})
		if err != nil {
			t.Fatal(err)
		}
		expect := func(address, problem string, lines int) {
			t.Helper()
			time.Sleep(time.Minute)
			before := changes.Load()
			time.Sleep(time.Minute)
			synctest.Wait()
			problems, v := w.Problems(), w.Tree().Node("online").For(tree.Question{})
			if v.String() != address || (len(problems) == 1) != (problem != "") || !strings.Contains(fmt.Sprint(problems), problem) {
				t.Errorf("got %s and %v, want %s and %q", v.String(), problems, address, problem)
			}
			if got := strings.Count(logged.String(), "\n"); got != lines || changes.Load() != before {
				t.Errorf("got %d changes without a cause, and the log:\n%s", changes.Load()-before, &logged)
			}
		}
		expect("203.0.113.1", "", 0)
		isDown.Store(true)
		expect("198.51.100.1", "target online: fiber is down (its health check fails: refused)", 1)
		isDown.Store(false)
		expect("198.51.100.1", "spokedns confirm --target=fiber", 2)
		w.Release(map[string]time.Time{w.Delayed()[0]: time.Now()})
		expect("203.0.113.1", "", 3)
	})
}
