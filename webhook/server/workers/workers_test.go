package workers_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/spokedns/spokedns/webhook/server/workers"
)

type counter struct{ running *atomic.Int32 }

func (c *counter) Work(ctx context.Context) {
	c.running.Add(1)
	<-ctx.Done()
	c.running.Add(-1)
}

func TestAWorkerRunsWhileATargetHasItsKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pool workers.Pool[int, *counter]
		var running atomic.Int32
		created := 0
		for _, step := range []struct {
			keys             map[string]int
			created, running int
		}{
			{map[string]int{"a": 1, "b": 1, "c": 2}, 2, 2},
			{map[string]int{"renamed": 1}, 2, 1},
			{map[string]int{"a": 3, "invalid": 4}, 3, 1},
			{nil, 3, 0},
		} {
			err := pool.Use(t.Context(), step.keys, func(target string) (*counter, error) {
				if target == "invalid" {
					return nil, errors.New("invalid")
				}
				created++
				return &counter{&running}, nil
			})
			synctest.Wait()
			if created != step.created || int(running.Load()) != step.running || (err == nil) != (len(pool.ByTarget()) == len(step.keys)) {
				t.Errorf("%v: %d were created, and %d run: %v", step.keys, created, running.Load(), err)
			}
		}
	})
}
