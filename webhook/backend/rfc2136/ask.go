package rfc2136

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

var _ backend.Asker = (*Backend)(nil)

// Ask implements backend.Asker.
func (b *Backend) Ask(ctx context.Context, zone, name string, types []string) []backend.Answer {
	answers := make([]backend.Answer, len(b.servers))
	var all sync.WaitGroup
	for i, s := range b.servers {
		all.Go(func() { answers[i] = s.querier.answer(ctx, zone, name, types) })
	}
	all.Wait()
	return answers
}

func (q *querier) answer(ctx context.Context, zone, name string, types []string) backend.Answer {
	s := q.server
	out := backend.Answer{Server: s.addr}
	var questions []question
	for _, typ := range types {
		if t, ok := record.TypeOf(typ); ok {
			questions = append(questions, question{queryName(name), t, dns.ClassINET})
		}
	}

	var errs []error
	for i, r := range q.query(ctx, questions) {
		asked := questions[i]
		if r.err != nil {
			out.Err = s.explain(r.err) // the error concerns all queries
			return out
		}
		got, err := readAnswer(zone, asked, r.message)
		switch {
		case err != nil:
			errs = append(errs, err)
		case got.rcode != dns.RcodeSuccess:
			out.Err = fmt.Errorf("answers %s", record.CodeName(got.rcode))
			return out
		case !got.authority:
			out.Err = errors.New("answers without authority")
			return out
		case len(got.values) > 0:
			key := backend.Key{Name: name, Type: record.TypeName(asked.typ)}
			out.RRsets = append(out.RRsets, backend.RRset{Key: key, TTL: got.ttl, Values: got.values})
		}
	}
	out.Err = errors.Join(errs...)
	return out
}

// Inspect implements backend.Inspector.
func (b *Backend) Inspect(ctx context.Context, zone string) (h backend.Hosting, err error) {
	for _, answer := range b.Ask(ctx, zone, zone, []string{"NS"}) {
		err = errors.Join(err, answer.Err)
		if len(answer.RRsets) > 0 {
			return backend.Hosting{NameServers: answer.RRsets[0].Values}, nil
		}
	}
	return h, err
}
