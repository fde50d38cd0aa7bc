# The suites, simulations and measurements that only some changes need. The Makefile includes this file, so they run in the top folder.

.PHONY: help-suites
help-suites:
	$(call describe,e2e/tools.mk e2e/suites.mk)
	@echo 'SEED=n repeats a random run. AREA=webhook/view limits race, repeat, mutants and fuzz to a folder.'

NAME := spokedns
.PHONY: cluster cluster-down
cluster: cluster-setup ## Start a local Kubernetes cluster for trying the charts (NAME=name; needs root)
	@cd e2e && go build -o ../bin/cluster ./stack/cluster/byhand
	@bin/cluster -name $(NAME)

cluster-down: ## Stop that cluster and remove its files
	@cd e2e && go run ./stack/cluster/byhand -name $(NAME) -down

# The nightly jobs divide these targets among themselves, because a job may take only three hours.
ALL_TESTS := test check journeys upgrade e2e procedures oldest demos race
.PHONY: test-all
test-all: ## Run everything of .ci/run and all suites, also after one has failed (takes hours; needs root)
	@$(MAKE) --keep-going $(ALL_TESTS) FULL=1
	$(call elapsed,all suites have passed)

# The main journeys of the README's installation, corednsconfig, the webhook, ipcontroller and zonecontroller.
JOURNEY_DIRS  := release fleet/landscape journey zones
JOURNEY_TESTS := TestReadme TestClustersResolveEachOther TestOnlyPublicIngressesGetTheHubAddress \
                 TestOneExternalDNSUpdatesTwoViewsIndependently TestAddressIsKeptWhileTheRouterHasNone TestChangesReachAllServers
.PHONY: journeys
journeys: cluster-setup ## Run the main journey of each program on real servers, and the README's installation with pods
	$(call heading,main journeys)
	@$(E2E) $(PARALLEL) -run $(call select,$(JOURNEY_TESTS),$(JOURNEY_DIRS:%=e2e/%)) $(JOURNEY_DIRS:%=./%)
	$(call elapsed,the main journeys have passed)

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

.PHONY: race
race: ## Run the unit tests with the race detector, and a fifth of the random cases
	$(call heading,unit tests with the race detector)
	@CGO_ENABLED=1 GOGC=400 RAPID_CHECKS=20 go test -vet=off -race -timeout 30m $(PARALLEL) $(UNCACHED) \
	  $(if $(AREA),$(patsubst %,./%/...,$(call areas,.,Test)),$(UNITS))

TIMING     :=
RUNS       := $(if $(TIMING),100,20)
CONCURRENT  = $(sort $(dir $(shell git grep --untracked -lE '^\s*go [a-z]|\.Go\b|math/rand|sleep\.Jitter' -- \
  $(patsubst %,'%/*.go',$(call areas,.,Test)) ':!*_test.go')))
ifdef TIMING
REPEATED = $(or $(addprefix ./,$(CONCURRENT)),$(error $(AREA) has no goroutines or random numbers))
else
REPEATED = $(if $(AREA),$(patsubst %,./%/...,$(call areas,.,Test)))
endif
.PHONY: repeat shuffled
repeat: server-packages ## Run the tests of `make test` RUNS=20 times in random order, half of the times on busy cores
## TIMING=1: 100 runs of the packages that start goroutines or draw random numbers
	@[[ '$(RUNS)' =~ ^[1-9][0-9]*$$ ]] && (($(RUNS) > 1)) || { echo 'RUNS is "$(RUNS)": must be a number from 2' >&2; exit 1; }
	@first=$(or $(SEED),$$((RANDOM * 100 + 1))); half=$$((first + $(RUNS) / 2)); \
	  echo "to repeat these runs: make $@ SEED=$$first RUNS=$(RUNS) AREA='$(AREA)'$(if $(TIMING), TIMING=1)"; \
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

MINUTES ?= 5
.PHONY: chaos
chaos: .tools/etcd .tools/kube-apiserver .tools/external-dns-v0.24 packages ## Check that random faults lose no records (needs root)
## MINUTES=5; KEEP_GOING=1: continue after a loss
	$(call heading,chaos)
	@cd e2e && go build -o ../bin/chaos ./cmd/chaos
	@exec bin/chaos -minutes=$(MINUTES) $(if $(SEED),-seed=$(SEED)) $(if $(KEEP_GOING),-keep-going)

KIND      :=
HISTORIES ?= $(if $(KIND),1000,10000)
ifeq ($(KIND),pods)
SIMULATIONS ?= TestRandomPodsGiveTheSameAnswers
endif
SIMULATIONS ?= TestRandomHistoriesKeepAllProperties TestRandomFleetsKeepAllProperties TestRandomFailoversKeepAllProperties \
               TestRandomIntendedChangesArrive TestRandomSlipsCostNoRecords TestRandomOrdinaryWorkIsNeverInTheWay \
               TestRandomCombinedTargetsFollowTheirMembers TestRandomWrappedTargetsKeepAllProperties
.PHONY: simulate
simulate: ## Run HISTORIES=10000 random histories of each kind, on all cores
## KIND=pods: 1000 of pods with their own name server; KIND=caches: 1000 with caches and narrow permissions
	$(if $(filter-out pods caches,$(KIND)),$(error KIND is "$(KIND)": must be pods, caches or empty))
	$(call heading,simulation)
ifeq ($(KIND),caches)
	go test -vet=off ./webhook/simulation/manyspokes -timeout=0 -histories=$(HISTORIES) \
	  -first=$(or $(SEED),$$(od -An -N4 -tu4 /dev/urandom | tr -d ' ')) \
	  -run $(call select,TestRandomChangesArriveDespiteCaches,webhook/simulation/manyspokes)
else
	@go test -vet=off -c -o bin/simulation ./webhook/simulation
	@first=$(or $(SEED),$$(($$(od -An -N4 -tu4 /dev/urandom) * 1000 + 1))); end=$$((first + $(HISTORIES))); \
	  echo "to repeat these histories: make simulate SEED=$$first HISTORIES=$(HISTORIES) SIMULATIONS='$(SIMULATIONS)'"; \
	  results=$$(mktemp); trap 'rm -f "$$results"' EXIT; status=0; \
	  for seed in $$(seq $$first 1000 $$((end - 1))); do echo -first=$$seed -histories=$$((end - seed < 1000 ? end - seed : 1000)); done | \
	  xargs -r -t -L 1 -P $$(nproc) env -C webhook/simulation $(CURDIR)/bin/simulation -results="$$results" -test.timeout=30m \
	    -test.run $(call select,$(SIMULATIONS),webhook/simulation) || status=$$?; \
	  bin/simulation -results="$$results" -first=$$first -histories=$(HISTORIES) -verdict $(SIMULATIONS); exit $$status
endif
	$(call elapsed,$(HISTORIES) histories of each kind are accepted)

EDITED := webhook/simulation zonecontroller/controller corednsconfig/controller
.PHONY: edits
edits: ## Apply and revert all generated edits of configuration, objects and values for joining
	$(call heading,edits)
	@EDITS=all EDITS_SEED=$(or $(SEED),1) GOGC=400 go test -vet=off -count=1 -timeout 0 \
	  -run $(call select,TestEditsKeepAllProperties TestEditsOfJoiningKeepAllProperties,$(EDITED)) $(EDITED:%=./%)
	$(call elapsed,all edits have passed)

SCENARIOS ?= 2000
.PHONY: compare
compare: tools packages ## Compare converted releases with the real external-dns in SCENARIOS=2000 random scenarios
	$(call heading,comparison with external-dns)
	@cd e2e && go test -vet=off -ldflags="-s -w" -count=1 -timeout 0 ./webhook/move -first=$(or $(SEED),1) -seeds=$(SCENARIOS) \
	  -clusters=$$(($$(nproc) + 1))

.PHONY: new-seeds
new-seeds: HISTORIES = 5000
new-seeds: SCENARIOS = 100
new-seeds: ## Run the property tests, simulate, edits and compare with new random cases
	@seed=$(or $(SEED),$$(($$(od -An -N4 -tu4 /dev/urandom) + 1))); echo "to repeat these cases: make new-seeds SEED=$$seed"; \
	  status=0; for targets in 'unit simulate edits compare HISTORIES=$(HISTORIES) SCENARIOS=$(SCENARIOS)' \
	    'simulate KIND=pods HISTORIES=1000' 'simulate KIND=caches HISTORIES=1000'; do \
	    $(MAKE) --keep-going $$targets RAPID_SEED=$$seed SEED=$$seed || status=$$?; \
	  done; exit $$status

MUTANTS   ?= 100
DECISIONS := webhook/policy webhook/view/deletion webhook/view/zones internal/ownership \
             zonecontroller/content
.PHONY: mutants
mutants: ## Count how many of MUTANTS=100 small mistakes in decisions their package's tests notice
	@e2e/scripts/install-packages jq:jq
	@GOGC=400 e2e/scripts/mutate $(or $(SEED),$$RANDOM) $(MUTANTS) $(if $(AREA),$(call areas,.,Test),$(DECISIONS))

# A pipeline keeps no files, so the input of a failure is printed.
FUZZTIME ?= 30s
.PHONY: fuzz
fuzz: ## Run every fuzz target for FUZZTIME=30s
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

.PHONY: govulncheck
govulncheck: ## Check for known vulnerabilities (GOVULNDB=URL: use another database)
	@go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -db "$(or $(GOVULNDB),https://vuln.go.dev)" ./...

.PHONY: screenshots
screenshots: packages ## Regenerate the screenshots in docs/images
	@cd e2e && go test -count=1 -run $(call select,TestTheDocumentationShowsTodaysPage,e2e/page) ./page -screenshots
