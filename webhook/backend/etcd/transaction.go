package etcd

import pb "go.etcd.io/etcd/api/v3/etcdserverpb"

// The functions in this file build the messages of a transaction. The builders of package clientv3 copy each condition up to three times
// by reflection, which takes longer than encoding and sending it.

// unchangedSince returns the condition that no key of the span was written after the revision. It also holds for an empty span.
func (s span) unchangedSince(rev int64) *pb.Compare {
	return &pb.Compare{
		Key: []byte(s.first), RangeEnd: []byte(s.end),
		Target: pb.Compare_MOD, Result: pb.Compare_LESS, TargetUnion: &pb.Compare_ModRevision{ModRevision: rev + 1},
	}
}

// isEmpty returns the condition that the span has no key.
func (s span) isEmpty() *pb.Compare {
	c := isAbsent(s.first)
	c.RangeEnd = []byte(s.end)
	return c
}

// isUnchanged returns the condition that the key still has its revision.
func (k keyRevision) isUnchanged() *pb.Compare {
	return &pb.Compare{
		Key: []byte(k.key), Target: pb.Compare_MOD, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_ModRevision{ModRevision: k.modRevision},
	}
}

// isAbsent returns the condition that a key does not exist: its creation revision is 0.
func isAbsent(key string) *pb.Compare {
	return &pb.Compare{Key: []byte(key), Target: pb.Compare_CREATE, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_CreateRevision{}}
}

// isPresent returns the condition that a key exists: its creation revision is greater than 0.
func isPresent(key string) *pb.Compare {
	c := isAbsent(key)
	c.Result = pb.Compare_GREATER
	return c
}

func putOp(key, value string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: []byte(value)}}}
}

func deleteOp(key string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(key)}}}
}
