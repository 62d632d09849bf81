# "make help ALL=1" lists the targets. CMake builds (CMakePresets.json); scripts in tools/ do the rest.
SHELL := /bin/bash
BUILD ?= build
FUZZ_SECONDS ?= 60
CONFIG ?= examples/hello/dgate.yaml
PREFIX ?= /usr/local
# ARCH=arm64 makes "deb", "dist" and "test-dist" cross-compile, unless this machine is arm64.
debian_arch = $(patsubst x86_64,amd64,$(patsubst aarch64,arm64,$(1)))
CROSS := $(filter-out $(call debian_arch,$(shell uname -m)),$(call debian_arch,$(ARCH)))
export DGATE_BUILD := $(BUILD)
export DGATE_BIN ?= $(abspath $(BUILD))/release/bin
LAST_RELEASE = $(file <tests/mixed/last-release)
TOO_OLD = $(or $(RELEASE),6d855a6)
# The build on which "run", "check", "lint", "test" and "e2e" work: fast or release.
PRESET := fast
ifeq ($(filter fast release,$(PRESET)),)
$(error PRESET is "$(PRESET)": use fast or release)
endif
PRESET_BIN = $(abspath $(BUILD))/$(PRESET)/bin
RUN_STAGES := tools/ts.mjs tools/stages/main.ts
# Delete half-built files, and stop a recipe at the first error, also within a pipeline.
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.NOTPARALLEL:
.PHONY: all release fast dev run check test e2e lint fuzz fuzz-targets soak soak-cluster test-cluster interop bench format clean help
.PHONY: interop-packages interop-llama interop-collector test-kubernetes test-kubernetes-slow bench-kubernetes test-arm64 test-mixed install uninstall types deb image test-packages
.PHONY: dist test-dist deps-acceptance deps-arm64 test-instructions deps-instructions
.PHONY: test-slow sanitized test-sanitized test-sanitized-short test-too-old test-databases deps-databases release-check lint-all
.PHONY: figures released test-released test-engine-unstable test-shipped-engine test-http3 test-http3-slow test-http3-sanitized bench-http3 bench-workloads
.PHONY: deps-run deps-test deps-interop deps-lint deps-bench deps-package deps-docs docs

all: release ## build the release; build/bin links to the programs that were built last

release:
	@tools/without-sudo tools/build release

fast: ## build the programs without LTO: seconds after an edit
	@tools/without-sudo tools/build fast

dev: ## build unit tests and fuzz targets with ASan and UBSan into build/dev
	@tools/without-sudo tools/build dev

sanitized:
	@tools/without-sudo tools/build dev dgate-server dgate-cli dgate-runtime

deps-run deps-test deps-interop deps-databases deps-docker deps-lint deps-bench deps-package deps-docs deps-acceptance deps-arm64 deps-instructions:
	@tools/bootstrap $(@:deps-%=%)

run: deps-run $(PRESET) ## install missing dependencies, make the fast build, and serve examples/hello with "dgate dev"
	exec $(PRESET_BIN)/dgate dev $(CONFIG)

test: deps-test $(PRESET) ## run unit tests (ASan, UBSan), the fuzz corpora, and end-to-end tests on the fast build; SLOW=1 adds test-slow
	@DGATE_BIN=$(PRESET_BIN) tools/test-e2e --with-unit $(if $(SLOW),,--without-slow)

test-slow: deps-test release ## run the exhaustive and stress tests that "make test" leaves out
	@tools/test-e2e $$(grep -v '^#' tests/e2e/slow.txt)

e2e: deps-test $(PRESET) ## run end-to-end tests on the fast build: FILE=tests/e2e/... (default: all)
	@DGATE_BIN=$(PRESET_BIN) tools/test-e2e $(FILE)

test-sanitized: deps-test sanitized ## run end-to-end tests on a server with ASan and UBSan: FILE=tests/e2e/... (default: all)
	@tools/sanitized tools/test-e2e $(FILE)

test-sanitized-short: deps-test sanitized ## the same for the data plane and modules, and a minute of the combination test
	@tools/sanitized tools/test-e2e $$(grep -v '^#' tests/e2e/sanitized-short.txt)
	tools/sanitized node tests/combination/run.mjs

check: deps-test deps-lint ## lint and test what changed, in about three minutes; ALL=1 runs all its tests, and ONLY=WORD adds those with that word in their path
	@PRESET=$(PRESET) DGATE_BIN=$(PRESET_BIN) tools/ts.mjs tools/check/main.ts

lint: export DGATE_WERROR := ON
lint: deps-lint $(PRESET) ## run all static checks, continuing after a failure
	@PRESET=$(PRESET) tools/ts.mjs tools/check/main.ts --lint

lint-all: lint ## the same, with clang-tidy on unchanged files too
	tools/check-tidy --all

fuzz: fuzz-targets ## fuzz every target for FUZZ_SECONDS (60)
	tools/fuzz $(FUZZ_SECONDS)

fuzz-targets:
	@tools/without-sudo tools/build fuzz fuzz_targets

soak: deps-test release ## run the combination test for 200,000 exchanges, and load tests that detect memory and file descriptor leaks
	@$(RUN_STAGES) soak

test-cluster: deps-test release ## inject faults into a cluster for a minute and check linearizability (needs root and Go)
	FAULT_SECONDS=20 node tests/cluster/run.mjs
	FAULT_SECONDS=20 SEED=2 ONLY=operator node tests/cluster/run.mjs
	tools/test-e2e tests/cluster/runbook.test.mjs tests/cluster/clones.test.mjs tests/cluster/hosts.test.mjs

released: deps-run
	@tools/released $(LAST_RELEASE) >/dev/null

test-mixed: deps-test release released ## test upgrades from the last release, and clusters with it; builds it from git history
	tools/test-e2e tests/mixed/*.test.mjs

test-too-old: deps-test release ## test that the release before the last one needs a stop and a start; RELEASE=COMMIT selects another
	@tools/released $(TOO_OLD) >/dev/null
	RELEASE=$(TOO_OLD) tools/test-e2e tests/mixed/slow/*.test.mjs

test-released: deps-test release ## run the examples of the last release's manual against the new programs
	@tools/ts.mjs tools/testing/released_tests.ts

test-engine-unstable: deps-package release ## run the self-test of JavaScriptCore with the library of Debian unstable (needs root)
	tools/test-engine unstable

release-check: export DGATE_WERROR := ON
release-check: deps-test deps-package ## run all stages that have not passed yet (hours); MINUTES=N stops in time, and the next run resumes
	@mkdir -p $(BUILD); exec 9>$(BUILD)/release-check.lock; \
	flock -n 9 || { echo "release-check: another one is running in this checkout" >&2; exit 2; }; \
	$(RUN_STAGES) --release $(STAGES)

.PHONY: test-plan
test-plan: deps-test release ## compare "dgate plan" with real servers, for 200 mutations of the example applications; SEED=N varies them
	MUTATIONS=200 node tests/e2e/config/plan_mutations.test.mjs

.PHONY: test-outages
test-outages: deps-test release ## pair each outage with each operation, such as a full etcd with an upgrade
	CELLS=. tools/test-e2e tests/e2e/server/outage_matrix.test.mjs

.PHONY: test-docker deps-docker
test-docker: deps-test deps-docker release ## test "dgate docker" on two private engines, and beside Traefik; FOLDER=DIR takes your Compose files (needs root and micromamba)
	for engine in debian current; do ENGINE=$$engine tests/docker/engine \
		sh -ec 'node tests/docker/dev.test.mjs; node tests/docker/compose.test.mjs; node tests/docker/compare.mjs $(FOLDER)' || exit; done
	node tests/docker/scale.mjs

.PHONY: test-import fuzz-import
test-import: deps-interop release ## compare imports with nginx and Caddy; FOLDER=DIR takes your files (needs micromamba and namespaces)
	tests/import/run $(FOLDER)

fuzz-import: deps-test ## give the nginx and Caddy importers 50,000 mutated files each; SEED=N varies them
	MUTATIONS=50000 node tests/e2e/migration/site_import_fuzz.test.mjs

test-databases: deps-databases release ## run database clients in modules against PostgreSQL, Redis, MariaDB and OpenLDAP (needs npm)
	@# Otherwise the files would all install the packages at once.
	node -e 'import("./tests/interop/packages/install.mjs").then(({ install }) => install())'
	tools/test-e2e tests/databases/*.test.mjs

test-http3: deps-package ## test and lint HTTP/3 in Debian 13; FROM_DIST=1 takes the build of "make dist" (needs root and Go)
	tools/http3 test

test-http3-slow: deps-package ## the same with Chromium, 50 reloads and the upgrade from the last release
	tools/http3 slow

test-http3-sanitized: deps-package ## run the tests and fuzz targets of HTTP/3 with ASan and UBSan
	tools/http3 sanitized

test-shipped-engine: deps-package ## test module limits, memory and regular expressions on the tarball's JavaScriptCore, in Debian 13 (needs root and Go)
	tools/http3 engine

test-kubernetes: deps-test release ## run the Gateway API conformance suite and the chart's tests on a real API server (needs root, Go and micromamba)
	tests/kubernetes/run

test-kubernetes-slow: deps-test release ## test the chart's upgrades, modes and shared state on a real API server (needs root, Go and micromamba)
	tests/kubernetes/run chart state

.PHONY: soak-state
soak-state: deps-test release ## run 1,000 corruptions of the store, and 100 random sequences of deployments; SEED=N varies them
	CORRUPTIONS=1000 node tests/e2e/server/corruption_sweep.test.mjs
	SEQUENCES=20 node tests/e2e/config/deployment_model.test.mjs

soak-cluster: deps-test release ## like test-cluster, with 500 faults: three and five nodes, etcd 3.4 to 3.6
	@$(RUN_STAGES) soak-cluster

interop: deps-interop release ## run third-party conformance suites: h2spec, gRPC, http-cache-tests, Keycloak, workerd (needs Go, npm, Java and Maven)
	node tests/interop/h2spec.mjs
	node tests/interop/grpc.mjs
	node tests/interop/go_http.mjs
	node tests/interop/http_cache.mjs
	node tests/interop/keycloak.mjs
	node tests/interop/alerts.mjs
	node tests/interop/step_ca.mjs
	node tests/interop/modsecurity.mjs
	node tests/interop/openapi.mjs
	node tests/interop/packages.mjs
	node tests/interop/html_rewriter.mjs
	node tests/interop/webhooks.mjs
	node tests/interop/oauth.mjs
	node tests/interop/mcp.mjs
	node tests/interop/llm.mjs

interop-packages: deps-databases release ## run programs made of npm packages, and compare their responses with those of workerd
	node tests/interop/package_tasks.mjs

interop-collector: deps-test release ## export to an OpenTelemetry Collector, which is built first (needs Go)
	node tests/interop/otel_collector.mjs

interop-llama: deps-test release ## compare booked tokens with the counters of llama.cpp (needs micromamba and Python's venv)
	node tests/interop/llama.mjs

bench: deps-bench release ## benchmark against nginx, HAProxy, Lua and njs: docs/internals/benchmarks.md
	@tools/bench-peers
	node bench/bench.mjs
	$(if $(SCENARIO),,tools/ts.mjs bench/workloads/main.ts)

bench-workloads: deps-bench release ## run only its ordinary and module workloads; RECORD=1 writes them into the manual
	@tools/bench-peers
	tools/ts.mjs bench/workloads/main.ts $(if $(RECORD),--record && tools/ts.mjs tools/figures/main.ts)

figures: deps-run ## write the runs in bench/results, and the table of stages, into the README and the manual
	@tools/ts.mjs tools/figures/main.ts
	@tools/ts.mjs tools/stages/manual.ts

bench-http3: deps-package ## run its HTTP/3 scenarios in Debian 13 (needs root and Go)
	tools/http3 bench

test-instructions: deps-instructions release ## compare the instructions per request with bench/instructions.json; RECORD=1 updates it
	node bench/instructions.mjs $(if $(RECORD),--record)

bench-kubernetes: deps-test release ## benchmark the Kubernetes controller against Traefik (needs root, Go and micromamba)
	bench/kubernetes/run

install: release ## install under PREFIX (/usr/local); keeps an existing /etc/dgate/config.yaml
	@# CMake writes these two files. Under sudo they would be root's, unless they exist.
	@tools/without-sudo touch $(BUILD)/install_manifest.txt $(BUILD)/manual/dgate.service
	DESTDIR=$(DESTDIR) cmake --install $(BUILD) --prefix $(PREFIX) --strip
	@mv $(BUILD)/install_manifest.txt $(BUILD)/installed.txt

uninstall: ## undo "make install" from this folder; keeps configuration and data
	@[ -e $(BUILD)/installed.txt ] || { echo "uninstall: nothing was installed from $(BUILD)" >&2; exit 1; }
	@while read -r file || [ -n "$$file" ]; do \
	    case $$file in */dgate/config.yaml) ;; *) echo "removing $(DESTDIR)$$file"; rm -f "$(DESTDIR)$$file" ;; esac; \
	done <$(BUILD)/installed.txt
	@rmdir "$(DESTDIR)$(PREFIX)"/{lib/dgate,share/{doc/dgate/monitoring,doc/dgate,dgate/policies,dgate}} 2>/dev/null || true

docs: deps-docs ## build the manual as a static site with search into build/site
	@tools/docs $(BUILD)/site

types: ## build the npm package of the module API types into build/
	@tools/types

image: release ## build the container image's root file system in build/image/root (needs root, not Docker)
	tools/image

test-packages: deps-package release ## test the image, the Debian package and "make install" on fresh systems (needs root)
	tools/test-packages $(if $(FROM_DIST),--from-dist)

ifeq ($(CROSS),)
deb: deps-package release ## build the Debian package and its debug symbols in build/deb
	tools/without-sudo tools/deb

dist: deb ## build the release artifacts, with checksums and an SBOM, into build/dist; with ARCH=arm64 into build/dist-arm64 (uses sudo)
	tools/without-sudo tools/dist

test-dist: deps-acceptance dist ## run the acceptance suite on these artifacts: FORM=tarball (default: all forms)
	tests/dist/run $(FORM)
else ifeq ($(CROSS),arm64)
deb: deps-package
	DGATE_COMMIT=$$(tools/version --commit) SOURCE_DATE_EPOCH=$${SOURCE_DATE_EPOCH:-$$(git log -1 --format=%ct)} \
	    tools/cross-arm64 make deb

dist: deb
	tools/without-sudo tools/dist --cross-arm64

test-dist: deps-arm64 dist
	tests/dist/arm64
else
deb dist test-dist:
	@echo "make: cannot build for ARCH=$(ARCH) here; use arm64, or leave it unset for this machine's" >&2; exit 1
endif

test-arm64: ## build the release artifacts for arm64 and run smoke tests on them under qemu-user (needs root)
	@$(MAKE) --no-print-directory test-dist ARCH=arm64

format: ## format src/ and tests/ with clang-format
	find src tests -name node_modules -prune -o -name '*.[ch]' -print0 | xargs -0 -r clang-format -i

clean: ## remove build/
	rm -rf $(BUILD)

DAILY := run check test lint format all install dist bench release-check
help: ## list the main targets; ALL=1 lists all
	@$(if $(ALL),cat $(MAKEFILE_LIST),for name in $(DAILY); do grep "^$$name:" $(MAKEFILE_LIST); done) | \
	    awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "make %-$(if $(ALL),21,14)s %s\n", $$1, $$2 }'
	@$(if $(ALL),,echo '"make help ALL=1" lists all targets.')
