package externaldns

import (
	"context"

	"sigs.k8s.io/external-dns/endpoint"
)

// FirstWithAliasOwnership is the first minor version that gives an alias of type A in Route 53 the ownership record of an A record. It also
// reads that of a CNAME, which is the only one that earlier versions write and recognize.
const FirstWithAliasOwnership = 22

// asFormerAlias returns a record as the CNAME whose ownership record the release requires for it, or nil if it requires none.
func (e *ExternalDNS) asFormerAlias(record *endpoint.Endpoint) *endpoint.Endpoint {
	isAlias, _ := record.GetBoolProviderSpecificProperty("alias")
	if !isBefore(e.release, FirstWithAliasOwnership) || !isAlias || record.RecordType != endpoint.RecordTypeA {
		return nil
	}
	former := record.DeepCopy()
	former.RecordType = endpoint.RecordTypeCNAME
	return former
}

// findUnrecognizedAliases returns the existing aliases that lack the ownership record which the release requires. It omits those that
// the linked release has created in this process. listed are all records, with ownership records.
func (e *ExternalDNS) findUnrecognizedAliases(ctx context.Context, listed []*endpoint.Endpoint) (map[endpoint.EndpointKey]bool, error) {
	aliasOf := map[endpoint.EndpointKey]endpoint.EndpointKey{} // by the required ownership record
	for _, record := range e.current {
		former := e.asFormerAlias(record)
		if former == nil || e.created[record.Key()] || e.config.Registry != "txt" {
			continue
		}
		required, err := e.OwnershipRecords(ctx, []*endpoint.Endpoint{former})
		if err != nil {
			return nil, err
		}
		for _, txt := range required {
			aliasOf[txt.Key()] = record.Key()
		}
	}
	for _, record := range listed {
		delete(aliasOf, record.Key())
	}
	unrecognized := map[endpoint.EndpointKey]bool{}
	for _, alias := range aliasOf {
		unrecognized[alias] = true
	}
	return unrecognized, nil
}
