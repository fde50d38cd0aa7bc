# Builds the third-party programs that tests and demos use, and installs their Debian packages. The Makefile includes this file.

# Programs that the tests and the demo use. e2e/go.mod pins those whose dependencies are compatible, and e2e/tools pins the others.
TOOLS := kube-apiserver etcd kube-apiserver-v1.31 external-dns-v0.24 coredns controller-gen helm promtool kubeconform external-dns-v0.20 \
         etcd-v3.6 kube-controller-manager kube-scheduler kubelet kube-proxy kubectl traefik moto
LINT  := golangci-lint
# Programs that the demo needs with REAL, WAN or ZONES.
DEMO  := kube-apiserver etcd coredns-small external-dns-small
# Programs that a cluster with pods needs, for the node and for the charts' third-party images.
CLUSTER_TOOLS := kube-apiserver etcd external-dns-v0.24 coredns helm etcd-v3.6 kube-controller-manager kube-scheduler kubelet kube-proxy \
                 kubectl

# Debian packages, as command:package or file:package. A package is installed if its command or file is missing.
SERVER_PACKAGES := named:bind9 knotd:knot pdns_server:pdns-server /usr/lib/*/pdns/libgsqlite3backend.so:pdns-backend-sqlite3 \
                   sqlite3:sqlite3
DEMO_PACKAGES   := named:bind9 dig:bind9-dnsutils kubectl:kubernetes-client ip:iproute2
NODE_PACKAGES   := named:bind9 dig:bind9-dnsutils ip:iproute2 containerd:containerd runc:runc \
                   /usr/lib/cni/ptp:containernetworking-plugins iptables:iptables nft:nftables docker-registry:docker-registry
PACKAGES        := $(SERVER_PACKAGES) $(DEMO_PACKAGES) buildah:buildah $(NODE_PACKAGES) /usr/share/doc/busybox-static:busybox-static \
                   nsupdate:bind9-dnsutils gcc:gcc jq:jq curl:curl chromium:chromium krb5kdc:krb5-kdc \
                   kadmin.local:krb5-admin-server samba:samba /usr/share/samba/setup/provision.ldif:samba-ad-provision \
                   /usr/lib/*/samba/ldb/samba_dsdb.so:samba-dsdb-modules dnsmasq:dnsmasq-base unbound:unbound \
                   pebble:pebble lego:lego ddclient:ddclient /usr/share/perl5/IO/Socket/SSL.pm:libio-socket-ssl-perl

.PHONY: tools
tools: export AFTER := $(TOOLS)
tools: $(TOOLS:%=.tools/%) ## Build the pinned programs that the tests use

# A tool is only rebuilt if the go.mod that pins it has changed.
.tools/%: e2e/tools/%/go.mod
	@e2e/scripts/build-tools $*

.tools/%: e2e/go.mod
	@e2e/scripts/build-tools $*

.PHONY: packages server-packages demo-packages node-packages
packages: ## Install the missing Debian packages that the tests use (needs root)
	@e2e/scripts/install-packages $(PACKAGES)
	@e2e/scripts/unpack-bind

server-packages:
	@e2e/scripts/install-packages $(SERVER_PACKAGES)
	@e2e/scripts/unpack-bind

node-packages:
	@e2e/scripts/install-packages $(NODE_PACKAGES)
	@e2e/scripts/unpack-bind

demo-packages:
	@e2e/scripts/install-packages $(DEMO_PACKAGES)

.PHONY: cluster-setup
cluster-setup: export AFTER := $(CLUSTER_TOOLS)
cluster-setup: node-packages $(CLUSTER_TOOLS:%=.tools/%)
