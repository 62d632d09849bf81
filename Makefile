# "make help" lists the targets. CMake builds (CMakePresets.json); scripts in tools/ do the rest.
SHELL := /bin/bash
BUILD ?= build
FUZZ_SECONDS ?= 60
CONFIG ?= config.dgate.yaml
PREFIX ?= /usr/local
# ARCH=arm64 makes "deb", "dist" and "test-dist" cross-compile, unless this machine is arm64.
debian_arch = $(patsubst x86_64,amd64,$(patsubst aarch64,arm64,$(1)))
CROSS := $(filter-out $(call debian_arch,$(shell uname -m)),$(call debian_arch,$(ARCH)))
export DGATE_BUILD := $(BUILD)
export DGATE_BIN ?= $(abspath $(BUILD))/bin
# Delete half-built files, and stop a recipe at the first error, also within a pipeline.
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.NOTPARALLEL:
.PHONY: all release fast dev run test e2e lint fuzz fuzz-targets soak soak-cluster test-cluster interop bench format clean help
.PHONY: interop-packages interop-llama interop-collector test-kubernetes test-kubernetes-slow bench-kubernetes test-arm64 test-mixed install uninstall types deb image test-packages
.PHONY: dist test-dist deps-acceptance deps-arm64 test-instructions deps-instructions
.PHONY: test-slow sanitized test-sanitized test-sanitized-short test-mixed-older test-databases deps-databases release-check lint-all
.PHONY: test-http3 test-http3-slow test-http3-sanitized bench-http3
.PHONY: deps-run deps-test deps-interop deps-lint deps-bench deps-package deps-docs docs

all: release ## build the release into build/bin

release:
	@tools/bootstrap --check run
	@cmake --preset release -B $(BUILD) --log-level=WARNING >/dev/null
	@cmake --build $(BUILD) -j "$$(nproc)"

# Ninja configures again by itself when a CMake file changes.
fast: ## build the programs without LTO into build/fast/bin: seconds after an edit
	@[ -e $(BUILD)/fast/build.ninja ] || cmake --preset fast -B $(BUILD)/fast --log-level=WARNING >/dev/null
	@cmake --build $(BUILD)/fast -j "$$(nproc)" --target dgate-server dgate-cli dgate-runtime

dev: ## build unit tests and fuzz targets with ASan and UBSan into build/dev
	@cmake --preset dev -B $(BUILD)/dev --log-level=WARNING >/dev/null
	@cmake --build $(BUILD)/dev -j "$$(nproc)"

sanitized:
	@cmake --preset dev -B $(BUILD)/dev --log-level=WARNING >/dev/null
	@cmake --build $(BUILD)/dev -j "$$(nproc)" --target dgate-server dgate-cli dgate-runtime

deps-run deps-test deps-interop deps-databases deps-lint deps-bench deps-package deps-docs deps-acceptance deps-arm64 deps-instructions:
	@tools/bootstrap $(@:deps-%=%)

run: deps-run release ## install missing dependencies, build, and start the server with the example config
	exec $(BUILD)/bin/dgate-server -c $(CONFIG)

test: deps-test ## run unit tests (ASan, UBSan), fuzz targets (corpus and 2 s each) and end-to-end tests
	@$(MAKE) --no-print-directory dev release
	@failed=; \
	ctest --test-dir $(BUILD)/dev --output-on-failure --no-tests=error -j "$$(nproc)" || failed+=" unit"; \
	FUZZ_SEED=1 tools/fuzz 2 || failed+=" fuzz"; \
	tools/test-e2e $$(find tests/e2e -name '*.test.mjs' | grep -vxFf tests/e2e/slow.txt) || failed+=" end-to-end"; \
	if [ -n "$$failed" ]; then echo "test: FAILED:$$failed"; exit 1; fi; echo "test: all passed"

test-slow: deps-test release ## run the exhaustive and stress tests that "make test" leaves out
	JOBS=$${JOBS:-$$(nproc)} tools/test-e2e $$(grep -v '^#' tests/e2e/slow.txt)

e2e: deps-test fast ## run end-to-end tests on the fast build: FILE=tests/e2e/... (default: all)
	@DGATE_BIN=$(abspath $(BUILD))/fast/bin tools/test-e2e $(FILE)

test-sanitized: deps-test sanitized ## run end-to-end tests on a server with ASan and UBSan: FILE=tests/e2e/... (default: all)
	@tools/sanitized tools/test-e2e $(FILE)

test-sanitized-short: deps-test sanitized ## the same for the data plane and modules, and a minute of the combination test
	@tools/sanitized tools/test-e2e $$(grep -v '^#' tests/e2e/sanitized-short.txt)
	tools/sanitized node tests/combination/run.mjs

GATES := check-format check-layers "check-symbols $(BUILD)" check-headers check-paths check-links.mjs \
	check-gates check-types check-scripts check-tidy
lint: export DGATE_WERROR := ON
lint: deps-lint release ## run all static checks, continuing after a failure
	@failed=; for gate in $(GATES); do \
	    echo "tools/$$gate"; tools/$$gate || failed="$$failed $${gate%% *}"; done; \
	if [ -n "$$failed" ]; then echo "lint: FAILED:$$failed"; exit 1; fi; echo "lint: all gates passed"

lint-all: lint ## the same, with clang-tidy on unchanged files too
	tools/check-tidy --all

fuzz: fuzz-targets ## fuzz every target for FUZZ_SECONDS (60)
	tools/fuzz $(FUZZ_SECONDS)

fuzz-targets:
	@cmake --preset dev -B $(BUILD)/dev --log-level=WARNING >/dev/null
	@cmake --build $(BUILD)/dev -j "$$(nproc)" --target fuzz_targets

soak: deps-test release ## run the combination test for 200,000 exchanges, and load tests that detect memory and file descriptor leaks
	EXCHANGES=200000 CLIENTS=64 node tests/combination/run.mjs
	node tests/soak/tunnels.mjs
	node tests/soak/websockets.mjs
	node tests/soak/bodies.mjs
	node tests/soak/uploads.mjs
	node tests/soak/leaks.mjs
	node tests/soak/shared_promises.mjs
	node tests/soak/llm.mjs
	node tests/soak/cold_starts.mjs
	node tests/soak/silent_mirror.mjs
	node tests/soak/soak.mjs

test-cluster: deps-test release ## inject faults into a cluster for a minute and check linearizability (needs root and Go)
	FAULT_SECONDS=20 node tests/cluster/run.mjs
	FAULT_SECONDS=20 SEED=2 ONLY=operator node tests/cluster/run.mjs
	tools/test-e2e tests/cluster/runbook.test.mjs tests/cluster/clones.test.mjs

test-mixed: deps-test release ## test upgrades from the last release, and clusters with it; builds it from git history
	@tools/released c44c59c >/dev/null
	tools/test-e2e tests/mixed/*.test.mjs

test-mixed-older: deps-test release ## the same for the release before it
	@tools/released f6f50a2 >/dev/null
	UPGRADE_FROM=f6f50a2 tools/test-e2e tests/mixed/upgrade.test.mjs tests/mixed/f6f50a2/*.test.mjs

release-check: test-slow test-databases test-dist test-packages test-mixed-older test-sanitized soak soak-cluster test-kubernetes-slow interop-collector interop-llama interop-packages test-arm64 lint-all test-http3-slow test-http3-sanitized ## run the slow suites that CI leaves out (hours; needs root, Go and micromamba)

test-databases: deps-databases release ## run database clients in modules against PostgreSQL, Redis, MariaDB and OpenLDAP (needs npm)
	tools/test-e2e tests/databases/*.test.mjs

test-http3: deps-package ## test and lint HTTP/3 in Debian 13; FROM_DIST=1 takes the build of "make dist" (needs root and Go)
	tools/http3 test

test-http3-slow: deps-package ## the same with Chromium, 50 reloads and the upgrade from the last release
	tools/http3 slow

test-http3-sanitized: deps-package ## run the tests and fuzz targets of HTTP/3 with ASan and UBSan
	tools/http3 sanitized

test-kubernetes: deps-test release ## run the Gateway API conformance suite and the chart's tests on a real API server (needs root, Go and micromamba)
	tests/kubernetes/run

test-kubernetes-slow: deps-test release ## test the chart's upgrades, modes and shared state on a real API server (needs root, Go and micromamba)
	tests/kubernetes/run chart state

soak-cluster: deps-test release ## like test-cluster, with 500 faults: three and five nodes, etcd 3.4 to 3.6
	for version in 3.5 3.6; do DGATE_ETCD=$$(tools/etcd $$version) tools/test-e2e tests/e2e/cluster/cluster_{quota,recovery}.test.mjs; done
	FAULTS=100 NODES=3 SEED=3 ETCD=3.4,3.5,3.6 node tests/cluster/run.mjs
	FAULTS=100 NODES=5 SEED=5 ETCD=3.4,3.5,3.6 node tests/cluster/run.mjs
	FAULTS=200 NODES=3 SEED=13 ETCD=3.4,3.5,3.6 ONLY=operator node tests/cluster/run.mjs
	FAULTS=100 NODES=5 SEED=15 ETCD=3.4,3.5,3.6 ONLY=operator node tests/cluster/run.mjs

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

bench-http3: deps-package ## run its HTTP/3 scenarios in Debian 13 (needs root and Go)
	tools/http3 bench

test-instructions: deps-instructions release ## compare the instructions per request with bench/instructions.json; RECORD=1 updates it
	node bench/instructions.mjs $(if $(RECORD),--record)

bench-kubernetes: deps-test release ## benchmark the Kubernetes controller against Traefik (needs root, Go and micromamba)
	bench/kubernetes/run

install: release ## install under PREFIX (/usr/local); keeps an existing /etc/dgate/config.yaml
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
	tools/deb

dist: deb ## build the release artifacts, with checksums and an SBOM, into build/dist; with ARCH=arm64 into build/dist-arm64 (needs root)
	tools/dist

test-dist: deps-acceptance dist ## run the acceptance suite on these artifacts: FORM=tarball (default: all forms)
	tests/dist/run $(FORM)
else ifeq ($(CROSS),arm64)
deb: deps-package
	DGATE_COMMIT=$$(tools/version --commit) SOURCE_DATE_EPOCH=$${SOURCE_DATE_EPOCH:-$$(git log -1 --format=%ct)} \
	    tools/cross-arm64 make deb

dist: deb
	tools/dist --cross-arm64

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

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
