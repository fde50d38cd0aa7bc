package central

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Seed writes the landscape's own keys that are missing or differ, and deletes obsolete name servers from its zones. It also
// updates the copies from which CoreDNS answers for the base domains, and for other names above several zones. It
// returns the keys that it wrote or deleted. kv must have the permissions of root.
func Seed(ctx context.Context, kv clientv3.KV, l Landscape) ([]string, error) {
	if err := l.Validate(); err != nil {
		return nil, fmt.Errorf("central: %w", err)
	}

	own, hasNameServers := l.Keys(), map[string]bool{}
	for _, zone := range l.allZones() {
		hasNameServers[l.keyPath(zone)+nameServerPrefix] = true
	}
	isStored := map[string]bool{}
	var formerServers []string
	keys, obsolete, err := l.copies(ctx, kv, func(key string, stored []byte) {
		if value, isOwn := own[key]; isOwn {
			isStored[key] = value == string(stored)
		} else if hasNameServers[strings.TrimRight(key, "0123456789")] {
			formerServers = append(formerServers, key)
		}
	})
	if err != nil {
		return nil, err
	}
	maps.Copy(keys, own)
	maps.DeleteFunc(keys, func(key, _ string) bool { return isStored[key] })

	var changed []string
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		// A transaction, so that only one of two concurrent calls writes the key.
		isCurrent := clientv3.Compare(clientv3.Value(key), "=", keys[key])
		put := clientv3.OpPut(key, keys[key])
		resp, err := kv.Txn(ctx).If(isCurrent).Else(put).Commit()
		if err != nil {
			return changed, fmt.Errorf("central: write %s: %w", key, err)
		}
		if !resp.Succeeded {
			changed = append(changed, key)
		}
	}

	for _, key := range slices.Concat(obsolete, formerServers) {
		if _, err := kv.Delete(ctx, key); err != nil {
			return changed, fmt.Errorf("central: delete %s: %w", key, err)
		}
		changed = append(changed, key)
	}
	return changed, nil
}
