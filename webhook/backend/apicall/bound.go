package apicall

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/spokedns/spokedns/internal/grant"
)

const mebibyte = 1 << 20

// maxResponse is the largest response in bytes: ten times a page of records with long TXT values.
const maxResponse = 64 * mebibyte

// leastListingBytes is the size that a listing may have with any memory limit.
const leastListingBytes = 256 * mebibyte

// maxListingBytes returns the largest size of all pages of a listing, for a program with this memory limit (0: none). A million records are
// about 300 MB, and need half of that after parsing.
func maxListingBytes(granted uint64) int64 {
	const most = 1024 * mebibyte
	if granted == 0 {
		return most
	}
	limit := max(granted/2, leastListingBytes)
	return int64(min(limit, most))
}

// Together returns a context for requests whose responses have a common size limit, such as the pages of a listing.
func Together(ctx context.Context) context.Context {
	most := sync.OnceValue(func() int64 { return maxListingBytes(grant.Memory()) })
	return context.WithValue(ctx, pagesKey{}, &pages{most: most})
}

type pagesKey struct{}

// pages counts the bytes of several responses against their common limit.
type pages struct {
	most func() int64
	read atomic.Int64
}

// add counts bytes, and reports whether the limit allows them. Only large listings ask for the limit, because that reads several files.
func (p *pages) add(bytes int) (isAllowed bool) {
	read := p.read.Add(int64(bytes))
	return read <= leastListingBytes || read <= p.most()
}

// errTooLong is part of the errors about a size limit.
var errTooLong = errors.New("the URL must be that of the service itself, not of a proxy")

// Bound limits the size of a response. Reading more returns an error.
func Bound(resp *http.Response) {
	b := &bounded{ReadCloser: resp.Body}
	if resp.Request != nil {
		b.host = resp.Request.URL.Host
		b.pages, _ = resp.Request.Context().Value(pagesKey{}).(*pages) // nil unless the context is from Together
	}
	resp.Body = b
}

// bounded is the body of a response with a size limit.
type bounded struct {
	io.ReadCloser
	host  string
	read  int64
	pages *pages // limit shared with other responses; if it is nil, only maxResponse applies
}

// Read implements io.Reader.
func (b *bounded) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.read += int64(n)
	if b.read > maxResponse {
		return n, fmt.Errorf("the response of %s is longer than %d MiB: %w", b.host, maxResponse/mebibyte, errTooLong)
	}
	if b.pages != nil && !b.pages.add(n) {
		return n, fmt.Errorf("the pages of %s are longer than %d MiB together: %w; if the zone is that large, give this program more memory",
			b.host, b.pages.most()/mebibyte, errTooLong)
	}
	return n, err
}

// Body returns up to limit bytes of a response's body, which can then be read again.
func Body(resp *http.Response, limit int64) []byte {
	read, _ := io.ReadAll(io.LimitReader(resp.Body, limit)) // the next reader gets the error, too
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(read), resp.Body), resp.Body}
	return read
}
