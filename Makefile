# Builds, tests and releases spokedns. `make help` lists the targets.

.DEFAULT_GOAL := help
SHELL         := /bin/bash
.SHELLFLAGS   := -euo pipefail -c
MAKEFLAGS     += --no-print-directory

# All targets use the same compiler and flags, so that they share the build cache. Go's images and CI actions set GOTOOLCHAIN=local, which
# can select a compiler that is too old. Without cgo, the programs need no base image. The linker omits debugging information, so the
# compiler does not generate it.
ifeq ($(GOTOOLCHAIN),local)
undefine GOTOOLCHAIN
endif
export GOTOOLCHAIN ?= go1.27.5
export CGO_ENABLED := 0
export GOFLAGS     += -trimpath -gcflags=all=-dwarf=false

# Property tests draw the same cases in each run, so that a failure points to the change. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS := -s -w -X main.version=$(VERSION)

# Our programs: the directories that have a main.go.
PROGRAMS := $(patsubst %/main.go,%,$(wildcard */main.go))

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

START  := $(shell date +%s)
elapsed = @printf '\033[1m==> %s after %d s\033[0m\n' '$(1)' $$(($$(date +%s) - $(START)))
heading = @printf '\033[1m==> %s\033[0m\n' "$(1)"

# $(call select,TestA TestB,directories) is a pattern for -run or -skip. It stops make if one of the tests does not exist.
select = '$(or $(shell e2e/scripts/select-tests '$(1)' $(2)),$(error target $@ selects a test that does not exist))'

# $(call areas,e2e,Test) is the folders of AREA below e2e, or all that have tests. It stops make if one of them has no such function.
areas = $(or $(shell e2e/scripts/select-areas $(1) $(2) $(AREA)),$(error target $@ selects no test))

# `make help` shows these targets first.
EVERYDAY := demo test deploy build generate fmt check e2e

.PHONY: help
help: ## Show this list
	@echo "spokedns: DNS for Kubernetes behind hubs, firewalls and changing addresses"
	@awk -F':.*## ' -v everyday=' $(EVERYDAY) ' ' \
	  /^[a-z0-9-]+:.*## / {isFirst = index(everyday, " " $$1 " ") > 0; list[isFirst] = list[isFirst] sprintf("  make %-15s %s\n", $$1, $$2)} \
	  /^## / {list[isFirst] = list[isFirst] sprintf("%25s%s\n", "", substr($$0, 4))} \
	  END {printf "\nEveryday targets:\n%s\nOther targets:\n%s", list[1], list[0]}' $(MAKEFILE_LIST)

.PHONY: demo
demo: ## Show the DNS answers of each view, and follow changes
## ONCE=1: exit after the table
## REAL=1: use a real API server, BIND and CoreDNS
## WAN=1: show a site whose public address changes
## FLEET=1: show two clusters
## ZONES=1: show zones as Kubernetes objects
## CLUSTER=1: install the charts in a cluster with running pods
ifeq ($(REAL)$(WAN)$(FLEET)$(ZONES)$(CLUSTER),)
demo: bin/spokedns
	@exec bin/spokedns demo $(if $(ONCE),--once)
else
ifneq ($(CLUSTER)$(FLEET),)
demo: tools packages
else
demo: export AFTER := $(DEMO)
demo: demo-notice demo-packages $(DEMO:%=.tools/%)
endif
	$(call heading,build the demo)
	@cd e2e && go build -o ../bin/demo ./cmd/demo
	$(call elapsed,the demo starts)
	@exec bin/demo $(if $(WAN),-wan) $(if $(FLEET),-fleet) $(if $(ZONES),-zones) $(if $(CLUSTER),-cluster) $(if $(ONCE),-once)
endif

# With -short, every test runs, but with fewer random and generated cases. Only `make test` sets that flag.
SHORT :=

# $(call listing_failures,command) ends the output of a command with the tests that have failed in GO_TEST, and with how to repeat them.
FAILURES := /dev/null
GO_TEST   = GOGC=400 "$(CURDIR)/e2e/scripts/note-failures" $(FAILURES) -vet=off
listing_failures = failures=$$(mktemp); trap 'rm -f $$failures' EXIT; $(1) FAILURES=$$failures || { cat $$failures; \
  [ ! -s $$failures ] || echo 'If a command passes, its test depends on timing. Then try: make repeat RUNS=100 AREA=folder'; exit 1; }

.PHONY: test test-all
test: server-packages build ## Run the unit tests, the conformance tests and the demo, with a sample of the generated cases
## FULL=1: with as many cases as in .ci/run
	@$(call listing_failures,$(MAKE) --keep-going -j 2 -o server-packages unit conformance SHORT=$(if $(FULL),,-short))
	@$(MAKE) demo ONCE=1
	$(call elapsed,tests have passed)

# The nightly jobs divide these targets among themselves, because a job may take only three hours.
ALL_TESTS := test check journeys upgrade e2e procedures oldest demos race
test-all: ## Run everything of .ci/run and all suites, also after one has failed (takes hours; needs root)
	@$(MAKE) --keep-going $(ALL_TESTS) FULL=1
	$(call elapsed,all suites have passed)

.PHONY: build
build: $(PROGRAMS:%=bin/%) bin/spokedns ## Build the programs into bin/

# With GOGC=400, the compiler needs a sixth less time for large packages, and at most 700 MB.
.PHONY: $(PROGRAMS:%=bin/%)
$(PROGRAMS:%=bin/%): bin/%: | build-notice
	$(call heading,build $* $(VERSION))
	@GOGC=400 go build -ldflags '$(LDFLAGS)' -o $@ ./$*

bin/spokedns: bin/webhook
	@ln -sf webhook $@

.PHONY: build-notice
build-notice:
	@[ -d bin ] || printf '%s\n' 'The first build downloads Go and the modules, and compiles the clients of Kubernetes and of the clouds.' \
	  'That takes about five minutes on two cores, mostly without output. Later builds only compile what has changed.'

PREFIX ?= $(HOME)/.local
.PHONY: install
install: bin/spokedns ## Install the command spokedns, also as the plugin `kubectl dns` (PREFIX=~/.local)
	@mkdir -p '$(PREFIX)/bin' && install bin/spokedns '$(PREFIX)/bin/spokedns'
	@ln -sf spokedns '$(PREFIX)/bin/kubectl-dns'
	@echo "installed spokedns and kubectl-dns in $(PREFIX)/bin"

REGISTRY ?= registry.example.org/spokedns
ARCH     := $(shell go env GOARCH)
.PHONY: images
images: ## Build the images into bin/images (ONLY=webhook; REGISTRY=host/path; ARCH="amd64 arm64"; PUSH=1: push them)
	$(call heading,images)
	@cd release && go run ./images/make -programs '$(ONLY)' -registry '$(REGISTRY)' -arch '$(ARCH)' $(if $(PUSH),-push)

# $(call given,ARCH) is the value of a variable, unless that is this file's default.
given = $(if $(filter-out file,$(origin $(1))),$($(1)))

# The environment must not select the cluster or the release by accident.
CONTEXT   :=
NAMESPACE := dns
RELEASE   := dns
.PHONY: deploy
deploy: ## Push the images that your values need, install or upgrade the chart, and run doctor (needs helm and kubectl)
## VALUES="a.yaml b.yaml"; CONTEXT=name: of kubectl; NAMESPACE=dns; RELEASE=dns
## REGISTRY=host/path: instead of that in the values; ARCH=arm64: instead of those of the pods' nodes
	@[ -e bin/deploy ] || echo 'The first start compiles the installer, which takes about two minutes.'
	@go build -C release -o ../bin/deploy ./deploy
	@exec bin/deploy -context '$(CONTEXT)' -namespace '$(NAMESPACE)' -release '$(RELEASE)' \
	  -registry '$(call given,REGISTRY)' -arch '$(call given,ARCH)' $(VALUES)

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
.PHONY: dist
dist: .tools/helm ## Build the programs, images and charts of a release into dist/
## VERSION=1.2.3; REGISTRY=host/path; PLATFORMS=linux/amd64; PUSH=1: push the images and charts
	$(call heading,release)
	@cd release && go run ./dist/make -version '$(VERSION)' -platforms '$(PLATFORMS)' -registry '$(REGISTRY)' $(if $(PUSH),-push)

# Tests spend some time waiting, so more packages run in parallel than there are cores.
PARALLEL := -p $$(($$(nproc) + 1))

# The slowest packages come first, so that no core is idle at the end.
UNITS := ./webhook/view ./zonecontroller/controller ./corednsconfig/controller ./webhook/backend/route53 ./ipcontroller \
         ./webhook/command/cli ./webhook/simulation/... ./webhook/backend/... ./webhook/server ./...

# The cache of test results does not notice another seed.
UNCACHED := $(if $(filter-out 1,$(RAPID_SEED)),-count=1)

.PHONY: unit race
unit: ## Run the unit, property and fuzz-corpus tests
	$(call heading,unit tests)
	@echo '    The slowest packages come first. Go compiles their tests without output, which takes minutes the first time.'
	@$(GO_TEST) -timeout 30m -p $$(($$(nproc) + 3)) $(SHORT) $(UNCACHED) $(UNITS)

race: ## Run the unit tests with the race detector, and a fifth of the random cases (AREA=webhook/view: only those below this folder)
	$(call heading,unit tests with the race detector)
	@CGO_ENABLED=1 GOGC=400 RAPID_CHECKS=20 go test -vet=off -race -timeout 30m $(PARALLEL) $(UNCACHED) \
	  $(if $(AREA),$(patsubst %,./%/...,$(call areas,.,Test)),$(UNITS))

# The other files of that package would compile the clouds' backends a second time.
.PHONY: conformance
conformance: server-packages ## Run the backend conformance tests on Debian's BIND, Knot and PowerDNS
	$(call heading,conformance tests)
	@cd e2e && $(GO_TEST) -count=1 $(SHORT) backends/rfc2136_test.go

RUNS     := 20
REPEATED  = $(if $(AREA),$(patsubst %,./%/...,$(call areas,.,Test)))
.PHONY: repeat repeat-timing shuffled
repeat: ## Run the tests of `make test` RUNS times in random order, half of the times beside a busy loop on each core
## RUNS=20; SEED=n: repeat a run; AREA=webhook/view: only those below this folder
repeat-timing: ## Like repeat, with 100 runs of the packages that start goroutines or draw random numbers
repeat-timing: RUNS := 100
repeat-timing: FILES = $(shell git grep --untracked -lE '^\s*go [a-z]|\.Go\b|math/rand|sleep\.Jitter' -- \
  $(patsubst %,'%/*.go',$(call areas,.,Test)) ':!*_test.go')
repeat-timing: REPEATED = $(or $(addprefix ./,$(sort $(dir $(FILES)))),$(error $(AREA) has no goroutines or random numbers))
repeat repeat-timing: server-packages
	@[[ '$(RUNS)' =~ ^[1-9][0-9]*$$ ]] && (($(RUNS) > 1)) || { echo 'RUNS is "$(RUNS)": must be a number from 2' >&2; exit 1; }
	@first=$(or $(SEED),$$((RANDOM * 100 + 1))); half=$$((first + $(RUNS) / 2)); \
	  echo "to repeat these runs: make $@ SEED=$$first RUNS=$(RUNS) AREA='$(AREA)'"; \
	  twice() { \
	    status=0; SEEDS=$$(seq $$first $$((half - 1))) $(MAKE) shuffled "$$@" || status=1; \
	    loops=; for _ in $$(seq $$(nproc)); do while kill -0 $$$$; do :; done 2>/dev/null & loops+=" $$!"; done; \
	    SEEDS=$$(seq $$half $$((first + $(RUNS) - 1))) $(MAKE) shuffled "$$@" || status=1; \
	    kill $$loops; return $$status; \
	  }; $(call listing_failures,twice REPEATED='$(REPEATED)')
	$(call elapsed,$(RUNS) runs have passed)

# The conformance tests only run with all other packages.
SHUFFLED = $(GO_TEST) -short -count=1 -timeout 3h -exec "'$(CURDIR)/e2e/scripts/repeat-test'"
shuffled:
	@status=0; $(SHUFFLED) -p $$(($$(nproc) + 3)) $(or $(REPEATED),$(UNITS)) || status=1; \
	  $(if $(REPEATED),,(cd e2e && $(SHUFFLED) backends/rfc2136_test.go) || status=1;) exit $$status

# The servers that the tests start keep their own GOGC.
E2E := cd e2e && GOGC=400 go test -exec 'env -u GOGC' -vet=off -ldflags='-s -w' -count=1 -timeout 45m

.PHONY: cluster-setup
cluster-setup: export AFTER := $(CLUSTER_TOOLS)
cluster-setup: node-packages $(CLUSTER_TOOLS:%=.tools/%)

# The main journeys of the README's installation, corednsconfig, the webhook, ipcontroller and zonecontroller.
JOURNEY_DIRS  := release fleet/landscape journey zones
JOURNEY_TESTS := TestReadme TestClustersResolveEachOther TestOnlyPublicIngressesGetTheHubAddress \
                 TestOneExternalDNSUpdatesTwoViewsIndependently TestAddressIsKeptWhileTheRouterHasNone TestChangesReachAllServers
.PHONY: journeys
journeys: cluster-setup ## Run the main journey of each program on real servers, and the README's installation with pods
	$(call heading,main journeys)
	@$(E2E) $(PARALLEL) -run $(call select,$(JOURNEY_TESTS),$(JOURNEY_DIRS:%=e2e/%)) $(JOURNEY_DIRS:%=./%)
	$(call elapsed,the main journeys have passed)

# Each folder of e2e with tests is a suite. The upgrade and the procedures need the whole machine, so they have their own targets, like
# the conformance tests.
SKIP_release  = -skip $(call select,TestUpgrade TestProcedures,e2e/release)
SKIP_backends = -skip $(call select,$(addprefix TestRFC2136ConformanceOn,BIND Knot PowerDNS),e2e/backends)
.PHONY: e2e
e2e: tools packages build ## Run the suites of end-to-end tests (AREA=zones: only those below this folder of e2e; needs root)
	@failed=; suite() { \
	  printf '\033[1m==> suite %s\033[0m\n' $$1; SECONDS=0; \
	  ($(E2E) $(PARALLEL) "$${@:2}" ./$$1/...) || failed+=" $$1"; \
	  [ $$1 != release ] || go test -C release -vet=off -count=1 -timeout 45m ./... || failed+=" $$1"; \
	  echo "    suite $$1 took $$SECONDS s"; \
	}; $(foreach area,$(call areas,e2e,Test),suite $(area) $(SKIP_$(area));) \
	[ -z "$$failed" ] || { echo "to repeat the suites that have failed: make e2e AREA='$${failed# }'" >&2; exit 1; }

OLDEST_DIRS  := charts fleet zones/objects journey
OLDEST_TESTS := TestAPI TestAPIServerAcceptsCharts TestChartPermissionsSuffice TestEveryExternalDNS TestAnswersFollowReadiness \
                TestTwoReplicasOneWriter
.PHONY: oldest
oldest: tools packages build ## Test CRDs, charts, permissions, names, Leases and EndpointSlices on the oldest supported API server
	$(call heading,the oldest supported API server)
	@export KUBE_APISERVER=kube-apiserver-v1.31; \
	  $(E2E) $(PARALLEL) -run $(call select,$(OLDEST_TESTS),$(OLDEST_DIRS:%=e2e/%)) $(OLDEST_DIRS:%=./%)

.PHONY: upgrade
upgrade: cluster-setup ## Test an upgrade from the last release and its rollback in a real cluster (FROM=commit: from another release)
	$(call heading,upgrade)
	@$(E2E) -v -run $(call select,TestUpgrade,e2e/release) ./release

.PHONY: procedures
procedures: tools packages ## Run the commands of the runbooks in a real cluster, while a client queries
	$(call heading,procedures)
	@$(E2E) -v -run $(call select,TestProcedures,e2e/release) ./release

.PHONY: demos
demos: ## Run the demos with real servers once
	@status=0; for demo in REAL WAN ZONES; do $(MAKE) demo ONCE=1 $$demo=1 || status=$$?; done; exit $$status

PROMISED := ipcontroller/wanip corednsconfig/api/v1alpha1 zonecontroller/api/v1alpha1
.PHONY: check-api
check-api: .tools/apidiff ## Check that the three Go packages for users are compatible with the last release
	$(call heading,exported API)
	@GOGC=400 e2e/scripts/check-api "$$(sed -n 's/^const Last = "\(.*\)"$$/\1/p' release/dist/last.go)" $(PROMISED)

.PHONY: check
check: export GOGC := 300
check: .tools/$(LINT) check-api ## Check the API, formatting, linter rules and go.mod files (GOVULNDB=URL: also known vulnerabilities)
	$(call heading,check)
	@go mod tidy -diff
	@cd release && go mod tidy -diff
	@cd e2e && go mod tidy -diff
	@go vet ./... && .tools/$(LINT) run ./...
	@cd release && go vet ./... && ../.tools/$(LINT) run ./...
	@cd e2e && go vet ./... && ../.tools/$(LINT) run ./...
ifdef GOVULNDB
	@$(MAKE) govulncheck
endif

.PHONY: govulncheck
govulncheck: ## Check for known vulnerabilities (GOVULNDB=URL: use another database)
	@go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -db "$(or $(GOVULNDB),https://vuln.go.dev)" ./...

.PHONY: fmt
fmt: .tools/$(LINT) ## Format the code
	@.tools/$(LINT) fmt ./... && cd release && ../.tools/$(LINT) fmt ./... && cd ../e2e && ../.tools/$(LINT) fmt ./...

.PHONY: generate
generate: .tools/controller-gen ## Regenerate the reference documentation, the CRDs and the generated files of the charts
	@go generate ./...
	@.tools/controller-gen object crd paths=./corednsconfig/api/v1alpha1 output:crd:dir=corednsconfig/api/v1alpha1
	@.tools/controller-gen object crd paths=./zonecontroller/api/v1alpha1 output:crd:dir=zonecontroller/api/v1alpha1
	@cd release && go run ./generate

.PHONY: screenshots
screenshots: packages ## Regenerate the screenshots in docs/images
	@cd e2e && go test -count=1 -run $(call select,TestTheDocumentationShowsTodaysPage,e2e/page) ./page -screenshots

# VitePress finds its npm packages only next to the pages, so it builds a copy of the manual.
.PHONY: site
site: ## Build the manual as a static site with search, in bin/site; a dead link fails the build (needs npm and Node.js 20 or newer)
	@rm -rf bin/manual && node docs/.vitepress/copy.mjs bin/manual
	@cd bin/manual && npm install --silent --no-package-lock --prefer-offline --no-audit && npx vitepress build docs --outDir ../site

NAME := spokedns
.PHONY: cluster cluster-down
cluster: export AFTER := $(CLUSTER_TOOLS)
cluster: node-packages $(CLUSTER_TOOLS:%=.tools/%) ## Start a local Kubernetes cluster for trying the charts (NAME=name; needs root)
	@cd e2e && go build -o ../bin/cluster ./stack/cluster/byhand
	@bin/cluster -name $(NAME)

cluster-down: ## Stop that cluster and remove its files
	@cd e2e && go run ./stack/cluster/byhand -name $(NAME) -down

MINUTES ?= 5
.PHONY: chaos
chaos: .tools/etcd .tools/kube-apiserver .tools/external-dns-v0.24 packages ## Check that random faults lose no records (needs root)
## MINUTES=5; SEED=n: repeat a run; KEEP_GOING=1: continue after a loss
	$(call heading,chaos)
	@cd e2e && go build -o ../bin/chaos ./cmd/chaos
	@exec bin/chaos -minutes=$(MINUTES) $(if $(SEED),-seed=$(SEED)) $(if $(KEEP_GOING),-keep-going)

HISTORIES ?= 10000
SIMULATIONS ?= TestRandomHistoriesKeepAllProperties TestRandomFleetsKeepAllProperties TestRandomFailoversKeepAllProperties \
               TestRandomIntendedChangesArrive TestRandomSlipsCostNoRecords
.PHONY: simulate
simulate: ## Run HISTORIES random histories of each kind, on all cores (SEED=n: the first seed, by default random)
	$(call heading,simulation)
	@go test -vet=off -c -o bin/simulation ./webhook/simulation
	@first=$(or $(SEED),$$(($$(od -An -N4 -tu4 /dev/urandom) * 1000 + 1))); end=$$((first + $(HISTORIES))); \
	  echo "to repeat these histories: make simulate SEED=$$first HISTORIES=$(HISTORIES) SIMULATIONS='$(SIMULATIONS)'"; \
	  results=$$(mktemp); trap 'rm -f "$$results"' EXIT; status=0; \
	  for seed in $$(seq $$first 1000 $$((end - 1))); do echo -first=$$seed -histories=$$((end - seed < 1000 ? end - seed : 1000)); done | \
	  xargs -r -t -L 1 -P $$(nproc) bin/simulation -results="$$results" -test.timeout=30m \
	    -test.run $(call select,$(SIMULATIONS),webhook/simulation) || status=$$?; \
	  bin/simulation -results="$$results" -first=$$first -histories=$(HISTORIES) -verdict $(SIMULATIONS); exit $$status
	$(call elapsed,$(HISTORIES) histories of each kind are accepted)

POD_HISTORIES ?= 1000
.PHONY: simulate-pods
simulate-pods: ## Run POD_HISTORIES random histories of pods with their own name server (SEED=n: the first seed, by default random)
	@$(MAKE) --no-print-directory simulate HISTORIES=$(POD_HISTORIES) SIMULATIONS=TestRandomPodsGiveTheSameAnswers

CACHE_HISTORIES ?= 1000
.PHONY: simulate-caches
simulate-caches: ## Run CACHE_HISTORIES random histories with caches and narrow permissions (SEED=n: the first seed, by default random)
	$(call heading,simulation of caches)
	go test -vet=off ./webhook/simulation/manyspokes -timeout=0 -histories=$(CACHE_HISTORIES) \
	  -first=$(or $(SEED),$$(od -An -N4 -tu4 /dev/urandom | tr -d ' ')) \
	  -run $(call select,TestRandomChangesArriveDespiteCaches,webhook/simulation/manyspokes)
	$(call elapsed,$(CACHE_HISTORIES) histories with caches have passed)

EDITED := webhook/simulation zonecontroller/controller corednsconfig/controller
.PHONY: edits
edits: ## Apply and revert all generated edits of configuration, objects and values for joining (SEED=n: other typing errors)
	$(call heading,edits)
	@EDITS=all EDITS_SEED=$(or $(SEED),1) GOGC=400 go test -vet=off -count=1 -timeout 0 \
	  -run $(call select,TestEditsKeepAllProperties TestEditsOfJoiningKeepAllProperties,$(EDITED)) $(EDITED:%=./%)
	$(call elapsed,all edits have passed)

SCENARIOS ?= 2000
.PHONY: compare
compare: tools packages ## Compare converted releases with the real external-dns in SCENARIOS random scenarios (SEED=n: the first seed)
	$(call heading,comparison with external-dns)
	@cd e2e && go test -vet=off -ldflags="-s -w" -count=1 -timeout 0 ./webhook/move -first=$(or $(SEED),1) -seeds=$(SCENARIOS) \
	  -clusters=$$(($$(nproc) + 1))

.PHONY: new-seeds
new-seeds: HISTORIES = 5000
new-seeds: SCENARIOS = 100
new-seeds: ## Run the property tests, simulate, edits and compare with new random cases (SEED=n: repeat a run)
	@seed=$(or $(SEED),$$(($$(od -An -N4 -tu4 /dev/urandom) + 1))); echo "to repeat these cases: make new-seeds SEED=$$seed"; \
	  $(MAKE) --keep-going unit simulate simulate-pods simulate-caches edits compare \
	    RAPID_SEED=$$seed SEED=$$seed HISTORIES=$(HISTORIES) SCENARIOS=$(SCENARIOS)

MUTANTS   ?= 100
DECISIONS := webhook/policy webhook/view/deletion webhook/view/zones internal/ownership \
             zonecontroller/content
.PHONY: mutants
mutants: ## Count how many small mistakes in decisions their package's tests notice, in about ten seconds each
## MUTANTS=100; SEED=n: repeat a sample; AREA=webhook/policy: only below this folder
	@e2e/scripts/install-packages jq:jq
	@GOGC=400 e2e/scripts/mutate $(or $(SEED),$$RANDOM) $(MUTANTS) $(if $(AREA),$(call areas,.,Test),$(DECISIONS))

# A pipeline keeps no files, so the input of a failure is printed.
FUZZTIME ?= 30s
.PHONY: fuzz
fuzz: ## Run every fuzz target for FUZZTIME (30s each; AREA=webhook/policy: only those below this folder)
	@git grep --untracked --no-line-number --no-column --no-color -o '^func Fuzz[A-Za-z0-9_]*' -- \
	  $(patsubst %,'%/*_test.go',$(call areas,.,Fuzz)) | { \
	  failed=; while IFS=': ' read -r file _ target; do \
	    dir=$$(dirname $$file); echo "==> $$dir $$target"; \
	    GOGC=400 go test -C $$dir -vet=off -ldflags='-s -w' -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) || \
	      { failed+=" $$target"; tail -v $$dir/testdata/fuzz/$$target/* || true; }; \
	  done; [ -z "$$failed" ] || { echo "these targets have failed:$$failed" >&2; exit 1; }; }

.PHONY: bench
bench: tools .tools/external-dns-full packages build ## Measure the README's figures, and update the manual (half an hour; root)
## BENCHFLAGS=-only=etcd: another subject; -only=all: all of them, which takes over two hours
	$(call heading,benchmark)
	@cd e2e && go run ./cmd/bench $(BENCHFLAGS)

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

.PHONY: demo-notice
demo-notice:
	@for program in $(DEMO); do [ -e .tools/$$program ] || missing=1; done; if [ -n "$${missing:-}" ]; then \
	  printf '%s\n' 'The first start builds an API server, etcd, CoreDNS and external-dns: about ten minutes' \
	    'with two cores, and 4 GB of disk space. Missing Debian packages are installed with sudo.'; fi

demo-packages:
	@e2e/scripts/install-packages $(DEMO_PACKAGES)

.PHONY: clean
clean: ## Remove bin/, dist/ and .tools/
	@rm -rf bin dist .tools
