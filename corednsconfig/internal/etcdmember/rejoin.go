package etcdmember

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/spokedns/spokedns/corednsconfig/etcdclient"
)

// rejoin gives the member a new ID in the cluster, and returns the flags with which it joins. It can be repeated after a failure at any
// step. It changes no other member, and etcd rejects changes that would endanger the quorum.
func (c Command) rejoin(ctx context.Context, log *slog.Logger, m member, endpoints []string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client, err := etcdclient.Connect(ctx, c.clientOptions(m, endpoints), requestTimeout)
	if err != nil {
		return nil, err
	}
	defer client.Close()

	list, err := client.MemberList(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the members, which needs a quorum and a valid certificate of root: %w", err)
	}
	for _, former := range list.Members {
		if !slices.Contains(former.PeerURLs, m.peerURL) {
			continue
		}
		if len(former.ClientURLs) == 0 { // it was added, and has not started yet
			return m.joinFlags(list.Members), nil
		}
		if _, err := client.MemberRemove(ctx, former.ID); err != nil {
			return nil, fmt.Errorf("remove the former ID %x: %w", former.ID, err)
		}
		log.InfoContext(ctx, "removed this member from the cluster, because it has lost its data", "id", strconv.FormatUint(former.ID, 16))
	}

	added, err := client.MemberAdd(ctx, []string{m.peerURL})
	if err != nil {
		return nil, fmt.Errorf("add this member, which needs all others to run: %w", err)
	}
	log.InfoContext(ctx, "added this member to the cluster", "id", strconv.FormatUint(added.Member.ID, 16))
	return m.joinFlags(added.Members), nil
}

func (c Command) clientOptions(m member, endpoints []string) etcdclient.Options {
	return etcdclient.Options{Endpoints: endpoints, CAFile: m.caFile, CertFile: c.RootCertFile, KeyFile: c.RootKeyFile}
}

// joinFlags returns the flags for joining these members. They are fewer than the initial ones while another member is being replaced.
func (m member) joinFlags(members []*pb.Member) []string {
	var entries []string
	for _, listed := range members {
		for _, url := range listed.PeerURLs {
			entries = append(entries, cmp.Or(m.names[url], listed.Name)+"="+url)
		}
	}
	return []string{"--initial-cluster-state=existing", "--initial-cluster=" + strings.Join(entries, ",")}
}
