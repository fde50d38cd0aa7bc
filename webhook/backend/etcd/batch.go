package etcd

import pb "go.etcd.io/etcd/api/v3/etcdserverpb"

// batch is one transaction within etcd's limits. It contains only complete units (changes that are made together).
//
// Every name above a record needs a guard key, or CoreDNS would answer queries for that name with the records below it.
// The transaction has a condition for each guard that exists, and creates the others.
type batch struct {
	plans                []*plan
	guards               map[string]bool     // parent names, and whether their guard key exists; see guard
	spans                map[string]struct{} // first keys of the spans (ranges of keys) that its plans write
	compares, ops, bytes int                 // size of the transaction
}

func newBatch() *batch {
	return &batch{
		plans: make([]*plan, 0, maxOps/2), guards: map[string]bool{}, spans: make(map[string]struct{}, maxOps),
	}
}

// size returns the size of a transaction with only this plan.
func (p *plan) size() (compares, ops, bytes int) {
	// There is a condition for each range that must be unchanged, and for each key that must be absent, is deleted, or is kept.
	compares = len(p.spans) + len(p.absent) + len(p.deletes) + len(p.keeps)
	ops = len(p.puts) + len(p.deletes)
	for _, parent := range p.parents {
		if parent.guarded {
			compares++ // checks that the guard still exists
		} else {
			ops++ // creates the guard
		}
	}
	const overheadPerPut = 64 // an estimate in bytes
	for _, put := range p.puts {
		bytes += len(put.key) + len(put.value) + overheadPerPut
	}
	return compares, ops, bytes
}

// large reports whether the plan needs more than one transaction.
func (p *plan) large() bool {
	compares, ops, bytes := p.size()
	return compares > maxOps || ops > maxOps || bytes > maxBytes
}

// fits reports whether the plan can be added. Two plans for the same name cannot share a transaction, because etcd checks all conditions
// before the first operation.
func (b *batch) fits(p *plan) bool {
	for _, s := range p.spans {
		if _, taken := b.spans[s.first]; taken {
			return false
		}
	}
	compares, ops, bytes := p.size()
	return b.compares+compares <= maxOps && b.ops+ops <= maxOps && b.bytes+bytes <= maxBytes
}

func (b *batch) add(p *plan) {
	b.plans = append(b.plans, p)
	for _, s := range p.spans {
		b.spans[s.first] = struct{}{}
	}
	compares, ops, bytes := p.size()
	// A guard that the batch already checks or writes is not counted again.
	for _, parent := range p.parents {
		if _, isCounted := b.guards[parent.name]; !isCounted {
			b.guards[parent.name] = parent.guarded
			continue
		}
		if parent.guarded {
			compares--
		} else {
			ops--
		}
	}
	b.compares += compares
	b.ops += ops
	b.bytes += bytes
}

// transaction returns the conditions and operations of the plans. It is called by the sending goroutine, so that several batches are
// built concurrently.
func (b *batch) transaction() ([]*pb.Compare, []*pb.RequestOp) {
	compares := make([]*pb.Compare, 0, b.compares)
	ops := make([]*pb.RequestOp, 0, b.ops)
	for _, p := range b.plans {
		compares = p.appendCompares(compares)
		ops = p.appendOperations(ops)
	}
	l := b.plans[0].layout
	for name, exists := range b.guards {
		if exists {
			// If another writer deletes the guard, the transaction fails, and the next attempt creates it.
			compares = append(compares, isPresent(l.guardKey(name)))
		} else {
			ops = append(ops, guardOp(l, name))
		}
	}
	return compares, ops
}

func guardOp(l layout, name string) *pb.RequestOp {
	g := guard(name)
	return putOp(l.guardKey(name), g.encode())
}
