package etcdlint

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// pageSize is the number of keys in a request: small enough for etcd's response limit, and faster than smaller pages.
const pageSize = 10_000

// Read reads all keys below the path at one revision, which it also returns.
func Read(ctx context.Context, kv clientv3.KV, path string) (keys []Key, revision int64, err error) {
	start, end := path+"/", clientv3.GetPrefixRangeEnd(path+"/")
	for {
		resp, err := kv.Get(ctx, start, clientv3.WithRange(end), clientv3.WithRev(revision), clientv3.WithLimit(pageSize))
		if err != nil {
			return nil, 0, fmt.Errorf("read the keys below %s: %w", path, err)
		}
		if revision == 0 {
			revision = resp.Header.Revision
			keys = make([]Key, 0, resp.Count)
		}
		for _, k := range resp.Kvs {
			keys = append(keys, Key{Name: string(k.Key), Value: k.Value, Leased: k.Lease != 0})
		}
		if !resp.More || len(resp.Kvs) == 0 {
			return keys, revision, nil
		}
		start = string(resp.Kvs[len(resp.Kvs)-1].Key) + "\x00" // the first possible key after this page
	}
}
