# Builds, tests and releases spokedns. `make help` lists the targets, and `make help-suites` those of the included files.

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

START  := $(shell date +%s)
elapsed = @printf '\033[1m==> %s after %d s\033[0m\n' '$(1)' $$(($$(date +%s) - $(START)))
heading = @printf '\033[1m==> %s\033[0m\n' "$(1)"

# $(call select,TestA TestB,directories) is a pattern for -run or -skip. It stops make if one of the tests does not exist.
select = '$(or $(shell e2e/scripts/select-tests '$(1)' $(2)),$(error target $@ selects a test that does not exist))'

# $(call areas,e2e,Test) is the folders of AREA below e2e, or all that have tests. It stops make if one of them has no such function.
areas = $(or $(shell e2e/scripts/select-areas $(1) $(2) $(AREA)),$(error target $@ selects no test))

include e2e/tools.mk

# $(call describe,files) prints each target that has a comment with two number signs, and the lines with such a comment below it.
describe = @awk -F':.*\#\# ' \
  '/^[a-z0-9-]+:.*\#\# / {printf "  make %-12s %s\n", $$1, $$2} /^\#\# / {printf "%20s%s\n", "", substr($$0, 4)}' $(1)

.PHONY: help
help: ## Show this list; `make help-suites` shows the suites, simulations and tools
	@echo "spokedns: DNS for Kubernetes behind hubs, firewalls and changing addresses"
	$(call describe,Makefile)

.PHONY: demo
demo: ## Show the DNS answers of each view, and follow changes (ONCE=1: exit after the table)
## REAL=1: with a real API server, BIND and CoreDNS; WAN=1: a changing public address
## FLEET=1: two clusters; ZONES=1: zones as objects; CLUSTER=1: the charts with running pods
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

.PHONY: demo-notice
demo-notice:
	@for program in $(DEMO); do [ -e .tools/$$program ] || missing=1; done; if [ -n "$${missing:-}" ]; then \
	  printf '%s\n' 'The first start builds an API server, etcd, CoreDNS and external-dns: about ten minutes' \
	    'with two cores, and 4 GB of disk space. Missing Debian packages are installed with sudo.'; fi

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
deploy: ## Push or load the images that your values need, install or upgrade the chart, and run doctor (needs helm and kubectl)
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

.PHONY: generate
generate: .tools/controller-gen ## Regenerate the reference documentation, the CRDs and the generated files of the charts
	@go generate ./...
	@.tools/controller-gen object crd paths=./corednsconfig/api/v1alpha1 output:crd:dir=corednsconfig/api/v1alpha1
	@.tools/controller-gen object crd paths=./zonecontroller/api/v1alpha1 output:crd:dir=zonecontroller/api/v1alpha1
	@.tools/controller-gen crd paths=./webhook/server/dnsnames/v1alpha1 output:crd:dir=charts/webhook/crds
	@cd release && go run ./generate

.PHONY: fmt
fmt: .tools/$(LINT) ## Format the code
	@.tools/$(LINT) fmt ./... && cd release && ../.tools/$(LINT) fmt ./... && cd ../e2e && ../.tools/$(LINT) fmt ./...

# The Go packages that users may import stay compatible with the last release.
PROMISED := ipcontroller/wanip corednsconfig/api/v1alpha1 zonecontroller/api/v1alpha1
.PHONY: check
check: export GOGC := 300
check: .tools/$(LINT) .tools/apidiff ## Check the API, formatting, linter rules and go.mod files (GOVULNDB=URL: also known vulnerabilities)
	$(call heading,check)
	@e2e/scripts/check-api "$$(sed -n 's/^const Last = "\(.*\)"$$/\1/p' release/dist/last.go)" $(PROMISED)
	@go mod tidy -diff
	@cd release && go mod tidy -diff
	@cd e2e && go mod tidy -diff
	@go vet ./... && .tools/$(LINT) run ./...
	@cd release && go vet ./... && ../.tools/$(LINT) run ./...
	@cd e2e && go vet ./... && ../.tools/$(LINT) run ./...
ifdef GOVULNDB
	@$(MAKE) govulncheck
endif

# With -short, every test runs, but with fewer random and generated cases. Only `make test` sets that flag.
SHORT :=

# $(call listing_failures,command) ends the output of a command with the tests that have failed in GO_TEST, and with how to repeat them.
FAILURES := /dev/null
GO_TEST   = GOGC=400 "$(CURDIR)/e2e/scripts/note-failures" $(FAILURES) -vet=off
listing_failures = failures=$$(mktemp); trap 'rm -f $$failures' EXIT; $(1) FAILURES=$$failures || { cat $$failures; \
  [ ! -s $$failures ] || echo 'If a command passes, its test depends on timing. Then try: make repeat RUNS=100 AREA=folder'; exit 1; }

.PHONY: test
test: server-packages build ## Run the unit tests, the conformance tests and the demo, with a sample of the generated cases
## FULL=1: with as many cases as in .ci/run; `make unit` and `make conformance` run one part
	@$(call listing_failures,$(MAKE) --keep-going -j 2 -o server-packages unit conformance SHORT=$(if $(FULL),,-short))
	@$(MAKE) demo ONCE=1
	$(call elapsed,tests have passed)

# Tests spend some time waiting, so more packages run in parallel than there are cores.
PARALLEL := -p $$(($$(nproc) + 1))

# The slowest packages come first, so that no core is idle at the end.
UNITS := ./webhook/view ./zonecontroller/controller ./corednsconfig/controller ./webhook/backend/route53 ./ipcontroller \
         ./webhook/command/cli ./webhook/simulation/... ./webhook/backend/... ./webhook/server ./...

# The cache of test results does not notice another seed.
UNCACHED := $(if $(filter-out 1,$(RAPID_SEED)),-count=1)

.PHONY: unit
unit:
	$(call heading,unit tests)
	@echo '    The slowest packages come first. Go compiles their tests without output, which takes minutes the first time.'
	@$(GO_TEST) -timeout 30m -p $$(($$(nproc) + 3)) $(SHORT) $(UNCACHED) $(UNITS)

# The other files of that package would compile the clouds' backends a second time.
.PHONY: conformance
conformance: server-packages
	$(call heading,conformance tests)
	@cd e2e && $(GO_TEST) -count=1 $(SHORT) backends/rfc2136_test.go

# The servers that the tests start keep their own GOGC.
E2E := cd e2e && GOGC=400 go test -exec 'env -u GOGC' -vet=off -ldflags='-s -w' -count=1 -timeout 45m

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

# VitePress finds its npm packages only next to the pages, so it builds a copy of the manual.
.PHONY: site
site: ## Build the manual as a site in bin/site; a dead link fails the build (needs npm and Node.js 20 or newer)
	@rm -rf bin/manual && node docs/.vitepress/copy.mjs bin/manual
	@cd bin/manual && npm install --silent --no-package-lock --prefer-offline --no-audit && npx vitepress build docs --outDir ../site

.PHONY: clean
clean: ## Remove bin/, dist/ and .tools/
	@rm -rf bin dist .tools

include e2e/suites.mk
