// Bundles the runtime library so that each file runs when one of its exports is first used.
// A context pays nothing for a file that it never uses. See docs/internals/design/module-runtime.md.
//
//     node tools/lazy-bundle.mjs OUT.js OUT.meta.json
//
// TypeScript compiles each file to CommonJS. The variables that hold a file's imports are then
// replaced by expressions that load the imported file. `import "./file"` and require() load at once.
// esbuild bundles each npm package into one such file.
// OUT.js has the main script and one script for each part, each followed by a NUL.
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import esbuild from 'esbuild';

const ts = createRequire(import.meta.url)('typescript'); // "import" would scan it for a second first

const ROOT = resolve('js/runtime');
const MAIN = `${ROOT}/main`;
const TARGET = 'safari16.4';
const CACHE = `${process.argv[2]}.cache.json`; // the last run's output for each file, by the hash of its inputs

// A worker parses a part only when it needs one of its files. The first match counts. All other files are in the main
// script, which is number 0. Each npm package is a part too.
const PARTS = [
    /^html\//,
    /^sockets\/|^node\/(net|tls|dns)$/,
    /^wasm\//,
    /^workers\/|^\.\.\/shared\/asset_rules$/,
    /^websocket\/|^web\/websocket|^builtins\/pubsub$/,
    /^web\/buffer|^node\/buffer$/,
    /^node\/(?!(library|packages|process|registry)$)/,
    /^web\/subtle\/(asymmetric_keys|ciphers|derivations|jwk|pkcs8)$/,
    /^web\/subtle\//,
    /^web\/(url|search_params$)/,
    /^web\/(blob$|caches|clone|compression|form_data|legacy_encodings|messages|scheduler|workers_streams)/,
    /^(builtins\/edit_json|long_numbers|\.\.\/modules\/lib\/media-type)$/,
    /^builtins\/(?!index$|http$)|^jwt$/,
    /^script_/,
    /^web\/(byte_producer|pipeline_stage|transform_stream)$/,
    /^web\/(abort|events)$/,
    /^(identity|policy_handlers)$/,
    /^(fetch_route|finished|scheduled|watch_events|web\/(local_fetch|upload)|\.\.\/shared\/mime)$/,
];
const SCRIPTS_MAX = 24; // JS_SHARDS_LIBRARY_PARTS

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
const uses = []; // by id: the ids that its body refers to
const packages = [];
const inputs = {}; // of the packages, as in esbuild's metafile
const partOf = key => 1 + (compiled.has(key) ? PARTS.findIndex(pattern => pattern.test(relative(ROOT, key))) : PARTS.length + packages.indexOf(key));

// The core: the files that main.ts imports as `import "./file"`, in that order.
const core = [...compiled.get(MAIN).matchAll(/^require\("(.+)"\);$/gm)].map(match => resolve(ROOT, match[1]));

/** Returns true if a file has always run before `user` runs. Each avoided check saves about 150 bytes per context. */
function isLoadedBefore(id, user) {
    const at = core.findIndex(path => ids.get(path) === id);
    return at >= 0 && (!core.includes(user) || at < core.indexOf(user));
}

/** Returns the body of the function that runs a package. */
function bundlePackage(name) {
    const { outputFiles, metafile } = esbuild.buildSync({
        stdin: { contents: `module.exports = require(${JSON.stringify(name)});`, resolveDir: ROOT },
        bundle: true,
        format: 'cjs',
        platform: 'browser',
        target: TARGET,
        preserveSymlinks: true, // the output has the paths of the files, and node_modules may be a link
        metafile: true,
        write: false,
    });
    packages.push(name);
    Object.assign(inputs, metafile.inputs);
    return `const module = { __proto__: null };\n${outputFiles[0].text}\nexports = module.exports;`;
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
        uses[id] = new Set();
        bodies[id] = compiled.has(key) ? rewrite(key) : bundlePackage(key);
    }
    uses[ids.get(from)]?.add(ids.get(key));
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
    const probe = name => {
        if (partOf(resolve(dirname(path), name)) !== partOf(path))
            throw new Error(`${path}.ts: ifLoaded("${name}") needs both files in the same part`);
        return `$${idOf(name, path)}`;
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
            replace(node, probe(probed));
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

const partById = [...ids.keys()].map(partOf);
const coreIds = core.map(path => ids.get(path));

/**
 * Returns the code of a part, which declares `$files`. $N holds the exports of file N once it has run. Each part has its
 * own variables, which are written once, so that the JIT treats them as constants.
 */
function codeOf(part) {
    const own = [...ids.values()].filter(id => partById[id] === part);
    const foreign = [...new Set(own.flatMap(id => [...uses[id]]))].filter(id => partById[id] !== part);
    const declared = [...own, ...foreign].map(id => (part > 0 && coreIds.includes(id) ? `$${id} = $done[${id}]` : `$${id}`));
    return `
    var ${declared};
    function $load(id) {
        const exports = $run(id);
        if (exports === $done[id]) switch (id) {
            ${foreign.filter(id => !coreIds.includes(id)).map(id => `case ${id}: return $${id} = exports;`).join(' ')}
        }
        return exports;
    }
    const $files = {
        __proto__: null,
${own.map(id => `${id}: function (exports) {\n${bodies[id]}\nreturn $${id} = exports;\n},`).join('\n')}
    };`;
}

// A limit can terminate a load without running "catch" or "finally", so a load that began in an earlier VM entry counts
// as not begun.
const main = `(() => {
    const $begun = { __proto__: null }, $done = { __proto__: null }, $parts = { __proto__: null }, $host = dgateHost;
    const $partById = [${partById}];
    let $entry = () => 0;
    function setEntryCounter(counter) { $entry = counter; }
    function $run(id) {
        if ($done[id] !== undefined) return $done[id];
        const begun = $begun[id];
        if (begun !== undefined && begun.entry === $entry()) return begun.exports;
        const part = $partById[id];
        const files = part === 0 ? $files : $parts[part] ??= $host.find("runtimePart")(part)($run, $done);
        const exports = { __proto__: null };
        $begun[id] = { exports, entry: $entry() };
        const run = files[id]; // not a method call, which would pass the list as "this"
        try { return $done[id] = run(exports); } finally { $begun[id] = undefined; }
    }
    ${codeOf(0)}
    $load(0);
})();`;

// The server passes each script to the engine as ASCII. esbuild does not escape regular expressions.
const minified = code => esbuild.transformSync(`"use strict";${code}`, { minify: true, target: TARGET, charset: 'ascii', legalComments: 'none' })
    .code.replace(/[\u0080-\uffff]/g, c => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);

// The value of a part's script is a function that returns its files. The assignment keeps esbuild from dropping it.
const partScript = part => minified(`({ __proto__: null }).value = function ($run, $done) { ${codeOf(part)} return $files; };`);

const scripts = [minified(main), ...Array.from({ length: PARTS.length + packages.length }, (_, i) => partScript(i + 1))];
if (scripts.length > SCRIPTS_MAX)
    throw new Error(`the runtime library has ${scripts.length} scripts, and the server takes ${SCRIPTS_MAX}`);
writeFileSync(process.argv[2], scripts.map(script => `${script}\0`).join(''));
writeFileSync(process.argv[3], JSON.stringify({ inputs }));
