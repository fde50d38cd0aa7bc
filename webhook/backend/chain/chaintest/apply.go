package chaintest

import (
	"cmp"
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

// respondToApply executes changes, and returns the status of the response as soon as there is one. The caller must hold mu.
func (p *Peer) respondToApply(ctx context.Context, c Changes) int {
	p.applying++
	if p.applying > 1 {
		p.faults.Overlapping++
	}
	var gateway <-chan time.Time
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
	steps := p.steps(c)
	held, written := p.held, p.written // what AllOrNothing restores after a rejection
	if p.AllOrNothing {
		p.sleep(time.Duration(len(steps)) * p.ChangeTime)
		held, written = maps.Clone(held), maps.Clone(written)
	}

	failedStatus := 0
	for _, s := range steps {
		if !p.AllOrNothing {
			p.sleep(p.ChangeTime)
		}
		if p.StopsOnDisconnect && ctx.Err() != nil {
			return http.StatusInternalServerError
		}
		switch status := p.rejects(s); {
		case status == 0:
			p.execute(s)
		case p.AllOrNothing:
			p.held, p.written = held, written
			return status
		case p.HidesErrors:
			continue
		case p.RespondsOnError:
			respond(status)
		case p.ContinuesOnError:
			failedStatus = status
		default:
			return status
		}
	}
	return cmp.Or(failedStatus, http.StatusNoContent)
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
	if p.Unordered {
		slices.Reverse(steps)
	}
	if p.DeletesFirst {
		steps = append(stepsOf(opRemoveOld, c.UpdateOld), steps...)
	}
	return steps
}

// rejects returns the status with which the service rejects a step, or 0.
func (p *Peer) rejects(s step) int {
	if s.op == opRemoveOld {
		return 0
	}
	if time.Since(p.minute) >= time.Minute {
		p.minute = time.Now()
		p.changes = 0
	}
	p.changes++
	if p.ChangesPerMinute > 0 && p.changes > p.ChangesPerMinute {
		return http.StatusInternalServerError // external-dns has no other status
	}

	status := p.refuses(s.Endpoint)
	if status == 0 && p.RefuseWrite != nil {
		status = p.RefuseWrite(s.Endpoint)
	}
	_, exists := p.held[keyOf(s.Endpoint)]
	wouldCreate := status == 0 && !exists
	if wouldCreate && p.Jealous && p.conflictsWithAlias(s.Endpoint) {
		return http.StatusInternalServerError
	}
	return status
}

func (p *Peer) execute(s step) {
	k := keyOf(s.Endpoint)
	_, exists := p.held[k]
	s.Labels = nil
	switch {
	case s.op == opDelete || s.op == opRemoveOld:
		delete(p.held, k)
		delete(p.written, k)
		return
	case s.op == opCreate && p.CreatesFirst && p.conflictsWithAlias(s.Endpoint):
		return
	case s.op == opCreate && exists:
		p.faults.Duplicates++
	case reflect.DeepEqual(p.written[k].Endpoint, s.Endpoint):
		p.faults.Repeated++
	}
	p.held[k] = s.Endpoint
	p.written[k] = lastWrite{s.Endpoint, time.Now()}
	if p.Store != nil {
		p.held[k] = p.Store(s.Endpoint) // under the requested key, because the service ignores the spelling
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
