// "dgate import nginx|caddy|traefik", as an extension of the compiler process, which cannot read files. The first request has
// the input. While the response has "needs", dgate-runtime sends the files that match those patterns, and the
// values of the texts in "yaml".
import { Disk, type Parsed } from "../traefik/file_provider";
import { importTraefik } from "../traefik/import";
import { readCaddy } from "./caddy/servers";
import { type Found, Sources } from "./nginx/includes";
import { readNginx } from "./nginx/servers";
import { reportPhp } from "./php";
import { InputError, Report } from "./report";
import { writeGateway } from "./sites/gateway";
import { printable } from "./template";

export interface Input {
    format: "nginx" | "caddy" | "traefik";
    path: string;
    /** The absolute path of the file's folder. */
    folder: string;
    text: string;
    /** The Caddyfile of which text is the JSON. */
    caddyfile?: string;
}

export type Result =
    { needs: string[]; yaml?: string[] } | { error: string } | { output: string; report: string[]; failures: number; trial?: string };

const MANUAL = 'Before you switch, read "General differences" in the manual: docs/guides/migration/from-nginx.md';

export class Import {
    readonly #sources: Sources;
    readonly #disk: Disk;

    constructor(readonly input: Input) {
        this.#sources = new Sources(input);
        this.#disk = new Disk(input.folder);
    }

    step(files: Record<string, Found> = {}, parsed: Parsed[] = []): Result {
        this.#disk.receive(files, parsed);
        try {
            return this.#translate(files);
        } catch (error) {
            if (error instanceof InputError) return { error: printable(error.message) };
            throw error;
        }
    }

    #translate(files: Record<string, Found>): Result {
        const { format, path, text, caddyfile = "" } = this.input;
        const report = new Report();
        const result = (output: string, ...first: string[]): Result => ({
            output,
            report: [...first, ...report.lines()],
            failures: report.failures,
        });
        if (format === "traefik") {
            const { output, trial } = importTraefik(path, JSON.parse(text), this.#disk, report);
            const [needs, yaml] = [[...this.#disk.needs], [...this.#disk.unparsed]];
            return needs.length + yaml.length > 0 ? { needs, yaml } : { ...result(output), trial };
        }
        const main = format === "nginx" ? this.#sources.read(files) : undefined;
        if (this.#sources.needs.size > 0) return { needs: [...this.#sources.needs] };
        const gateway = main ? readNginx(main, this.#sources.folder, report) : readCaddy(path, text, caddyfile, report);
        reportPhp(format, gateway.sites, report);
        const { output, trial } = writeGateway(gateway, path, report);
        return { ...result(output, MANUAL), trial };
    }
}

let current: Import;

function respond(request: { input?: Input; files?: Record<string, Found>; parsed?: Parsed[] }): Result {
    if (request.input !== undefined) current = new Import(request.input);
    return current.step(request.files, request.parsed);
}

Object.assign(globalThis, { dgateExtension: respond });
