package wire

import "encoding/binary"

// Update builds an UPDATE message (RFC 2136 §2). Prerequisites and changes can be added in any order. Rollback removes everything that
// was added since a Mark.
//
// Err returns the first error. Nothing is added after it.
type Update struct {
	zone          string
	head          []byte // header and zone section
	prerequisites section
	changes       section
	owners        []owner // names of the prerequisites since the last Mark
	err           error
}

// owner is an owner name in the message to which compression pointers can refer.
type owner struct {
	name   string
	offset int
}

type section struct {
	records []byte
	count   int
}

// Mark is a state of an Update for Rollback.
type Mark struct {
	preLen, preCount, changesLen, changesCount int
}

// NewUpdate returns an empty message for a zone.
func NewUpdate(zone string) (*Update, error) {
	head, err := AppendName(make([]byte, headerLen, headerLen+maxName+questionFieldsLen), zone)
	if err != nil {
		return nil, err
	}
	head = binary.BigEndian.AppendUint16(head, uint16(SOA))
	head = binary.BigEndian.AppendUint16(head, ClassIN)
	return &Update{zone: zone, head: head}, nil
}

// Zone returns the name of the zone.
func (u *Update) Zone() string { return u.zone }

// Reset removes all prerequisites and changes, and keeps the allocated memory.
func (u *Update) Reset() { u.Rollback(Mark{}) }

// Err returns the first error since the last Reset or Rollback.
func (u *Update) Err() error { return u.err }

// Len returns the length of the message without a signature.
func (u *Update) Len() int {
	return len(u.head) + len(u.prerequisites.records) + len(u.changes.records)
}

// Mark returns the current state.
func (u *Update) Mark() Mark {
	u.owners = u.owners[:0]
	return Mark{len(u.prerequisites.records), u.prerequisites.count, len(u.changes.records), u.changes.count}
}

// Rollback restores a state and clears the error.
func (u *Update) Rollback(m Mark) {
	u.prerequisites = section{u.prerequisites.records[:m.preLen], m.preCount}
	u.changes = section{u.changes.records[:m.changesLen], m.changesCount}
	u.owners = u.owners[:0]
	u.err = nil
}

// Message appends the message to b.
func (u *Update) Message(b []byte, id uint16) []byte {
	start := len(b)
	b = append(b, u.head...)
	const zoneCount = 1
	counts := [4]uint16{zoneCount, uint16(u.prerequisites.count), uint16(u.changes.count)}
	copy(b[start:], appendHeader(nil, id, OpUpdate, counts))
	b = append(b, u.prerequisites.records...)
	return append(b, u.changes.records...)
}

// RequireUnused adds the prerequisite that the name has no records (RFC 2136 §2.4.5).
func (u *Update) RequireUnused(name string) {
	u.add(&u.prerequisites, name, Any, classNone, 0, nil)
}

// RequireNone adds the prerequisite that the name has no records of the type (RFC 2136 §2.4.3).
func (u *Update) RequireNone(name string, t Type) {
	u.add(&u.prerequisites, name, t, classNone, 0, nil)
}

// RequireRecord adds a record to the prerequisite that an RRset consists of exactly the given records (RFC 2136 §2.4.2). Call it once for
// each record of the RRset.
func (u *Update) RequireRecord(name string, t Type, data []byte) {
	u.add(&u.prerequisites, name, t, ClassIN, 0, data)
}

// RequireSome adds the prerequisite that the name has any records of the type (RFC 2136 §2.4.1).
func (u *Update) RequireSome(name string, t Type) {
	u.add(&u.prerequisites, name, t, classAny, 0, nil)
}

// DeleteRRset deletes all records of name and type (RFC 2136 §2.5.2).
func (u *Update) DeleteRRset(name string, t Type) {
	u.add(&u.changes, name, t, classAny, 0, nil)
}

// DeleteRecord deletes one record (RFC 2136 §2.5.4).
func (u *Update) DeleteRecord(name string, t Type, data []byte) {
	u.add(&u.changes, name, t, classNone, 0, data)
}

// Add adds a record (RFC 2136 §2.5.1).
func (u *Update) Add(name string, t Type, ttl uint32, data []byte) {
	u.add(&u.changes, name, t, ClassIN, ttl, data)
}

func (u *Update) add(s *section, name string, t Type, class uint16, ttl uint32, data []byte) {
	if u.err != nil {
		return
	}
	b, err := u.appendOwner(s, name)
	if err != nil {
		u.err = err
		return
	}
	b = binary.BigEndian.AppendUint16(b, uint16(t))
	b = binary.BigEndian.AppendUint16(b, class)
	b = binary.BigEndian.AppendUint32(b, ttl)
	b = binary.BigEndian.AppendUint16(b, uint16(len(data)))
	s.records = append(b, data...)
	s.count++
}

// appendOwner appends a name of the zone, with pointers to the same name in the prerequisites or to the zone section.
func (u *Update) appendOwner(s *section, name string) ([]byte, error) {
	if name == u.zone {
		return append(s.records, pointerMark, headerLen), nil // the zone's name follows the header
	}
	for _, o := range u.owners {
		if o.name == name {
			return append(s.records, pointerMark|byte(o.offset>>8), byte(o.offset)), nil
		}
	}

	prefixLen := len(name) - len(u.zone) - 1
	isBelowZone := prefixLen > 0 && name[prefixLen] == '.' && name[prefixLen+1:] == u.zone
	if !isBelowZone {
		return AppendName(s.records, name)
	}
	start := len(s.records)
	b, err := appendLabels(s.records, name[:prefixLen])
	if err != nil {
		return nil, err
	}
	zoneLen := len(u.head) - headerLen - questionFieldsLen
	if len(b)-start+zoneLen > maxName {
		return nil, errNameTooLong
	}
	// Only the offsets of prerequisites are final: each new prerequisite moves the changes.
	if offset := len(u.head) + start; s == &u.prerequisites && offset < maxPointer {
		u.owners = append(u.owners, owner{name, offset})
	}
	return append(b, pointerMark, headerLen), nil
}

// maxPointer is the first offset that is too large for a compression pointer (RFC 1035 §4.1.4).
const maxPointer = 1 << 14
