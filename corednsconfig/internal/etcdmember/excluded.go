package etcdmember

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
)

// A member without data cannot tell a new cluster from one whose other members have not started yet. It then starts with its initial ID.
// If it was replaced earlier, the others reject that ID for ever, and etcd exits. The same happens with an old backup of its volume.

const (
	// checkTimeout limits how long a member with data waits for the others.
	checkTimeout = 3 * time.Second
	asideSuffix  = ".excluded"
)

// isExcluded reports whether a quorum confirms that the cluster has no member with the ID in a write-ahead log. Without a clear answer,
// etcd starts with its data, and the question is asked again if it exits.
func (c Command) isExcluded(ctx context.Context, m member, logFile string) bool {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	id, err := readID(logFile)
	if err != nil {
		return false
	}
	reports, _ := m.askPeers(ctx) // etcd reports unreadable certificates itself
	endpoints := clusterWithout(id, m.peerURL, reports)
	if len(endpoints) == 0 {
		return false
	}
	client, err := etcdclient.Connect(ctx, c.clientOptions(m, endpoints), checkTimeout)
	if err != nil {
		return false
	}
	defer client.Close()
	list, err := client.MemberList(ctx)
	return err == nil && !slices.ContainsFunc(list.Members, func(listed *pb.Member) bool { return listed.ID == id })
}

// clusterWithout returns the endpoints of the other members, unless one of them lists the ID.
func clusterWithout(id uint64, peerURL string, reports []report) (endpoints []string) {
	for _, r := range reports {
		if slices.ContainsFunc(r.members, func(listed listedMember) bool { return listed.ID == id }) {
			return nil
		}
		found, _ := r.endpointsWithout(peerURL)
		endpoints = append(endpoints, found...)
	}
	return endpoints
}

// setDataAside renames the member's directories, so that etcd starts without data, and an administrator can still read them.
func (m member) setDataAside() error {
	for _, dir := range []string{m.dataDir, m.walDir} { // the second one is usually inside of the first
		if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := errors.Join(os.RemoveAll(dir+asideSuffix), os.Rename(dir, dir+asideSuffix)); err != nil {
			return err
		}
	}
	return nil
}

// readID returns the member's ID from a file of its write-ahead log. Each file begins with a record that has a checksum, and one with the
// IDs of the member and the cluster. etcd's own reader is part of its server, which this program does not link.
func readID(logFile string) (uint64, error) {
	file, err := os.Open(logFile)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	var record []byte
	for range 2 {
		if record, err = readRecord(file); err != nil {
			return 0, err
		}
	}
	const recordType, recordData, metadataType, nodeID = 1, 3, 1, 1 // numbers of protobuf fields, and a value of the first
	kind, _ := protowire.ConsumeVarint(fieldOf(record, recordType))
	metadata, _ := protowire.ConsumeBytes(fieldOf(record, recordData))
	id, _ := protowire.ConsumeVarint(fieldOf(metadata, nodeID))
	if kind != metadataType || id == 0 {
		return 0, errors.New("the write-ahead log does not begin with an ID")
	}
	return id, nil
}

// readRecord reads a frame: its length in seven bytes, the length of its padding in the eighth, the record, and the padding.
func readRecord(r io.Reader) ([]byte, error) {
	var header uint64
	if err := binary.Read(r, binary.LittleEndian, &header); err != nil {
		return nil, err
	}
	const maxLength = 1 << 10
	length, padding := header&(1<<56-1), header>>56&7
	if length > maxLength {
		return nil, errors.New("the record is too long for metadata")
	}
	frame := make([]byte, length+padding)
	_, err := io.ReadFull(r, frame)
	return frame[:length], err
}

// fieldOf returns the encoded value of a field in a protobuf message, or nil.
func fieldOf(message []byte, field protowire.Number) []byte {
	for len(message) > 0 {
		number, _, length := protowire.ConsumeField(message)
		if length < 0 {
			return nil
		}
		if number == field {
			_, _, tagLength := protowire.ConsumeTag(message)
			return message[tagLength:length]
		}
		message = message[length:]
	}
	return nil
}
