package extdns

import (
	"encoding/json"
	"errors"
	"io"
	"iter"
	"strings"
	"unsafe"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
)

const (
	window    = 256 << 10 // bytes of the body that are read at a time
	smallBody = 4 << 10   // a shorter body is read without allocating a whole window
	perPart   = 1024      // maximum number of endpoints in a part
)

// parts decodes the changes in body while they are received.
func parts(body io.Reader) iter.Seq2[*plan.Changes, error] {
	return func(yield func(*plan.Changes, error) bool) {
		r := partReader{body: body}
		if err := r.changes(yield); err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	}
}

// endpointParts decodes the array of endpoints in body while it is received.
func endpointParts(body io.Reader) iter.Seq2[[]*endpoint.Endpoint, error] {
	return func(yield func([]*endpoint.Endpoint, error) bool) {
		r := partReader{body: body}
		var part []*endpoint.Endpoint
		err := r.endpoints(&part, func() bool { return yield(part, nil) })
		if err == nil {
			err = r.expectEnd()
		}
		if err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	}
}

var (
	errEnough = errors.New("the rest of the request is not needed")
	errSyntax = errors.New("the request does not contain endpoints or changes of external-dns")
)

// partReader decodes a body, and keeps only one window (a chunk of the body) in memory.
type partReader struct {
	scanner  // its text is the current window, and at is the position in it
	body     io.Reader
	err      error                // the last error from reading body
	reusable []*endpoint.Endpoint // the endpoints that each part overwrites
}

// nextWindow replaces the text by a new window, which begins with the unread rest of the old one. It returns false at the end of the body.
func (r *partReader) nextWindow() bool {
	if r.err != nil {
		return false
	}
	rest := r.text[r.at:]
	next := r.readWindow(rest)
	r.text = unsafe.String(unsafe.SliceData(next), len(next))
	r.at = 0
	return len(next) > len(rest)
}

// readWindow returns rest, followed by the next bytes of the body.
func (r *partReader) readWindow(rest string) []byte {
	if isFirst := r.text == ""; isFirst {
		beginning := r.fill(make([]byte, 0, smallBody))
		if r.err != nil { // the body has ended already
			return beginning
		}
		return r.fill(append(make([]byte, 0, window), beginning...))
	}
	size := max(window, 2*len(rest)) // grows for a value that is longer than a window
	return r.fill(append(make([]byte, 0, size), rest...))
}

// fill appends from the body until the buffer is full, or the body ends.
func (r *partReader) fill(buffer []byte) []byte {
	for len(buffer) < cap(buffer) && r.err == nil {
		var n int
		n, r.err = r.body.Read(buffer[len(buffer):cap(buffer)])
		buffer = buffer[:len(buffer)+n]
	}
	return buffer
}

// peek skips white space, and returns the first byte of the next token without consuming it, or 0 at the end.
func (r *partReader) peek() byte {
	r.space()
	for r.at == len(r.text) {
		if !r.nextWindow() {
			return 0
		}
		r.space()
	}
	return r.text[r.at]
}

// expect reads the byte c, and returns an error if another byte follows.
func (r *partReader) expect(c byte) error {
	if r.peek() != c {
		return r.bodyError(errSyntax)
	}
	r.at++
	return nil
}

// bodyError returns the error from reading the body or, if reading has succeeded, err as a malformed body.
func (r *partReader) bodyError(err error) error {
	if r.err != nil && !errors.Is(r.err, io.EOF) {
		return r.err
	}
	return malformed(err)
}

// value decodes the next value with encoding/json.
func (r *partReader) value(to any) error {
	size := r.bufferValue()
	text := r.text[r.at : r.at+size]
	r.at += size
	if err := json.Unmarshal([]byte(text), to); err != nil {
		return r.bodyError(err)
	}
	return nil
}

// bufferValue reads windows until the text contains all of the next value, and returns the value's size. For a value that is cut off or
// too long, it returns the size of the unread text, which encoding/json then reports as invalid.
func (r *partReader) bufferValue() int {
	r.peek() // skips white space
	for {
		if size := valueSize(r.text[r.at:]); size > 0 {
			return size
		}
		isTooLong := len(r.text)-r.at >= defaultMaxBody
		if isTooLong || !r.nextWindow() {
			return len(r.text) - r.at
		}
	}
}

// valueSize returns the length of the JSON value at the beginning of text, or 0 if text does not contain its end.
func valueSize(text string) int {
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++ // skips the escaped character
		case c == '"':
			quoted = !quoted
			if !quoted && depth == 0 {
				return i + 1
			}
		case quoted:
			continue
		case c == '{' || c == '[':
			depth++
		case depth == 0 && strings.IndexByte(",:]} \t\r\n", c) >= 0:
			return max(i, 1) // the end of a number or literal; a stray delimiter counts as one byte
		case c == '}' || c == ']':
			depth--
			if depth == 0 {
				return i + 1
			}
		}
	}
	return 0
}

// list reads an object or array, and calls element for each of its elements.
func (r *partReader) list(open, end byte, element func() error) error {
	if err := r.expect(open); err != nil {
		return err
	}
	if r.peek() == end {
		r.at++
		return nil
	}
	for {
		if err := element(); err != nil {
			return err
		}
		if r.peek() != ',' {
			return r.expect(end)
		}
		r.at++
	}
}

// changes reads the complete body, which is one object. Each part that it yields has endpoints in only one of its four lists.
func (r *partReader) changes(yield func(*plan.Changes, error) bool) error {
	var part plan.Changes
	lists := map[string]*[]*endpoint.Endpoint{
		"create": &part.Create, "updateold": &part.UpdateOld, "updatenew": &part.UpdateNew, "delete": &part.Delete,
	}
	err := r.list('{', '}', func() error {
		var name string
		if err := r.value(&name); err != nil {
			return err
		}
		if err := r.expect(':'); err != nil {
			return err
		}
		to := lists[strings.ToLower(name)] // encoding/json ignores the case of names, too
		if to == nil {
			return r.value(new(json.RawMessage)) // unknown members are ignored
		}
		return r.endpoints(to, func() bool { return yield(&part, nil) })
	})
	if err != nil {
		return err
	}
	return r.expectEnd()
}

// expectEnd returns an error unless the body ends here.
func (r *partReader) expectEnd() error {
	if r.peek() != 0 || !errors.Is(r.err, io.EOF) {
		return r.bodyError(errSyntax)
	}
	return nil
}

// endpoints reads an array of endpoints into to. It calls yieldPart after each part, and returns errEnough if yieldPart returns false.
func (r *partReader) endpoints(to *[]*endpoint.Endpoint, yieldPart func() bool) error {
	if r.peek() != '[' {
		return r.value(to) // encoding/json accepts null, and rejects everything else
	}
	defer func() { *to = nil }() // the parts of the next array must not repeat these endpoints
	err := r.list('[', ']', func() error {
		if len(*to) == perPart {
			if !yieldPart() {
				return errEnough
			}
			*to = (*to)[:0]
			r.values = r.values[:0] // the next part also reuses the memory of the targets
		}
		e, err := r.nextEndpoint(len(*to))
		if err != nil {
			return err
		}
		*to = append(*to, e)
		return nil
	})
	if err != nil {
		return err
	}
	if !yieldPart() {
		return errEnough
	}
	return nil
}

// nextEndpoint reads the endpoint for position i of a part. It tries the fast scanner first. If the scanner does not support the JSON, or
// the window ends within the endpoint, it reads the endpoint again with encoding/json.
func (r *partReader) nextEndpoint(i int) (*endpoint.Endpoint, error) {
	start := r.at
	if e := r.resetEndpoint(i); r.endpoint(e) {
		return e, nil
	}
	r.at = start
	var e *endpoint.Endpoint
	err := r.value(&e)
	return e, err
}

// resetEndpoint returns an empty endpoint for position i of a part. All parts use the same endpoints.
func (r *partReader) resetEndpoint(i int) *endpoint.Endpoint {
	if i == len(r.reusable) {
		r.reusable = append(r.reusable, new(endpoint.Endpoint))
	}
	e := r.reusable[i]
	clear(e.Labels)
	*e = endpoint.Endpoint{Labels: e.Labels} // the map is reused, because it is the largest allocation
	return e
}
