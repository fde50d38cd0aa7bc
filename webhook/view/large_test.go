package view_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/extdns"
)

// memoryMeter is a backend that measures the memory in use when it receives changes.
type memoryMeter struct {
	backend.Backend
	inUse uint64
}

func (w *memoryMeter) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	w.inUse = max(w.inUse, inUse())
	return w.Backend.Apply(ctx, zone, changes)
}

func inUse() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// All names point to the hub, whose address changes. external-dns sends each record twice, with labels that need most of the memory. The
// webhook keeps only a small part of that while the backend works.
func TestMemoryOfALargeApply(t *testing.T) {
	const names, maxBytes = 10_000, 1500 // the limit is per name; the request has 7000 bytes per name
	var w *memoryMeter
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend {
		w = &memoryMeter{Backend: b}
		return w
	}
	r := start(t, s)
	h := extdns.Handler(r, extdns.Options{Budget: time.Hour}, slog.New(slog.DiscardHandler))
	labels := `"labels":{"owner":"me","resource":"` + strings.Repeat("x", 1600) + `","ownedRecord":"`
	list := func(to io.Writer, name, address string) {
		fmt.Fprintf(to, `%q:[null`, name) // null is ignored, and lets each endpoint begin with a comma
		for i := range names {
			fmt.Fprintf(to, `,{"dnsName":"host%d.example.org","targets":[%q],"recordType":"A","recordTTL":300,%s"}}`, i, address, labels)
		}
		for i := range names {
			fmt.Fprintf(to,
				`,{"dnsName":"a-host%d.example.org","targets":["\"heritage=external-dns,external-dns/owner=me\""],`+
					`"recordType":"TXT",%shost%d.example.org"}}`,
				i, labels, i)
		}
		fmt.Fprint(to, `]`)
	}
	apply := func(write func(io.Writer)) (size int64) {
		t.Helper()
		from, to := io.Pipe()
		go func() {
			buffered := bufio.NewWriterSize(to, 1<<20)
			write(buffered)
			_ = to.CloseWithError(buffered.Flush())
		}()
		counted := &countingReader{Reader: from}
		request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/records", counted)
		request.Header.Set("Content-Type", extdns.MediaType)
		response := httptest.NewRecorder()
		h.ServeHTTP(response, request)
		if response.Code != http.StatusNoContent {
			t.Fatalf("status %d: %s", response.Code, response.Body)
		}
		return counted.n
	}

	apply(func(to io.Writer) {
		fmt.Fprint(to, "{")
		list(to, "create", "203.0.113.10")
		fmt.Fprint(to, "}")
	})
	r.records(t)
	before := inUse()
	w.inUse = 0
	size := apply(func(to io.Writer) {
		fmt.Fprint(to, "{")
		list(to, "updateOld", "203.0.113.10")
		fmt.Fprint(to, ",")
		list(to, "updateNew", "203.0.113.20")
		fmt.Fprint(to, "}")
	})
	const defaultMaxBody = 64 << 20
	if size <= defaultMaxBody {
		t.Errorf("the request has %d bytes only", size)
	}
	if got := (w.inUse - before) / names; w.inUse < before || got > maxBytes {
		t.Errorf("%d bytes are in use for each name, want at most %d", got, maxBytes)
	}

	moved := 0
	for _, e := range r.records(t) {
		if e.RecordType == "A" && e.Targets[0] == "203.0.113.20" {
			moved++
		}
	}
	if moved != names {
		t.Errorf("%d of %d names moved", moved, names)
	}
}

// countingReader counts the bytes that are read.
type countingReader struct {
	io.Reader
	n int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.n += int64(n)
	return n, err
}
