package externaldns

import (
	"hash/maphash"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/view/parallel"
)

// calculate returns the changes of a plan, using all processors. external-dns plans each name on its own, and the webhook spells a name in
// one way, so the names can be divided.
func calculate(whole plan.Plan) (*plan.Changes, error) {
	records := max(len(whole.Current), len(whole.Desired))
	results := make([]*plan.Changes, parallel.Chunks(records))
	seed := maphash.MakeSeed()
	current := divideByName(whole.Current, len(results), seed)
	desired := divideByName(whole.Desired, len(results), seed)
	err := parallel.InChunks(records, func(chunk, _, _ int) { // the chunk's range of indexes is not used: its records are chosen by name
		part := whole
		part.Current, part.Desired = current[chunk], desired[chunk]
		results[chunk] = part.Calculate().Changes
	})
	if err != nil {
		return nil, err
	}
	all := &plan.Changes{}
	for _, changes := range results {
		all.Create = append(all.Create, changes.Create...)
		all.UpdateOld = append(all.UpdateOld, changes.UpdateOld...)
		all.UpdateNew = append(all.UpdateNew, changes.UpdateNew...)
		all.Delete = append(all.Delete, changes.Delete...)
	}
	return all, nil
}

func divideByName(endpoints []*endpoint.Endpoint, count int, seed maphash.Seed) [][]*endpoint.Endpoint {
	parts := make([][]*endpoint.Endpoint, count)
	for _, e := range endpoints {
		i := maphash.String(seed, e.DNSName) % uint64(len(parts))
		parts[i] = append(parts[i], e)
	}
	return parts
}
