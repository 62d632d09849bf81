// Bundling keys as arguments of esbuild.

import { join } from "./disk";
import type { Section } from "./section";

function loadersOf(rule: Section): string[] {
    const type = rule.choice("type", ["Text", "Data", "CompiledWasm", "ESModule", "CommonJS"]) ?? rule.required("type");
    if (type === "ESModule" || type === "CommonJS") return [];
    return rule.texts("globs").flatMap((glob) => {
        const name = glob.slice(glob.lastIndexOf("/") + 1);
        const extension = /(\.[\w-]+)+$/.exec(name)?.[0];
        if (type === "CompiledWasm") return glob.includes(".wasm") ? [] : rule.fail("globs", "WebAssembly files must end in .wasm");
        if (extension === undefined || /^\.[cm]?[jt]sx?$/.test(extension))
            rule.fail("globs", `DGate applies rules by file extension, so "${glob}" needs one that source files lack, such as **/*.md or **/*.client.js`);
        return [`--loader:${extension}=${type === "Text" ? "text" : "binary"}`];
    });
}

// folder is the project's absolute path.
export function esbuildArguments(settings: Section, folder: string): string[] {
    const [alias, define] = [settings.section("alias"), settings.section("define")];
    const resolve = (target: string): string => (target.startsWith(".") ? join(folder, target) : target);
    const given = (...keys: string[]): string[] => keys.filter((key) => settings.text(key) !== undefined);
    return [
        ...settings.sections("rules").reverse().flatMap(loadersOf), // the first rule wins
        ...alias.keys.map((name) => `--alias:${name}=${resolve(alias.required(name))}`),
        ...define.keys.map((name) => `--define:${name}=${define.required(name)}`),
        ...given("tsconfig").map((key) => `--tsconfig=${join(folder, settings.required(key))}`),
        ...given("jsx_factory", "jsx_fragment").map((key) => `--${key.replace("_", "-")}=${settings.required(key)}`),
    ];
}
