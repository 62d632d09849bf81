// Maps a URL's path to one of a Worker's assets, as html_handling and not_found_handling say.

import type { AssetsBinding } from "../../shared/bindings";

export interface Found {
    file: string;
    path: string; // the one at which it is served
    status: number;
}

export class AssetPaths {
    readonly #files: ReadonlySet<string>;

    constructor(private readonly settings: AssetsBinding) {
        this.#files = new Set(settings.assets);
    }

    #fileAt(path: string): string | undefined {
        if (this.#files.has(path)) return path;
        if (this.settings.htmlHandling === "none") return undefined;
        const stem = path.replace(/(\/index(\.html)?|\.html|\/)$/, "");
        const pages = [`${stem}.html`, `${stem}/index.html`];
        return (path[stem.length] === "/" ? pages.reverse() : pages).find((file) => this.#files.has(file));
    }

    #pathOf(file: string): string {
        const mode = this.settings.htmlHandling;
        if (mode === "none" || !file.endsWith(".html")) return file;
        const hasSlash = mode === "force-trailing-slash" || (mode !== "drop-trailing-slash" && file.endsWith("/index.html"));
        const path = file.replace(/(\/index)?\.html$/, hasSlash ? "/" : "") || "/";
        return this.#fileAt(path) === file ? path : file;
    }

    find(path: string): Found | undefined {
        const file = this.#fileAt(path);
        return file === undefined ? undefined : { file, path: this.#pathOf(file), status: 200 };
    }

    fallback(path: string): Found | undefined {
        const mode = this.settings.notFoundHandling;
        if (mode === "single-page-application" && this.#files.has("/index.html")) return { file: "/index.html", path, status: 200 };
        for (let folder = path; mode === "404-page" && folder !== ""; ) {
            folder = folder.slice(0, folder.lastIndexOf("/"));
            if (this.#files.has(`${folder}/404.html`)) return { file: `${folder}/404.html`, path, status: 404 };
        }
        return undefined;
    }
}
