// Parses a wrangler file, selects its environment, and rejects what DGate cannot provide.

import { parse as parseJsonc, printParseErrorCode, type ParseError } from "jsonc-parser";
import { parse as parseToml, TomlError } from "smol-toml";

import type { Omission } from "./omission";
import { isTable, ProjectError, Section, type Table } from "./section";

const words = (text: string): string[] => text.trim().split(/\s+/);

const INHERITED = words(`name main compatibility_date compatibility_flags route routes triggers assets rules alias tsconfig
    jsx_factory jsx_fragment build limits find_additional_modules`);
const PER_ENVIRONMENT = words("vars define kv_namespaces services hyperdrive ratelimits secrets");
// They concern Cloudflare's account and dashboard, or Wrangler's own output.
const IGNORED = words(`$schema account_id zone_id workers_dev preview_urls observability placement logpush upload_source_maps dev minify
    keep_vars keep_names no_bundle node_compat send_metrics usage_model type compliance_region migrations base_dir
    preserve_file_names first_party_worker previews configPath userConfigPath topLevelName definedEnvironments targetEnvironment
    legacy_env python_modules`);

const UNSUPPORTED = new Map([
    ["d1_databases", "D1"],
    ["r2_buckets", "R2"],
    ["durable_objects", "Durable Objects"],
    ["queues", "Queues"],
    ["site", "Workers Sites"],
    ["pages_build_output_dir", "Pages"],
    ...words("send_email unsafe containers wasm_modules text_blobs data_blobs tail_consumers logfwdr").map((key): [string, string] => [key, key]),
]);

// The Worker runs without them.
const WITHOUT_EFFECT = words("cloudchamber streaming_tail_consumers");
// Only the top level can have them, or an environment inherits them.
const UNSUPPORTED_INHERITED = words("site pages_build_output_dir wasm_modules text_blobs data_blobs logfwdr");

const AFFECTS_ROUTING = /rout|asset|worker_?first|handling|domain|pattern|access/i;

function parseJson(file: string, text: string): Table {
    const errors: ParseError[] = [];
    const value: unknown = parseJsonc(text, errors, { allowTrailingComma: true });
    const [first] = errors;
    if (first !== undefined) throw new ProjectError(file, `line ${text.slice(0, first.offset).split("\n").length}: invalid JSON: ${printParseErrorCode(first.error)}`);
    if (!isTable(value)) throw new ProjectError(file, "expected an object");
    return value;
}

export function parse(file: string, text: string): Table {
    try {
        return file.endsWith(".toml") ? parseToml(text) : parseJson(file, text);
    } catch (error) {
        throw error instanceof TomlError ? new ProjectError(file, `line ${error.line}: ${error.message.split("\n")[0]}`) : error;
    }
}

const childrenOf = (value: unknown): unknown[] | undefined => (typeof value === "object" && value !== null ? Object.values(value) : undefined);
const isEmpty = (value: unknown): boolean => childrenOf(value)?.every(isEmpty) ?? value === null;

function namesIn(value: unknown, key: string): string[] {
    return isTable(value) && typeof value[key] === "string" ? [value[key]] : (childrenOf(value) ?? []).flatMap((child) => namesIn(child, key));
}

function checkKeys(settings: Section, warn: (text: string) => void): void {
    const errors: string[] = [];
    const unsupported: string[] = [];
    for (const [key, value] of Object.entries(settings.values)) {
        if ([...INHERITED, ...PER_ENVIRONMENT, ...IGNORED].includes(key) || isEmpty(value)) continue;
        const bindings = namesIn(value, "binding");
        const names = (bindings.length > 0 ? bindings : namesIn(value, "name")).join(", ");
        if (names !== "" && (bindings.length > 0 || UNSUPPORTED.has(key))) unsupported.push(...names.split(", "));
        if (bindings.length > 0 || UNSUPPORTED.has(key)) errors.push(`${key}: DGate does not support ${UNSUPPORTED.get(key) ?? "this kind of binding"}${names && ` (${names})`}`);
        else if (WITHOUT_EFFECT.includes(key)) warn(`${key}: DGate does not support it, so it has no effect`);
        else if (AFFECTS_ROUTING.test(key)) errors.push(`${key}: unknown key, which may affect routing`);
        else warn(`${key}: unknown key`);
    }
    if (unsupported.length > 0) errors.push(`if the Worker can do without, use --omit ${unsupported.join(",")}`);
    if (errors.length > 0) throw new ProjectError(settings.file, errors.join("; "));
}

// Wrangler still takes a rate limit in its older form.
function moveRateLimits(settings: Section): void {
    if (!isTable(settings.values.unsafe)) return;
    const unsafe = settings.section("unsafe");
    const bindings = unsafe.sections("bindings").map(({ values }) => values);
    const limits = bindings.filter(({ type }) => type === "ratelimit").map((limit) => Object.fromEntries(Object.entries(limit).filter(([key]) => key !== "type")));
    settings.values.ratelimits = [...settings.list("ratelimits"), ...limits];
    unsafe.values.bindings = bindings.filter(({ type }) => type !== "ratelimit");
}

function selectEnvironment(top: Section, environments: Section, name: string): Section {
    if (!environments.keys.includes(name)) top.fail("env", `there is no environment "${name}"; the file has ${environments.keys.join(", ")}`);
    const own = environments.section(name).values;
    const hasRoutes = "route" in own || "routes" in own;
    const isInherited = (key: string): boolean => (/^routes?$/.test(key) ? !hasRoutes : INHERITED.includes(key) || UNSUPPORTED_INHERITED.includes(key) || AFFECTS_ROUTING.test(key));
    const inherited = Object.fromEntries(Object.entries(top.values).filter(([key]) => isInherited(key)));
    return new Section({ ...inherited, name: `${top.required("name")}-${name}`, ...own }, top.file);
}

export function readSettings(file: string, text: string, environment: string | undefined, omission: Omission, warn: (text: string) => void): Section {
    const { env = {}, ...values } = parse(file, text);
    let settings = new Section({ name: "worker", ...values }, file);
    const environments = settings.section("env", env as Table);
    if (environment !== undefined && environments.keys.length > 0) {
        settings = selectEnvironment(settings, environments, environment);
    } else if (environment !== undefined) {
        warn(`the file has no environments, so "${environment}" gets its top-level settings`);
        settings.values.name = `${settings.required("name")}-${environment}`;
    }
    omission.apply(settings.values);
    moveRateLimits(settings);
    checkKeys(settings, warn);
    if (settings.values.find_additional_modules === true) warn("find_additional_modules: DGate bundles only the files that an import names literally, so a computed import() of another file fails");
    if (settings.section("limits").values.subrequests !== undefined) warn("limits.subrequests: DGate does not support it, so it has no effect");
    return settings;
}
