// The key "assets": lists the files, and reads .assetsignore, _headers and _redirects.

import ignore from "ignore";

import { parseHeaders, parseRedirects } from "../../shared/asset_rules";
import { HTML_HANDLINGS, NOT_FOUND_HANDLINGS, type AssetsBinding } from "../../shared/bindings";
import { join, type Disk } from "./disk";
import { ProjectError, type Section } from "./section";

function readRules(disk: Disk, path: string, parse: (text: string) => unknown): string | undefined {
    const text = disk.read(path);
    try {
        parse(text ?? "");
    } catch (error) {
        throw new ProjectError(path, (error as Error).message);
    }
    return text;
}

function workerFirst(assets: Section): AssetsBinding["runWorkerFirst"] {
    const value = assets.values.run_worker_first;
    if (value === undefined || typeof value === "boolean") return value;
    const isValid = Array.isArray(value) && value.every((pattern) => typeof pattern === "string" && /^!?\//.test(pattern));
    return isValid ? (value as string[]) : assets.fail("run_worker_first", "expected true, false or a list of patterns that start with / or !/");
}

function navigationOf(settings: Section): AssetsBinding["navigation"] {
    const flags = settings.texts("compatibility_flags");
    const isNew = (settings.text("compatibility_date") ?? "9999") >= "2025-04-01" || flags.includes("assets_navigation_prefers_asset_serving");
    return isNew && !flags.includes("assets_navigation_has_no_effect") ? undefined : "worker";
}

export function readAssets(settings: Section, folder: string, disk: Disk): AssetsBinding {
    const assets = settings.section("assets").allow("directory", "binding", "run_worker_first", "html_handling", "not_found_handling");
    const names = disk.list(folder) ?? assets.fail("directory", `the folder ${folder} does not exist`);
    const ignored = ignore().add(["/_headers", "/_redirects"]).add(disk.read(join(folder, ".assetsignore")) ?? "");
    const files = names.filter((name) => !name.endsWith("/") && !ignored.ignores(name.slice(1))).sort();
    if (files.some((name) => /^\/_worker\.js(\/|$)/.test(name))) assets.fail("directory", "it would publish the server code in _worker.js: add that to .assetsignore");
    return {
        assets: files,
        runWorkerFirst: workerFirst(assets),
        htmlHandling: assets.choice("html_handling", HTML_HANDLINGS),
        notFoundHandling: assets.choice("not_found_handling", NOT_FOUND_HANDLINGS),
        navigation: navigationOf(settings),
        headers: readRules(disk, join(folder, "_headers"), parseHeaders),
        redirects: readRules(disk, join(folder, "_redirects"), parseRedirects),
    };
}
