package detect

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

// routerConfirms reports whether the latest answer of the router is recent and has the published address.
func (w *watch) routerConfirms(now time.Time) bool {
	maxAge := 3 * w.plan.RouterEvery
	return w.routerAnswer.Addr == w.state.Current && now.Sub(w.routerAnswer.At) <= maxAge
}

// askRouter queries the router. That needs no external query, so it is done more often than queries to providers.
func (w *watch) askRouter(ctx context.Context) { w.handleRouterAnswer(w.lookUpRouter(ctx)) }

func (w *watch) lookUpRouter(ctx context.Context) Answer {
	ctx, cancel := context.WithTimeout(ctx, w.plan.RouterEvery)
	defer cancel()
	return w.ask(ctx, w.router)
}

// routerDown reports whether the router supports our queries, but has no address or does not respond now. Both usually end with a new
// address.
func (w *watch) routerDown() bool {
	if w.routerAnswer.Err == nil {
		return false
	}
	hasAnsweredBefore := w.routerAddr.IsValid()
	return hasAnsweredBefore || errors.Is(w.routerAnswer.Err, errDisconnected)
}

// interruptible returns an action that ends early if a router that is down reports a new address. Without a connection, queries to
// providers last until their timeout, which would delay the round for that address.
func (w *watch) interruptible(action func(context.Context)) func(context.Context) {
	if !w.routerDown() {
		return action
	}
	return func(ctx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		before := w.routerAddr
		wait := time.Until(w.nextRouter)
		moved := make(chan Answer, 1)
		go func() {
			defer close(moved)
			if a, ok := w.awaitRouterChange(ctx, before, wait); ok {
				moved <- a
				cancel() // interrupts the action
			}
		}()

		action(ctx)
		cancel() // stops the goroutine
		if a, ok := <-moved; ok {
			w.handleRouterAnswer(a)
		}
	}
}

// awaitRouterChange polls the router, first after wait, until it reports another address than before. It returns false if ctx ends first.
func (w *watch) awaitRouterChange(ctx context.Context, before netip.Addr, wait time.Duration) (Answer, bool) {
	for sleep.For(ctx, wait) == nil {
		if a := w.lookUpRouter(ctx); a.Err == nil && a.Addr != before {
			return a, true
		}
		wait = w.plan.RouterEvery
	}
	return Answer{}, false
}

// handleRouterAnswer stores an answer of the router, schedules the next query, and reacts to the address in the answer.
func (w *watch) handleRouterAnswer(a Answer) {
	const maxWait = time.Minute
	wasDisconnected, isDisconnected := errors.Is(w.routerAnswer.Err, errDisconnected), errors.Is(a.Err, errDisconnected)
	hasLeft := isDisconnected && !wasDisconnected && w.outage == Outage{}
	isBack := a.Err == nil && w.routerAnswer.Err != nil && w.outage.Reason != ""
	if hasLeft || isBack {
		w.roundNow()
	}
	w.routerAnswer = a
	if a.Err != nil && !w.routerDown() { // the router may not support our queries, so back off
		w.nextRouter = a.At.Add(sleep.Doubled(w.plan.RouterEvery, max(maxWait, w.plan.RouterEvery), w.routerErrors))
		w.routerErrors++
		return
	}
	w.routerErrors = 0
	w.nextRouter = a.At.Add(w.plan.RouterEvery)
	if a.Err == nil {
		w.handleRouterAddress(a.Addr)
	}
}

// handleRouterAddress stores the router's address, and starts a round if that suggests a new address of the site.
func (w *watch) handleRouterAddress(addr netip.Addr) {
	previous := w.routerAddr
	w.routerAddr = addr
	isConfirmingChange := w.state.Waiting() // then a round is scheduled already
	if addr == w.state.Current || isConfirmingChange {
		return
	}

	// A public address may be the site's new one. It gets one round, so a router that is always wrong causes no further rounds.
	isUntriedPublic := check(addr, w.plan.Family) == nil && addr != w.triedAddr
	// Behind another NAT, the router's address is private. If it changes, the site's address may have changed, too.
	hasChanged := previous.IsValid() && addr != previous
	if isUntriedPublic || hasChanged {
		w.triedAddr = addr
		w.roundNow()
	}
}
