package hosted_test

import (
	"context"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// recreated is a service with one zone, which gets another ID when it is created again.
type recreated struct{ id, reads int }

func (r *recreated) Find(context.Context, string) (int, error) { return r.id, nil }

func (r *recreated) Read(context.Context, string, *batchwrite.Content[int]) (int, *batchwrite.Content[int], error) {
	r.reads++
	return r.id, &batchwrite.Content[int]{}, nil
}

func (r *recreated) Batches(context.Context, *hosted.Zone[int, int], []backend.Change) batchwrite.Batches[int] {
	return batchwrite.Batches[int]{}
}

func (r *recreated) Classify(_ context.Context, err error) (backend.Kind, error) {
	return backend.Temporary, err
}

func (r *recreated) Close() error { return nil }

// A cached listing is not returned for a zone that was created again.
func TestListReadsARecreatedZone(t *testing.T) {
	t.Parallel()
	service := &recreated{id: 1}
	b := hosted.New(service, hosted.Ops{}, backend.Limits{}, time.Hour)
	defer b.Close()
	for _, step := range []struct{ id, reads int }{
		{id: 1, reads: 1},
		{id: 1, reads: 1}, // cached
		{id: 2, reads: 2}, // the zone was created again
		{id: 2, reads: 2}, // cached
	} {
		service.id = step.id
		if _, err := b.List(t.Context(), "zone.example"); err != nil {
			t.Fatal(err)
		}
		if service.reads != step.reads {
			t.Errorf("zone %d: read %d times, want %d", step.id, service.reads, step.reads)
		}
	}
}
