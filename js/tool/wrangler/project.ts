// One Wrangler project as a module in Workers mode.

import type { Binding, ServiceBinding } from "../../shared/bindings";
import { readAssets } from "./assets";
import { esbuildArguments } from "./bundling";
import { readDevVars } from "./dev_vars";
import { join, type Disk } from "./disk";
import { Omission } from "./omission";
import { sourceOf } from "./redirect";
import { ProjectError, type Section, type Table } from "./section";
import { readSettings } from "./settings";

// Command-line options (src/programs/cli/resource/wrangler_tool.c).
export interface Options {
    command: "dev" | "run" | "apply";
    env?: string;
    main?: string;
    host?: string;
    omit?: string;
    namespace?: string;
}

export const omittedBy = (options: Options): string[] => options.omit?.match(/[^,\s]+/g) ?? [];

export interface Context {
    disk: Disk;
    note(text: string): void; // unlike a warning, it passes check --strict
    folder: string; // absolute; other paths are relative to it
    options: Options;
    variables: Record<string, string>; // of the environment, for Hyperdrive
    warn(file: string, text: string): void;
}

const REVALIDATE = "public, max-age=0, must-revalidate";

// Cloudflare counts weekdays from 1 for Sunday, and DGate from 0.
function scheduleOf(cron: string, triggers: Section): string {
    const fields = cron.trim().split(/\s+/);
    if (fields.length !== 5 || /[LW]/i.test(fields[2] ?? "") || /[L#]/i.test(fields[4] ?? "")) triggers.fail("crons", `"${cron}" must have five fields, without L, W and #`);
    const shift = (_: string, before: string, day: string): string => (/^0?[1-7]$/.test(day) ? before + String(Number(day) - 1) : triggers.fail("crons", `"${cron}": weekdays are 1 (Sunday) to 7`));
    return [...fields.slice(0, 4), fields[4]?.replace(/(^|[,-])(\d+)/g, shift)].join(" ");
}

function rateLimitOf(binding: Section): Binding {
    const simple = binding.allow("name", "namespace_id", "simple").section("simple").allow("limit", "period");
    const count = (key: string): number => {
        const value = simple.values[key];
        return typeof value === "number" && Number.isInteger(value) && value > 0 ? value : simple.fail(key, "expected a positive integer");
    };
    return { rateLimit: `${count("limit")}/${count("period")}s`, id: binding.required("namespace_id") };
}

export class Project {
    readonly settings: Section;
    readonly omission: Omission;
    readonly name: string;
    readonly main: string | undefined;
    readonly esbuild: string[];
    readonly secrets: Map<string, string>;
    readonly services: ServiceBinding[] = [];
    readonly bindings = new Map<string, Binding>();
    staticPolicy: Table | undefined;
    readonly #folder: string;
    readonly #isDev: boolean;

    constructor(
        readonly file: string,
        private readonly context: Context,
        omitted: string[] = [],
    ) {
        const { disk, options } = context;
        const source = sourceOf(file, context);
        this.omission = new Omission([...omitted, ...omittedBy(options)]);
        this.#folder = join(source.file, "..");
        this.#isDev = options.command === "dev";
        this.settings = readSettings(source.file, source.text, source.environment, this.omission, (warning) => this.warn(warning));
        for (const name of omitted) if (!this.omission.found.has(name)) throw new ProjectError(file, `there is no binding ${name} to leave out`);
        this.name = this.settings.required("name");
        this.main = this.#findMain();
        this.esbuild = esbuildArguments(this.settings, join(context.folder, this.#folder));
        this.secrets = this.#isDev ? readDevVars(disk, join(file, ".."), options.env) : new Map<string, string>();
        this.#bindAll();
    }

    // The required secrets that have no local value.
    get declaredSecrets(): string[] {
        const required = new Set(this.settings.section("secrets").allow("required").texts("required"));
        return [...required].filter((name) => !this.secrets.has(name) && !this.bindings.has(name));
    }

    warn(text: string): void {
        this.context.warn(this.file, text);
    }

    #findMain(): string | undefined {
        const main = this.context.options.main ?? this.settings.text("main");
        const command = this.settings.section("build").text("command");
        if (command !== undefined) this.warn(`build.command: DGate runs no commands, so run it yourself: ${command}`);
        if (main !== undefined) return join(this.#folder, main);
        if (this.settings.values.assets === undefined || this.settings.section("assets").values.run_worker_first) this.settings.fail("main", "is required: add it, or use --main FILE");
        return undefined;
    }

    #bind(at: Section, binding: Binding, name = at.required("binding")): void {
        if (this.bindings.has(name)) at.fail("binding", `the name ${name} is used twice`);
        this.bindings.set(name, binding);
    }

    #bindAll(): void {
        const { settings } = this;
        for (const [name, value] of Object.entries(settings.section("vars").values)) this.bindings.set(name, { value });
        for (const kv of settings.sections("kv_namespaces")) {
            const id = (this.#isDev ? kv.text("preview_id") : undefined) ?? kv.text("id") ?? `${this.name}-${kv.required("binding")}`;
            this.#bind(kv, { kv: id });
        }
        for (const service of settings.sections("services")) {
            service.allow("binding", "service", "entrypoint", "props", "remote");
            const binding = { service: service.required("service"), entrypoint: service.text("entrypoint"), props: service.values.props };
            this.services.push(binding);
            this.#bind(service, binding);
        }
        for (const hyperdrive of settings.sections("hyperdrive")) this.#bindHyperdrive(hyperdrive);
        for (const limit of settings.sections("ratelimits")) this.#bind(limit, rateLimitOf(limit), limit.required("name"));
        if (settings.values.assets !== undefined) this.#bindAssets(settings.section("assets"));
        // A secret cannot be empty.
        for (const [name, value] of this.secrets) if (value === "" && this.secrets.delete(name)) this.bindings.set(name, { value });
    }

    #bindHyperdrive(hyperdrive: Section): void {
        const name = hyperdrive.required("binding");
        const variable = (prefix: string): string | undefined => this.context.variables[`${prefix}_HYPERDRIVE_LOCAL_CONNECTION_STRING_${name}`];
        const local = variable("CLOUDFLARE") ?? variable("WRANGLER") ?? this.secrets.get(name) ?? hyperdrive.text("localConnectionString");
        this.#bind(hyperdrive, { hyperdrive: name });
        if (!this.#isDev) return;
        if (local?.includes("://") === true) this.secrets.set(name, local);
        else this.warn(`hyperdrive: ${name} needs a localConnectionString such as postgres://user:password@localhost/database`);
    }

    #bindAssets(assets: Section): void {
        const folder = join(this.#folder, assets.required("directory"));
        const root = join(this.context.folder, folder);
        const binding = readAssets(this.settings, folder, this.context.disk);
        // A build tool's folder is made to be published, and its .assetsignore hides the generated file.
        const file = join(this.context.folder, this.settings.file);
        const isHidden = (): boolean => (this.settings.file !== this.file || this.settings.values.userConfigPath !== undefined) && !binding.assets.includes(file.slice(root.length));
        if (file.startsWith(`${root}/`) && !isHidden()) assets.fail("directory", "must not contain the wrangler file: move the assets to a folder such as public");
        this.#bind(assets, binding, (this.main && assets.text("binding")) ?? "ASSETS");
        this.staticPolicy = { root, cacheControl: REVALIDATE, htmlCacheControl: REVALIDATE };
        if (this.context.options.command === "apply") this.warn(`assets are not uploaded: each node needs them in ${root}, which proxy.static_dirs must allow`);
    }

    module(): Table {
        const triggers = this.settings.section("triggers").allow("crons");
        const cpu = this.settings.section("limits").values.cpu_ms;
        return {
            name: this.name,
            ...(this.main !== undefined ? { payloadFile: this.main } : { payloadRaw: "export default { fetch: (request, env) => env.ASSETS.fetch(request) };" }),
            workersMode: true,
            scope: "namespace",
            bindings: Object.fromEntries(this.bindings),
            schedules: triggers.texts("crons").map((cron) => scheduleOf(cron, triggers)),
            ...(cpu !== undefined && { limits: { cpu_ms: cpu } }),
        };
    }
}
