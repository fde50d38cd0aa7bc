package extdns

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
)

const (
	perPart  = 1024     // the maximum number of endpoints in a part
	readSize = 32 << 10 // the decoder itself only reads 512 bytes at a time
)

// OnePart returns endpoints or changes that are in memory as the only part of a call.
func OnePart[T any](all T) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) { yield(all, nil) }
}

// changeParts decodes the changes in a body while they are received. Each part has endpoints in only one of its four lists.
func changeParts(in *body) iter.Seq2[*plan.Changes, error] {
	return func(yield func(*plan.Changes, error) bool) {
		r := newPartReader(in)
		if err := r.end(r.changes(yield)); err != nil {
			yield(nil, err)
		}
	}
}

// endpointParts decodes the array of endpoints in a body while it is received.
func endpointParts(in *body) iter.Seq2[[]*endpoint.Endpoint, error] {
	return func(yield func([]*endpoint.Endpoint, error) bool) {
		r := newPartReader(in)
		if err := r.end(r.endpoints(func(part []*endpoint.Endpoint) bool { return yield(part, nil) })); err != nil {
			yield(nil, err)
		}
	}
}

var (
	errEnough    = errors.New("the rest of the request is not needed")
	errHugeValue = errors.New("an endpoint has more than 64 MiB") // it is temporary, like every excess of a limit
	errSyntax    = errors.New("the request does not contain endpoints or changes of external-dns")
)

// partReader decodes a body, and keeps only one part in memory.
type partReader struct {
	*json.Decoder
	body     *body
	value    io.LimitedReader     // the decoder has a whole value in memory
	reusable []*endpoint.Endpoint // each part overwrites them
}

func newPartReader(in *body) *partReader {
	r := &partReader{body: in, value: io.LimitedReader{R: bufio.NewReaderSize(in, readSize), N: defaultMaxBody}}
	r.Decoder = json.NewDecoder(&r.value)
	return r
}

// end returns the error of a body whose value was read with the result err. Nothing may follow that value.
func (r *partReader) end(err error) error {
	if err == nil {
		if _, next := r.Token(); !errors.Is(next, io.EOF) || r.value.N <= 0 {
			err = cmp.Or(next, errSyntax)
		}
	}
	if err == nil || errors.Is(err, errEnough) {
		return nil
	}
	if r.value.N <= 0 {
		return cmp.Or(r.body.failure, errHugeValue)
	}
	return cmp.Or(r.body.failure, malformed(err))
}

func (r *partReader) expect(want json.Delim) error {
	got, err := r.Token()
	if err == nil && got != want {
		return errSyntax
	}
	return err
}

// changes reads an object with lists of endpoints. It returns errEnough if yield returns false.
func (r *partReader) changes(yield func(*plan.Changes, error) bool) error {
	var part plan.Changes
	lists := map[string]*[]*endpoint.Endpoint{
		"create": &part.Create, "updateold": &part.UpdateOld, "updatenew": &part.UpdateNew, "delete": &part.Delete,
	}
	err := r.expect('{')
	for err == nil && r.More() {
		var member json.Token
		if member, err = r.Token(); err != nil {
			break
		}
		name, _ := member.(string)
		list := lists[strings.ToLower(name)] // json.Unmarshal also ignores the case of names, and unknown members
		if list == nil {
			err = r.Decode(new(json.RawMessage))
			continue
		}
		err = r.endpoints(func(endpoints []*endpoint.Endpoint) bool {
			part = plan.Changes{}
			*list = endpoints
			return yield(&part, nil)
		})
	}
	if err != nil {
		return err
	}
	return r.expect('}')
}

// endpoints reads an array of endpoints, or null. It returns errEnough if yield returns false.
func (r *partReader) endpoints(yield func([]*endpoint.Endpoint) bool) error {
	if open, err := r.Token(); err != nil || open == nil {
		return err
	} else if open != json.Delim('[') {
		return errSyntax
	}
	var part []*endpoint.Endpoint
	for r.More() {
		r.value.N = defaultMaxBody
		part = append(part, r.resetEndpoint(len(part)))
		if err := r.Decode(&part[len(part)-1]); err != nil {
			return err
		}
		if len(part) == perPart || !r.More() {
			if !yield(part) {
				return errEnough
			}
			part = part[:0]
		}
	}
	return r.expect(']')
}

// resetEndpoint returns an empty endpoint for position i of a part.
func (r *partReader) resetEndpoint(i int) *endpoint.Endpoint {
	if i == len(r.reusable) {
		r.reusable = append(r.reusable, new(endpoint.Endpoint))
	}
	e := r.reusable[i]
	clear(e.Labels)
	*e = endpoint.Endpoint{Labels: e.Labels} // the map is reused, because it is the largest allocation
	return e
}
