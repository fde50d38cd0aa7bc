package central

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/internal/dnsname"
)

// copies returns the keys and values that copy the records of the base domains and the common parents, and the keys of existing copies
// whose record is gone. It reads all keys, and also passes them to visit.
func (l Landscape) copies(
	ctx context.Context, kv clientv3.KV, visit func(key string, stored []byte),
) (wanted map[string]string, obsolete []string, err error) {
	nameAt, hasCopies := map[string]string{}, map[string]bool{} // by directory
	for _, name := range slices.Concat(l.Zones, l.commonParents()) {
		nameAt[l.keyPath(name)+"/"] = name
		hasCopies[l.keyPath(copyPrefix+name)+"/"] = true
	}

	wanted = map[string]string{}
	var existing []string
	err = forEachKey(ctx, kv, l.Path+"/", func(key string, stored []byte) {
		visit(key, stored)
		dir, id := path.Split(key)
		switch name := nameAt[dir]; {
		case id == "$": // a placeholder is no record
		case hasCopies[dir]:
			existing = append(existing, key)
		case name != "":
			if copied, isRecord := copyOf(name, stored); isRecord {
				wanted[l.keyPath(copyPrefix+name)+"/"+id] = copied
				between := dnsname.Parent(copyPrefix + name)
				wanted[l.keyPath(between)+"/$"] = placeholder(between, 1)
			}
		}
	})
	return wanted, slices.DeleteFunc(existing, func(key string) bool { return wanted[key] != "" }), err
}

// copyOf returns the value for the copy of a key directly below the name's path, and whether the key is a record of that name.
func copyOf(name string, stored []byte) (string, bool) {
	var fields map[string]any
	if json.Unmarshal(stored, &fields) != nil {
		return "", false
	}
	group, _ := fields["group"].(string)
	text, _ := fields["text"].(string)
	isMail, _ := fields["mail"].(bool)
	// Manually written keys often have no group. With an address, such a key is the record of a name below.
	isRecord := group == name || group == "" && (text != "" || isMail)
	if !isRecord {
		return "", false
	}
	fields["group"] = copyPrefix + name
	copied, _ := json.Marshal(fields) // cannot fail for decoded values
	return string(copied), true
}

// forEachKey visits all keys with the prefix. It reads them in pages, so that its memory does not depend on their number.
func forEachKey(ctx context.Context, kv clientv3.KV, prefix string, visit func(key string, stored []byte)) error {
	const pageSize = 2000
	for from := prefix; ; {
		page, err := kv.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)), clientv3.WithLimit(pageSize))
		if err != nil {
			return fmt.Errorf("central: read %s: %w", prefix, err)
		}
		for _, pair := range page.Kvs {
			visit(string(pair.Key), pair.Value)
			from = string(pair.Key) + "\x00"
		}
		if !page.More {
			return nil
		}
	}
}
