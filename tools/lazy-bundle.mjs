// Bundles the runtime library so that each file runs when one of its exports is first used.
// A context pays nothing for a file that it never uses. See decision 0044.
//
//     node tools/lazy-bundle.mjs OUT.js OUT.meta.json
//
// TypeScript compiles each file to CommonJS. The variables that hold a file's imports are then
// replaced by expressions that load the imported file. `import "./file"` and require() load at once.
// npm packages are bundled together by esbuild, so that they share their dependencies.
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import esbuild from 'esbuild';

const ts = createRequire(import.meta.url)('typescript'); // "import" would scan it for a second first

const ROOT = resolve('js/runtime');
const MAIN = `${ROOT}/main`;
const TARGET = 'safari16.4';
const CACHE = `${process.argv[2]}.cache.json`; // the last run's output for each file, by the hash of its inputs

function readCache() {
    try {
        return JSON.parse(readFileSync(CACHE, 'utf8'));
    } catch {
        return {};
    }
}

/** Returns the CommonJS form of each file, by its path without the extension. */
function compile() {
    const texts = new Map();
    const program = ts.createProgram(ts.sys.readDirectory(ROOT, ['.ts']), {
        target: ts.ScriptTarget.ESNext,
        module: ts.ModuleKind.CommonJS,
        esModuleInterop: true,
        removeComments: true,
        noCheck: true, // tools/check-types does that
        noLib: true,
        types: [],
    });
    const errors = program.getSyntacticDiagnostics();
    if (errors.length > 0)
        throw new Error(ts.formatDiagnostics(errors, ts.createCompilerHost({})));
    // With isolatedModules in js/tsconfig.json, a file's output depends on other files only through their const enums.
    const files = program.getSourceFiles().filter(file => !file.isDeclarationFile && !program.isSourceFileFromExternalLibrary(file));
    const enums = files.filter(file => /\bconst\s+enum\b/.test(file.text)).map(file => file.text);
    const common = createHash('sha256').update([ts.version, readFileSync(fileURLToPath(import.meta.url)), ...enums].join('\0'));
    const cached = readCache();
    const outputs = {};
    for (const file of files) {
        const key = common.copy().update(file.text).digest('hex');
        outputs[key] = cached[key];
        if (outputs[key] === undefined)
            program.emit(file, (_, text) => outputs[key] = text);
        texts.set(resolve(file.fileName).replace(/\.ts$/, ''), outputs[key]);
    }
    writeFileSync(CACHE, JSON.stringify(outputs));
    return texts;
}

const compiled = compile();
const ids = new Map(); // by path, or by the name of a package
const bodies = []; // by id
const packages = [];

// The core: the files that main.ts imports as `import "./file"`, in that order.
const core = [...compiled.get(MAIN).matchAll(/^require\("(.+)"\);$/gm)].map(match => resolve(ROOT, match[1]));

/** Returns true if a file has always run before `user` runs. Each avoided check saves about 150 bytes per context. */
function isLoadedBefore(id, user) {
    const at = core.findIndex(path => ids.get(path) === id);
    return at >= 0 && (!core.includes(user) || at < core.indexOf(user));
}

/** Returns the id of what `from` imports as `name`, and adds it to the bundle. */
function idOf(name, from) {
    let key = name;
    if (name.startsWith('.')) {
        const path = resolve(dirname(from), name);
        key = [path, `${path}/index`].find(candidate => compiled.has(candidate));
        if (key === undefined)
            throw new Error(`${from}.ts: cannot find "${name}"`);
    }
    if (!ids.has(key)) {
        const id = ids.size;
        ids.set(key, id);
        bodies[id] = compiled.has(key) ? rewrite(key) : `exports = $package(${packages.push(key) - 1});`;
    }
    return ids.get(key);
}

/** Returns the literal in a call `callee("literal")`, or undefined. */
function literalOf(node, callee) {
    const matches = node !== undefined && ts.isCallExpression(node) && ts.isIdentifier(node.expression) &&
        node.expression.text === callee && node.arguments.length === 1 && ts.isStringLiteral(node.arguments[0]);
    return matches ? node.arguments[0].text : undefined;
}

/** Recognizes `const name_1 = require("...")`, which TypeScript makes of an import. The name is unique in the file. */
function importOf(statement) {
    if (!ts.isVariableStatement(statement) || statement.declarationList.declarations.length !== 1)
        return undefined;
    const [{ name, initializer }] = statement.declarationList.declarations;
    const from = literalOf(initializer, 'require');
    return from !== undefined && ts.isIdentifier(name) && /_\d+$/.test(name.text) ? { name: name.text, from } : undefined;
}

/** Recognizes `exports.a = exports.b = void 0`. Without it each export is written once, and the JIT treats it as a constant. */
function isExportDeclaration(statement) {
    let value = ts.isExpressionStatement(statement) ? statement.expression : undefined;
    while (value !== undefined && ts.isBinaryExpression(value) && value.left.getText().startsWith('exports.'))
        value = value.right;
    return value !== undefined && ts.isVoidExpression(value) && value !== statement.expression;
}

/** Returns the body of the function that runs a file. */
function rewrite(path) {
    const text = compiled.get(path);
    const file = ts.createSourceFile(`${path}.js`, text, ts.ScriptTarget.Latest, true);
    const use = name => {
        const id = idOf(name, path);
        return isLoadedBefore(id, path) ? `$${id}` : `($${id} ?? $load(${id}))`;
    };
    const imports = new Map(file.statements.map(importOf).filter(Boolean).map(i => [i.name, i.from]));
    const edits = [];
    const replace = (node, by) => edits.push([node.getStart(), node.end, by]);
    const visit = node => {
        const required = literalOf(node, 'require');
        const probed = literalOf(node, 'ifLoaded');
        if (required !== undefined)
            replace(node, use(required));
        else if (probed !== undefined)
            replace(node, `$${idOf(probed, path)}`);
        else if (ts.isIdentifier(node) && imports.has(node.text))
            replace(node, use(imports.get(node.text)));
        else
            ts.forEachChild(node, visit);
    };
    for (const statement of file.statements) {
        const preloaded = path === MAIN && ts.isExpressionStatement(statement) ? literalOf(statement.expression, 'require') : undefined;
        if (preloaded !== undefined)
            replace(statement, `$load(${idOf(preloaded, path)});`);
        else if (importOf(statement) !== undefined || isExportDeclaration(statement))
            replace(statement, '');
        else
            visit(statement);
    }
    return edits.reduceRight((all, [start, end, by]) => all.slice(0, start) + by + all.slice(end), text);
}

idOf('./main', MAIN);

const npm = esbuild.buildSync({
    stdin: { contents: `module.exports = [${packages.map(name => `() => require(${JSON.stringify(name)})`)}];`, resolveDir: ROOT },
    bundle: true,
    format: 'cjs',
    platform: 'browser',
    target: TARGET,
    metafile: true,
    write: false,
});

// $N holds the exports of file N once it has run. A limit can terminate a load without running
// "catch" or "finally", so a load that began in an earlier VM entry counts as not begun.
const bundle = `"use strict";
(() => {
    var ${bodies.map((_, id) => `$${id}`)};
    const $begun = { __proto__: null };
    let $entry = () => 0, $packages, $packageEntry;
    function setEntryCounter(counter) { $entry = counter; }
    function $load(id) {
        const begun = $begun[id];
        if (begun !== undefined && begun.entry === $entry()) return begun.exports;
        const exports = { __proto__: null };
        $begun[id] = { exports, entry: $entry() };
        const run = $files[id]; // not a method call, which would pass the list as "this"
        try { return run(exports); } finally { $begun[id] = undefined; }
    }
    function $package(index) {
        if ($packageEntry !== undefined && $packageEntry !== $entry()) $packages = $packageEntry = undefined;
        $packages ??= (function (module) {\n${npm.outputFiles[0].text}\nreturn module.exports; })({ __proto__: null });
        const outer = $packageEntry;
        $packageEntry = $entry();
        const exports = $packages[index]();
        $packageEntry = outer;
        return exports;
    }
    const $files = [
${bodies.map((body, id) => `function (exports) {\n${body}\nreturn $${id} = exports;\n},`).join('\n')}
    ];
    $load(0);
})();`;

// The server passes the bundle to the engine as ASCII. esbuild does not escape regular expressions.
const { code } = esbuild.transformSync(bundle, { minify: true, target: TARGET, charset: 'ascii', legalComments: 'none' });
writeFileSync(process.argv[2], code.replace(/[\u0080-\uffff]/g, c => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`));
writeFileSync(process.argv[3], JSON.stringify(npm.metafile));
