# spokedns: everything a person or a machine runs here. `make help` lists it.

.DEFAULT_GOAL := help
SHELL         := /bin/bash
.SHELLFLAGS   := -euo pipefail -c
MAKEFLAGS     += --no-print-directory

# One compiler and one set of flags for all: what was compiled for one program is there for the next. Images and pipelines of Go set
# GOTOOLCHAIN=local, which can be too old. Without cgo, programs run in an image of their own.
ifeq ($(GOTOOLCHAIN),local)
undefine GOTOOLCHAIN
endif
export GOTOOLCHAIN ?= go1.27.5
export CGO_ENABLED := 0
export GOFLAGS     += -trimpath

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS := -s -w -X main.version=$(VERSION)

# Our programs: the directories that have a main.go.
PROGRAMS := $(patsubst %/main.go,%,$(wildcard */main.go))

# Programs the tests and the demo run against. Those whose libraries can agree share the versions in e2e/go.mod.
PARTS := kube-apiserver etcd kube-apiserver-v1.31 external-dns-v0.24 coredns controller-gen helm promtool kubeconform external-dns-v0.20 \
         etcd-v3.6 kube-controller-manager kube-scheduler kubelet kube-proxy kubectl
LINT  := golangci-lint
# What the demo on real parts shows, unless it shows running pods.
DEMO  := kube-apiserver etcd coredns-small external-dns-small

# command:package or file:package, for what Debian brings: name servers, what the demo on real parts wants, and the rest.
SERVER_PACKAGES := named:bind9 knotd:knot pdns_server:pdns-server /usr/lib/*/pdns/libgsqlite3backend.so:pdns-backend-sqlite3 \
                   sqlite3:sqlite3
DEMO_PACKAGES   := named:bind9 dig:bind9-dnsutils kubectl:kubernetes-client ip:iproute2
IMAGE_PACKAGES  := buildah:buildah git:git
PACKAGES        := $(SERVER_PACKAGES) $(DEMO_PACKAGES) $(IMAGE_PACKAGES) /usr/share/doc/busybox-static:busybox-static nsupdate:bind9-dnsutils gcc:gcc \
                  jq:jq curl:curl chromium:chromium containerd:containerd runc:runc /usr/lib/cni/ptp:containernetworking-plugins \
                  iptables:iptables nft:nftables krb5kdc:krb5-kdc kadmin.local:krb5-admin-server samba:samba \
                  /usr/share/samba/setup/provision.ldif:samba-ad-provision /usr/lib/*/samba/ldb/samba_dsdb.so:samba-dsdb-modules

START := $(shell date +%s)
took   = @printf '\033[1m==> %s after %d s\033[0m\n' '$(1)' $$(($$(date +%s) - $(START)))
say    = @printf '\033[1m==> %s\033[0m\n' "$(1)"

.PHONY: help
help: ## Show this list
	@echo "spokedns: DNS for Kubernetes behind hubs, firewalls and changing addresses"
	@echo
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## /{printf "  make %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: demo
demo: ## Show who is answered what, and follow changes (ONCE=1: end after the table; REAL=1: on a real API server, BIND and CoreDNS; WAN=1: a site whose address changes; FLEET=1: two clusters; ZONES=1: zones as objects; CLUSTER=1: with running pods, by helm)
ifeq ($(REAL)$(WAN)$(FLEET)$(ZONES)$(CLUSTER),)
demo: bin/webhook
	@exec bin/webhook demo $(if $(ONCE),--once)
else
ifneq ($(CLUSTER)$(FLEET),)
demo: tools packages
else
demo: export AFTER := $(DEMO)
demo: demo-notice demo-packages $(DEMO:%=.tools/%)
endif
	$(call say,build the demo)
	@cd e2e && go build -o ../bin/demo ./demo
	$(call took,the demo begins)
	@exec bin/demo $(if $(WAN),-wan) $(if $(FLEET),-fleet) $(if $(ZONES),-zones) $(if $(CLUSTER),-cluster) $(if $(ONCE),-once)
endif

.PHONY: test test-all test-more
test: server-packages build unit conformance ## Test each part by itself, and the demo; minutes
	@$(MAKE) demo ONCE=1
	$(call took,all is well)

test-all: test test-more upgrade ## The same, then check, race and test everything together on real parts, and an upgrade; more than an hour

# The tests on real parts often leave processors idle. Linters and compilers use that time, because they have no timeouts.
test-more: tools packages
	@nice -n 19 $(MAKE) check race-build & background=$$!; status=0; $(MAKE) e2e || status=$$?; wait $$background; exit $$status
	@$(MAKE) race oldest demo-once
	$(call took,all is well together)

.PHONY: build
build: $(PROGRAMS:%=bin/%) ## Build the programs into bin/

# Compilers that collect less garbage take a sixth less time for large packages, and 700 MB at most.
.PHONY: $(PROGRAMS:%=bin/%)
$(PROGRAMS:%=bin/%): bin/%:
	$(call say,build $* $(VERSION))
	@GOGC=400 go build -ldflags '$(LDFLAGS)' -o $@ ./$*

PREFIX ?= $(HOME)/.local
.PHONY: install
install: bin/webhook ## Install the webhook's program as spokedns, and as the plugin of `kubectl dns` (PREFIX=~/.local)
	@install -D bin/webhook '$(PREFIX)/bin/spokedns'
	@ln -sf spokedns '$(PREFIX)/bin/kubectl-dns'
	@echo "installed spokedns and kubectl-dns in $(PREFIX)/bin"

REGISTRY ?= registry.example.org/spokedns
ARCH     := $(shell go env GOARCH)
.PHONY: images
images: image-packages ## Build the images into bin/images (ONLY=webhook; REGISTRY=host/path; ARCH="amd64 arm64"; PUSH=1: push them)
	$(call say,images)
	@cd e2e && go run ./images/make -programs '$(ONLY)' -registry '$(REGISTRY)' -arch '$(ARCH)' $(if $(PUSH),-push)

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
.PHONY: dist
dist: .tools/helm image-packages ## Make a release in dist/: programs, images, charts (VERSION=1.2.3; REGISTRY=host/path; PLATFORMS=linux/amd64; PUSH=1: push the images and charts)
	$(call say,release)
	@cd e2e && go run ./dist/make -version '$(VERSION)' -platforms '$(PLATFORMS)' -registry '$(REGISTRY)' $(if $(PUSH),-push)

# Tests wait now and then, so one package more runs than there are cores.
PARALLEL := -p $$(($$(nproc) + 1))

# The slowest packages come first, so that none is left to run alone.
UNITS := ./webhook/view ./zonecontroller/controller ./corednsconfig/controller ./webhook/backend/route53 ./...

.PHONY: unit race race-build
unit: ## Unit, property and fuzz-corpus tests
	$(call say,unit tests)
	@GOGC=400 go test -vet=off $(PARALLEL) $(UNITS)

race: ## The same with the race detector, and a fifth of the random cases
	$(call say,unit tests with the race detector)
	@CGO_ENABLED=1 GOGC=400 RAPID_CHECKS=20 go test -vet=off -race -timeout 20m $(PARALLEL) $(UNITS)

race-build:
	@CGO_ENABLED=1 GOGC=400 go list -race -export -test ./... >/dev/null

.PHONY: conformance
conformance: server-packages ## What every backend promises, tested on the name servers that Debian ships
	$(call say,the name servers of Debian)
	@cd e2e && go test -vet=off -count=1 -run '^TestRFC2136ConformanceOn(BIND|Knot|PowerDNS)$$' .

# Those that take minutes come first, so that none is left to run alone. The upgrade takes a machine for itself, and comes last in test-all.
LONGEST := ./rollout ./release . ./fleet ./charts ./journey ./zones/... ./landscape ./page ./nameserver
.PHONY: e2e
e2e: tools packages build ## Tests on real API server, etcd, CoreDNS, BIND, Knot, PowerDNS, external-dns, and the charts in a real cluster
	$(call say,tests on real parts)
	@cd e2e && go test -vet=off -ldflags="-s -w" -count=1 -timeout 45m $(PARALLEL) -skip '^TestUpgrade$$' $(LONGEST) ./...

OLDEST := TestAPI|TestTheAPIServerJudges|TestProgramsLiveWithTheirRights|TestEveryExternalDNS|TestAnswersFollowReadiness|TestTwoReplicasOneWriter
.PHONY: oldest
oldest: tools packages build ## CRDs, charts, permissions, names, Leases and EndpointSlices on the API server of the oldest supported Kubernetes
	$(call say,the oldest supported API server)
	@cd e2e && KUBE_APISERVER=kube-apiserver-v1.31 go test -vet=off -ldflags="-s -w" -count=1 $(PARALLEL) -run '^($(OLDEST))$$' \
	  ./charts ./fleet ./zones/objects ./journey

.PHONY: upgrade
upgrade: tools packages ## Go from the last release to this checkout, in a real cluster while names change, and back (FROM=commit: from another one)
	$(call say,upgrade)
	@cd e2e && go test -vet=off -count=1 -timeout 30m -v -run '^TestUpgrade$$' ./release

.PHONY: demo-once
demo-once:
	@$(MAKE) demo ONCE=1 REAL=1
	@$(MAKE) demo ONCE=1 WAN=1
	@$(MAKE) demo ONCE=1 ZONES=1

.PHONY: check
check: .tools/$(LINT) ## Format, lint, import rules, tidiness; with GOVULNDB=URL known vulnerabilities
	$(call say,check)
	@go mod tidy -diff
	@cd e2e && go mod tidy -diff
	@go vet ./... && .tools/$(LINT) run ./...
	@cd e2e && go vet ./... && ../.tools/$(LINT) run ./...
ifdef GOVULNDB
	@go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -db "$(GOVULNDB)" ./...
else
	@echo "known vulnerabilities were not looked up: that takes their database, GOVULNDB=https://vuln.go.dev"
endif

.PHONY: fmt
fmt: .tools/$(LINT) ## Format the code
	@.tools/$(LINT) fmt ./... && cd e2e && ../.tools/$(LINT) fmt ./...

.PHONY: generate
generate: .tools/controller-gen ## Write anew what is generated: documentation, definitions of objects, charts
	@go generate ./...
	@.tools/controller-gen object crd paths=./corednsconfig/api/v1alpha1 output:crd:dir=corednsconfig/api/v1alpha1
	@.tools/controller-gen object crd paths=./zonecontroller/api/v1alpha1 output:crd:dir=zonecontroller/api/v1alpha1
	@cd e2e && go run ./charts/generate

.PHONY: screenshots
screenshots: packages ## Draw the pictures in docs/images anew
	@cd e2e && go test -count=1 -run TestTheDocumentationShowsTodaysPage ./page -screenshots

# The generator finds its own packages, and the files that pages link to, only beside the pages: so all are copied to one place.
.PHONY: site
site: ## Build the manual as a static site with search, in bin/site (needs npm)
	@rm -rf bin/manual && mkdir -p bin/manual/public
	@git ls-files -z '*.md' docs/images docs/.vitepress | xargs -0 cp --parents -t bin/manual
	@git ls-files -z docs/examples charts '*.go' ':!*.md' | xargs -0 cp --parents -t bin/manual/public
	@cd bin/manual && npm install --silent --no-package-lock vitepress@1.6.4 && \
	  VITE_EXTRA_EXTENSIONS=go npx vitepress build docs --outDir ../site

NAME := spokedns
.PHONY: cluster cluster-down
cluster: tools packages ## Leave a real Kubernetes with pods up to try the charts in (NAME=name; needs root)
	@cd e2e && go build -o ../bin/cluster ./cluster/byhand
	@bin/cluster -name $(NAME)

cluster-down: ## End it without a trace
	@cd e2e && go run ./cluster/byhand -name $(NAME) -down

MINUTES ?= 5
.PHONY: chaos
chaos: .tools/etcd .tools/kube-apiserver .tools/external-dns-v0.24 packages ## Kill, fill, cut and restore real parts at random for MINUTES, and prove that nothing is lost (SEED=n: the same again; KEEP_GOING=1: also after a loss; needs root)
	$(call say,chaos)
	@cd e2e && go build -o ../bin/chaos ./chaos
	@exec bin/chaos -minutes=$(MINUTES) $(if $(SEED),-seed=$(SEED)) $(if $(KEEP_GOING),-keep-going)

HISTORIES ?= 100000
.PHONY: simulate
simulate: ## Run HISTORIES random histories of the webhook in simulated time, on all cores (SEED=n: the first seed)
	$(call say,simulation)
	@go test -vet=off -c -o bin/robustness ./webhook/internal/robustness
	@first=$(or $(SEED),1); end=$$((first + $(HISTORIES))); \
	  for seed in $$(seq $$first 1000 $$((end - 1))); do echo -first=$$seed -histories=$$((end - seed < 1000 ? end - seed : 1000)); done | \
	  xargs -t -L 1 -P $$(nproc) bin/robustness -test.run '^TestRandomHistories'
	$(call took,$(HISTORIES) histories have passed)

FUZZTIME ?= 30s
.PHONY: fuzz
fuzz: ## Run every fuzz target for FUZZTIME (30s each)
	@for pkg in $$(go list ./...); do \
	  for f in $$(go test -list '^Fuzz' $$pkg | grep '^Fuzz' || true); do \
	    echo "==> $$pkg $$f"; go test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) $$pkg; \
	  done; \
	done

.PHONY: bench
bench: tools packages build ## Measure peers and ours in one run; writes docs/performance.md
	$(call say,benchmark)
	@cd e2e && go run ./bench $(BENCHFLAGS)

.PHONY: tools
tools: export AFTER := $(PARTS)
tools: $(PARTS:%=.tools/%) ## Build the pinned programs the tests run against, once

# A tool's go.mod is its version; nothing else makes it stale.
.tools/%: e2e/tools/%/go.mod
	@e2e/build-tools $*

.tools/%: e2e/go.mod
	@e2e/build-tools $*

.PHONY: packages server-packages demo-packages image-packages
packages: ## Install what is missing of the Debian packages the tests use
	@e2e/install-packages $(PACKAGES)
	@e2e/unpack-bind

server-packages:
	@e2e/install-packages $(SERVER_PACKAGES)
	@e2e/unpack-bind

.PHONY: demo-notice
demo-notice:
	@for program in $(DEMO); do [ -e .tools/$$program ] || missing=1; done; if [ -n "$${missing:-}" ]; then \
	  printf '%s\n' 'The first start builds an API server, etcd, CoreDNS and external-dns: about ten minutes' \
	    'with two cores, and 4 GB of disk space. Missing Debian packages are installed with sudo.'; fi

demo-packages:
	@e2e/install-packages $(DEMO_PACKAGES)

image-packages:
	@e2e/install-packages $(IMAGE_PACKAGES)

.PHONY: clean
clean: ## Remove what was built (not the Debian packages)
	@rm -rf bin dist .tools
