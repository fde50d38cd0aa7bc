package view

import (
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// reclaims reports whether a requested record exists without an owner, and becomes ours because it already has the requested values. That
// applies to views whose ownership records are in the cluster, where they can be lost without their records.
//
// external-dns is made to create such a record, see besideSuffix. The backend then only has to add the ownership record. So external-dns
// never gets a record that it could change or delete before that.
func (c *comparer) reclaims(e *endpoint.Endpoint, kept keptNames) bool {
	v, setID, _ := c.views.ViewOf(e.SetIdentifier)
	key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
	return v.HasOwnersInCluster() && c.snapshot.OwnerOf(v, key).State == zones.NoOwner &&
		c.snapshot.HasValues(v, key, e.Targets) && !kept.has(v, e) && !backend.IsManual(v.Backend, key)
}
