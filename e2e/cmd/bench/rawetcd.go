package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"
)

// rawEtcd is the shortest client that creates CoreDNS's keys without overwriting existing ones.
type rawEtcd struct{ client *clientv3.Client }

const (
	operations   = 128 // in a transaction
	transactions = 8   // at a time
)

// service is the value of a key, in SkyDNS's format.
type service struct {
	Host string `json:"host,omitempty"`
	Text string `json:"text,omitempty"`
	TTL  int    `json:"ttl,omitempty"`
}

// pathOf returns the path of a domain name's keys.
func pathOf(prefix, name string) string {
	labels := strings.Split(name, ".")
	slices.Reverse(labels)
	return prefix + "/" + strings.Join(labels, "/")
}

// create creates a key for each endpoint.
func (r rawEtcd) create(ctx context.Context, prefix string, eps []*endpoint.Endpoint) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(transactions)
	for part := range slices.Chunk(eps, operations) {
		g.Go(func() error {
			var conditions []clientv3.Cmp
			var puts []clientv3.Op
			for _, e := range part {
				s := service{TTL: int(e.RecordTTL)}
				if e.RecordType == endpoint.RecordTypeTXT {
					s.Text = e.Targets[0]
				} else {
					s.Host = e.Targets[0]
				}
				value, err := json.Marshal(s)
				if err != nil {
					return err
				}
				key := pathOf(prefix, e.DNSName) + "/0123abcd" // the last element is an arbitrary record ID
				isAbsent := clientv3.Compare(clientv3.ModRevision(key), "=", 0)
				conditions = append(conditions, isAbsent)
				puts = append(puts, clientv3.OpPut(key, string(value)))
			}
			response, err := r.client.Txn(ctx).If(conditions...).Then(puts...).Commit()
			if err == nil && !response.Succeeded {
				err = fmt.Errorf("one of the keys of %s and the next %d names exists", part[0].DNSName, len(part)-1)
			}
			return err
		})
	}
	return g.Wait()
}

// addressKeys returns the keys below the prefix that contain an address.
func (r rawEtcd) addressKeys(ctx context.Context, prefix string) (keys []string, err error) {
	response, err := r.client.Get(ctx, prefix+"/", clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	for _, kv := range response.Kvs {
		var s service
		if json.Unmarshal(kv.Value, &s) == nil && net.ParseIP(s.Host) != nil {
			keys = append(keys, string(kv.Key))
		}
	}
	return keys, nil
}

// overwrite writes an address to the keys, without conditions.
func (r rawEtcd) overwrite(ctx context.Context, keys []string, address string) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(transactions)
	value := fmt.Sprintf(`{"host":%q,"ttl":300}`, address)
	for part := range slices.Chunk(keys, operations) {
		g.Go(func() error {
			var puts []clientv3.Op
			for _, key := range part {
				puts = append(puts, clientv3.OpPut(key, value))
			}
			_, err := r.client.Txn(ctx).Then(puts...).Commit()
			return err
		})
	}
	return g.Wait()
}

// list reads everything below the prefix in one range, merges it into endpoints through one map, and returns their number.
func (r rawEtcd) list(ctx context.Context, prefix string) (int, error) {
	response, err := r.client.Get(ctx, prefix+"/", clientv3.WithPrefix())
	if err != nil {
		return 0, err
	}
	merged := make(map[string]*endpoint.Endpoint, len(response.Kvs))
	for _, kv := range response.Kvs {
		var s service
		if err := json.Unmarshal(kv.Value, &s); err != nil {
			return 0, err
		}
		labels := strings.Split(strings.TrimPrefix(string(kv.Key), prefix+"/"), "/")
		labels = labels[:len(labels)-1] // without the record ID
		slices.Reverse(labels)
		name := strings.Join(labels, ".")
		typ, value := endpoint.RecordTypeA, s.Host
		if s.Text != "" {
			typ, value = endpoint.RecordTypeTXT, s.Text
		}

		if e, ok := merged[name+" "+typ]; ok {
			e.Targets = append(e.Targets, value)
			continue
		}
		merged[name+" "+typ] = &endpoint.Endpoint{
			DNSName: name, RecordType: typ, RecordTTL: endpoint.TTL(s.TTL), Targets: endpoint.Targets{value},
		}
	}
	return len(merged), nil
}

// count returns the number of keys below the prefix.
func (r rawEtcd) count(ctx context.Context, prefix string) (int64, error) {
	response, err := r.client.Get(ctx, prefix+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return 0, err
	}
	return response.Count, nil
}
