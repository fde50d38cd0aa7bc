package rfc2136

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// fullTransferInterval is the maximum time between full transfers. Serials and differences do not show that a zone was restored to older
// content while its server was running. Each zone takes a random time from the last quarter, so that not all are due at once.
const fullTransferInterval = 10 * time.Minute

// read updates the session's copy. It queries the SOA record, then transfers the differences if the server has them, or the whole zone.
//
// Serials are only comparable during one connection for queries. After a restart, the server may have a restored zone, which other
// clients have changed until it reached the serial of the copy.
func (s *session) read(ctx context.Context) error {
	if s.copy == nil {
		return s.transferAll(ctx)
	}
	current, err := s.querySOA(ctx)
	if err != nil {
		return err
	}
	mayHaveRestarted := current.conn != s.witness
	if mayHaveRestarted || time.Now().After(s.nextFullTransfer) {
		return s.transferAll(ctx)
	}
	if current.SOA == s.copy.version {
		return nil
	}
	if current.Serial == s.copy.version.Serial {
		return s.transferAll(ctx) // another field of the SOA has changed, and there are no differences between equal serials
	}
	return s.transferUpTo(ctx, current.SOA)
}

// transferUpTo updates the copy with the differences up to the announced version. If the server has none, or they lead to another version,
// it transfers the whole zone.
func (s *session) transferUpTo(ctx context.Context, announced SOA) error {
	serialHasRisen := Newer(announced.Serial, s.copy.version.Serial)
	if err := s.transfer(ctx, s.copy); err != nil {
		if isTransport(err) {
			return err
		}
		return s.transferAll(ctx)
	}
	reached := s.copy.version
	changedSinceQuery := serialHasRisen && Newer(reached.Serial, announced.Serial) // by another client
	if reached == announced || changedSinceQuery {
		return nil
	}
	return s.transferAll(ctx)
}

// transferAll replaces the copy with a full transfer of the zone.
func (s *session) transferAll(ctx context.Context) error {
	fullTransfers := s.server.route.lender.fullTransfers
	if fullTransfers.Acquire(ctx, 1) != nil {
		return context.Cause(ctx)
	}
	defer fullTransfers.Release(1)
	if err := s.recentOutage(); err != nil {
		return err
	}
	witness, _, err := s.server.querier.connection(ctx)
	if err == nil {
		err = s.transfer(ctx, nil)
	}
	if err == nil {
		s.witness = witness
	}
	return err
}

// servedSOA is the answer to an SOA query.
type servedSOA struct {
	SOA
	ttl  uint32
	conn *queryConn // on which it was received
}

// querySOA queries the zone's SOA record. It waits for no transfer or update of another zone.
func (s *session) querySOA(ctx context.Context) (servedSOA, error) {
	if err := s.recentOutage(); err != nil {
		return servedSOA{}, err
	}
	a := s.server.querier.query(ctx, []question{{s.zone, dns.TypeSOA, dns.ClassINET}})[0]
	if a.err != nil {
		return servedSOA{}, a.err
	}
	s.roundTrip = a.received.Sub(a.sent)
	if a.message.Rcode != dns.RcodeSuccess {
		return servedSOA{}, s.responseError("read", a.message.Rcode)
	}
	r := findSOA(a.message, s.zone)
	if r == nil {
		return servedSOA{}, fmt.Errorf("%s has no SOA record of the zone", s.server.addr)
	}
	soa, err := soaOf(r)
	return servedSOA{soa, r.TTL, a.conn}, err
}

// transfer updates the copy with the differences since base, or with the whole zone if base is nil.
func (s *session) transfer(ctx context.Context, base *zoneCopy) error {
	t := &transfer{zone: s.zone, scope: s.scope, base: base}
	if base != nil {
		t.patch = newPatch(base)
	}
	if s.copy != nil {
		t.size = len(s.copy.sets)
	}

	if err := s.requestTransfer(ctx, t); err != nil {
		return err
	}
	s.replaceCopy(t)
	return nil
}

// requestTransfer requests the differences since the base of t, or the whole zone, and passes the response to t.
func (s *session) requestTransfer(ctx context.Context, t *transfer) error {
	isComplete := false
	defer func() {
		if !isComplete {
			s.close() // otherwise the next request would read the rest of this response
		}
		s.giveBack()
	}()
	m, err := question{s.zone, dns.TypeAXFR, dns.ClassINET}.message()
	if err != nil {
		return err
	}
	if t.base != nil {
		since := t.base.version
		m.SetIxfr(m.Question[0].Name, since.Serial, dns.Fqdn(since.MName), dns.Fqdn(since.RName))
	}
	a, err := s.request(ctx, m)
	if err == nil {
		err = s.readTransfer(ctx, a, t)
	}
	isComplete = err == nil
	return err
}

// replaceCopy makes the result of a complete transfer the session's copy.
func (s *session) replaceCopy(t *transfer) {
	next := t.result()
	if s.copy != nil && Newer(s.copy.version.Serial, next.version.Serial) {
		s.rolledBack = true
		s.lastChange = lastChange{} // the restored zone does not contain the last change
	}
	if t.full != nil {
		next.reuse(s.copy)
		s.nextFullTransfer = time.Now().Add(fullTransferInterval - rand.N(fullTransferInterval/4))
	}
	s.copy = next
}

// readTransfer passes the records of all messages of the response to t, and checks that the last message is signed.
func (s *session) readTransfer(ctx context.Context, a *answer, t *transfer) error {
	for {
		if a.Rcode != dns.RcodeSuccess {
			return s.responseError("transfer", a.Rcode)
		}
		for i := range a.Answer {
			if err := t.record(&a.Answer[i]); err != nil {
				return err
			}
		}

		if t.phase == opening { // the first message had no records
			return s.transferUnsupported()
		}
		if t.complete() {
			return a.verifier.Complete()
		}
		if s.server.memoryLimit > 0 && t.memory() > s.server.memoryLimit {
			return &tooLarge{s.server.addr, s.zone, t.count, s.server.memoryLimit}
		}
		if err := a.readNext(ctx); err != nil {
			return fmt.Errorf("the transfer was cut after %d records: %w", t.count, err)
		}
	}
}

// transfer processes the records of an AXFR (RFC 5936 §2.2) or IXFR (RFC 1995 §4) response in order. With the serials of their SOA
// records, the two forms are:
//
//	full:        SOA 3, all records, SOA 3
//	incremental: SOA 3, (SOA 1, deleted, SOA 2, added), (SOA 2, deleted, SOA 3, added), SOA 3
//
// Each pair of parentheses is one difference. A server may respond to an IXFR query with either form.
type transfer struct {
	zone  string
	scope *scope
	base  *zoneCopy // nil: full transfer
	size  int       // expected number of RRsets
	count int       // number of records read

	phase      phase
	target     SOA           // version of the zone on the server
	soa        backend.RRset // the SOA record of target, if it is in the scope
	stepTarget SOA           // version after the current difference
	full       *zoneCopy     // result of a full transfer
	patch      *patch        // result of an incremental transfer

	journaled map[backend.Key]bool // if it is not nil, it gets the changed RRsets, and no copy is made
}

type phase int

const (
	opening  phase = iota // the first record is the SOA of the target
	choosing              // the second record shows whether the transfer is incremental
	filling               // full transfer: all records up to the same SOA
	removing              // difference: deleted records, up to the SOA of its new version
	adding                // difference: added records, up to the SOA of the next difference or the target
	finished
)

var (
	errNoStart  = errors.New("the transfer does not start with the zone's SOA record")
	errClass    = errors.New("a record of another class than IN")
	errNoChain  = errors.New("the differences of the transfer do not follow each other")
	errTrailing = errors.New("the transfer contains more records after its end")
	errChanged  = errors.New("the zone changed during the transfer")
)

// complete reports whether the transfer has ended. If the response to an IXFR is a single SOA that is not newer, there are no
// differences.
func (t *transfer) complete() bool {
	if t.phase == choosing {
		return !Newer(t.target.Serial, t.base.version.Serial)
	}
	return t.phase == finished
}

// result returns the new copy after a complete transfer. The base must not be used afterwards.
func (t *transfer) result() *zoneCopy {
	switch {
	case t.full != nil:
		return t.full.finish(t.target, t.soa)
	case t.phase == finished:
		t.patch.put(t.soa)
		return t.patch.commit(t.target)
	}
	return t.base // there were no differences
}

func (t *transfer) record(r *record.Record) error {
	t.count++
	if r.Class != dns.ClassINET {
		return errClass
	}
	if r.Type == dns.TypeSOA && r.Name == t.zone {
		v, err := soaOf(r)
		if err != nil {
			return err
		}
		if t.phase == opening && t.scope.whole {
			if t.soa, err = soaRRset(r); err != nil {
				return err
			}
		}
		return t.boundary(v)
	}
	if t.journaled != nil {
		return t.noteJournaled(r)
	}
	switch t.phase {
	case opening:
		return errNoStart
	case choosing:
		t.beginFull()
		return t.full.load(r)
	case filling:
		return t.full.load(r)
	case removing:
		return t.patch.remove(r)
	case adding:
		return t.patch.add(r)
	}
	return errTrailing
}

// boundary processes the zone's SOA record, which separates the parts of a transfer.
func (t *transfer) boundary(v SOA) error {
	switch t.phase {
	case opening:
		t.target = v
		t.phase = choosing
		if t.base == nil {
			t.beginFull()
		}
	case choosing:
		if v.Serial != t.base.version.Serial {
			t.beginFull()
			return t.boundary(v) // this record ends the full transfer of a zone that has only its SOA record
		}
		t.phase = removing
	case filling:
		if v != t.target {
			return errChanged
		}
		t.phase = finished
	case removing:
		t.stepTarget = v
		t.phase = adding
	case adding:
		switch {
		case t.stepTarget == t.target && v == t.target:
			t.phase = finished
		case v.Serial == t.stepTarget.Serial:
			t.phase = removing
		default:
			return errNoChain
		}
	case finished:
		return errTrailing
	}
	return nil
}

// memory estimates the memory of the records read so far. Skipped records count a few bytes each, so that every transfer reaches the
// limit at some point.
func (t *transfer) memory() int {
	const perRecord = 16
	if t.full != nil {
		return t.full.memory + perRecord*t.count
	}
	if t.patch != nil {
		return t.patch.memory + perRecord*t.count
	}
	return recordMemory(t.zone, "")*len(t.journaled) + perRecord*t.count
}

func (t *transfer) beginFull() {
	t.full = newZoneCopy(t.zone, t.scope, t.size)
	t.phase = filling
}
