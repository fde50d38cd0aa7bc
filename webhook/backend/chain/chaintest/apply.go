package chaintest

import (
	"context"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"time"
)

// step is one call of the provider to its DNS service.
type step struct {
	Endpoint
	op operation
}

type operation int

const (
	opDelete operation = iota
	opUpdate
	opCreate
	opRemoveOld // the first half of an update; see DeletesFirst
)

// statusAccepted is the status of a step that the service does not reject.
const statusAccepted = 0

// respondToApply executes changes in a goroutine, and returns the status of the response as soon as there is one. With RespondsOnError
// or GatewayTimeout, that can be before the last change. The caller must hold mu.
func (p *Peer) respondToApply(ctx context.Context, c Changes) int {
	p.applying++
	if p.applying > 1 {
		p.faults.Overlapping++
	}
	var gateway <-chan time.Time // never ready without a GatewayTimeout
	if p.GatewayTimeout > 0 {
		gateway = time.After(p.GatewayTimeout)
	}
	response := make(chan int, 1)
	respond := func(status int) {
		select {
		case response <- status:
		default: // the peer has responded already
		}
	}
	go p.Do(func() {
		status := p.apply(ctx, c, respond)
		p.applying--
		p.listed = false
		respond(status)
	})

	p.mu.Unlock() // the goroutine needs the lock while this call waits
	defer p.mu.Lock()
	select {
	case status := <-response:
		return status
	case <-gateway:
		return http.StatusGatewayTimeout
	}
}

// apply executes changes and returns the response's status.
func (p *Peer) apply(ctx context.Context, c Changes, respond func(status int)) int {
	switch {
	case len(c.UpdateOld) != len(c.UpdateNew):
		return http.StatusBadRequest
	case p.NeedsListing && !p.listed:
		p.faults.WithoutListing++
		return http.StatusInternalServerError
	}

	p.sleep(p.RequestTime)
	if p.AllOrNothing {
		return p.applyAtomically(ctx, p.steps(c))
	}
	return p.applyOneByOne(ctx, p.steps(c), respond)
}

// applyAtomically restores the records if a step is rejected.
func (p *Peer) applyAtomically(ctx context.Context, steps []step) int {
	// Other requests are served during a sleep. So the time of all steps passes first, and no request sees only some of them.
	p.sleep(time.Duration(len(steps)) * p.ChangeTime)
	heldBefore, writtenBefore := maps.Clone(p.held), maps.Clone(p.written)

	for _, s := range steps {
		if p.StopsOnDisconnect && ctx.Err() != nil {
			return http.StatusInternalServerError
		}
		if status := p.submit(s); status != statusAccepted {
			p.held, p.written = heldBefore, writtenBefore
			return status
		}
	}
	return http.StatusNoContent
}

// applyOneByOne keeps the steps before a rejected one. The peer's settings decide whether it also makes the later steps.
func (p *Peer) applyOneByOne(ctx context.Context, steps []step, respond func(status int)) int {
	finalStatus := http.StatusNoContent
	for _, s := range steps {
		p.sleep(p.ChangeTime)
		if p.StopsOnDisconnect && ctx.Err() != nil {
			return http.StatusInternalServerError
		}
		switch status := p.submit(s); {
		case status == statusAccepted, p.HidesErrors:
			continue
		case p.RespondsOnError:
			respond(status)
		case p.ContinuesOnError:
			finalStatus = status
		default:
			return status
		}
	}
	return finalStatus
}

// steps returns the changes in the order in which they are made.
func (p *Peer) steps(c Changes) []step {
	stepsOf := func(op operation, eps []Endpoint) (steps []step) {
		for _, e := range eps {
			steps = append(steps, step{e, op})
		}
		return steps
	}
	steps := slices.Concat(stepsOf(opDelete, c.Delete), stepsOf(opUpdate, c.UpdateNew), stepsOf(opCreate, c.Create))
	if p.CreatesFirst {
		steps = slices.Concat(stepsOf(opCreate, c.Create), stepsOf(opUpdate, c.UpdateNew), stepsOf(opDelete, c.Delete))
	}
	if p.ReplacesLast {
		steps = slices.Concat(stepsOf(opDelete, c.Delete), stepsOf(opRemoveOld, c.UpdateOld), stepsOf(opCreate, c.Create),
			stepsOf(opUpdate, c.UpdateNew))
	}
	if p.Unordered {
		slices.Reverse(steps)
	}
	if p.DeletesFirst {
		steps = append(stepsOf(opRemoveOld, c.UpdateOld), steps...)
	}
	return steps
}

// submit executes a step, or returns the status with which the service rejects it.
func (p *Peer) submit(s step) int {
	if s.op != opRemoveOld { // an update is only counted and checked in its second half
		p.countChange()
		if status := p.statusOfChange(s.Endpoint); status != statusAccepted {
			return status
		}
	}
	if (s.op == opCreate || s.op == opUpdate) && !p.hasRoomFor(s.Endpoint) {
		return http.StatusInternalServerError
	}
	p.execute(s)
	return statusAccepted
}

func (p *Peer) hasRoomFor(e Endpoint) bool {
	if p.MaxRecords == 0 {
		return true
	}
	records := len(e.Targets) - len(p.held[keyOf(e)].Targets)
	for _, held := range p.held {
		records += len(held.Targets)
	}
	return records <= p.MaxRecords
}

// countChange counts a change for the rate limit of the current minute.
func (p *Peer) countChange() {
	if time.Since(p.minute) >= time.Minute {
		p.minute = time.Now()
		p.changes = 0
	}
	p.changes++
}

// statusOfChange returns the status with which the service rejects a change of e, or statusAccepted.
func (p *Peer) statusOfChange(e Endpoint) int {
	if p.ChangesPerMinute > 0 && p.changes > p.ChangesPerMinute {
		return http.StatusInternalServerError // not 429, because external-dns responds with 500 to all errors
	}
	if status := p.refuses(e); status != statusAccepted {
		return status
	}
	if p.RefuseWrite != nil {
		if status := p.RefuseWrite(e); status != statusAccepted {
			return status
		}
	}
	_, exists := p.held[keyOf(e)]
	rejectsAliasConflicts := p.Jealous
	if !exists && rejectsAliasConflicts && p.conflictsWithAlias(e) {
		return http.StatusInternalServerError
	}
	return statusAccepted
}

// execute changes the records, and counts the writes that the client should not have sent.
func (p *Peer) execute(s step) {
	k := keyOf(s.Endpoint)
	_, exists := p.held[k]
	s.Labels = nil // a DNS service does not store labels
	if p.WritesValues && exists && s.op != opUpdate {
		kept := slices.DeleteFunc(slices.Clone(p.held[k].Targets), func(value string) bool { return slices.Contains(s.Targets, value) })
		if s.op == opCreate {
			kept = append(kept, s.Targets...)
		}
		if len(kept) > 0 {
			s.op, s.Targets = opUpdate, kept
		}
	}
	switch {
	case s.op == opDelete || s.op == opRemoveOld:
		delete(p.held, k)
		delete(p.written, k)
		return
	case s.op == opCreate && p.CreatesFirst && p.conflictsWithAlias(s.Endpoint):
		return // the records that it replaces are not deleted yet, so the service silently ignores the new one, like BIND
	case s.op == opCreate && exists:
		p.faults.Duplicates++
	case reflect.DeepEqual(p.written[k].Endpoint, s.Endpoint):
		p.faults.Repeated++
	}
	p.held[k] = s.Endpoint
	p.written[k] = lastWrite{s.Endpoint, time.Now()}
	if p.Store != nil {
		p.held[k] = p.Store(s.Endpoint) // still under k, so that later requests find it even if Store respells the name
	}
}

// conflictsWithAlias reports whether a CNAME would exist beside other records.
func (p *Peer) conflictsWithAlias(e Endpoint) bool {
	for k := range p.held {
		if k.name != e.DNSName || k.typ == e.RecordType {
			continue
		}
		if k.typ == "CNAME" || e.RecordType == "CNAME" {
			return true
		}
	}
	return false
}
