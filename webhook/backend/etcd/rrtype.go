package etcd

import "strings"

// rrType is a supported record type. It has one byte because there are hundreds of thousands of items.
type rrType uint8

const (
	typeNone rrType = iota
	typeA
	typeAAAA
	typeCNAME
	typeMX
	typePTR
	typeSRV
	typeTXT
	// typeFill is not a record type: it completes the weights of a name's SRV records, see weightFillers.
	typeFill
)

// typeOf returns the type with that name, or typeNone if it is not supported.
func typeOf(name string) rrType {
	for t := typeA; t <= typeTXT; t++ {
		if t.String() == name {
			return t
		}
	}
	return typeNone
}

// String returns the type's name as in backend.Key.
func (t rrType) String() string {
	return [...]string{"", "A", "AAAA", "CNAME", "MX", "PTR", "SRV", "TXT", "fill"}[t]
}

func (t rrType) isAddress() bool { return t == typeA || t == typeAAAA }

// idPrefix returns the type's prefix in an ID (the last segment of a key), after idMark.
func (t rrType) idPrefix() string {
	return [...]string{"-", "a-", "aaaa-", "cname-", "mx-", "ptr-", "srv-", "txt-", "fill-"}[t]
}

// typeOfID returns the type in an ID that this backend has written, or typeNone. id must begin with idMark.
func typeOfID(id string) rrType {
	for t := typeA; t <= typeFill; t++ {
		if strings.HasPrefix(id[len(idMark):], t.idPrefix()) {
			return t
		}
	}
	return typeNone
}
