// Compiles the built-in modules (js/modules/) with the compiler that the server embeds, checks their
// conventions, and writes the table of src/config/model/modules/builtin_modules.h.
// Usage: compile-modules.mjs COMPILER_BUNDLE OUTPUT SOURCE...
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { inlineLibraries } from './inline-libraries.mjs';

const [bundle, output, ...sources] = process.argv.slice(2);
const storeFormat = Number(/\bSTORE_FORMAT = (\d+)/.exec(readFileSync('src/state/store/store.h', 'utf8'))[1]);
const scope = {};
runInNewContext(readFileSync(bundle, 'utf8'), scope);

const nameOf = (file) => basename(file, '.ts');
const testOf = (file) => file.replace(/\.ts$/, '.test.ts');

function* problemsOf(file, { optionsSchema: schema, imports }) {
    if (!/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(nameOf(file))) yield 'its name must be lower-case words with hyphens';
    if (!existsSync(testOf(file))) yield `it needs the test ${nameOf(file)}.test.ts`;
    for (const name of imports) if (!/^(dgate$|dgate\/|node:)/.test(name)) yield `it imports "${name}", but may import only dgate, dgate/*, node:* and, in one line, ./lib/NAME`;
    if (/from "\.\/lib\//.test(readFileSync(testOf(file), 'utf8'))) yield 'its test must not import a library, because a copy has none';
    if (schema === undefined) return yield 'it must export optionsSchema, with $schema: "dgate:options"';
    for (const [, since] of JSON.stringify(schema).matchAll(/"x-since":(\d+)/g))
        if (since > storeFormat) yield `"x-since": ${since} is above STORE_FORMAT, which is ${storeFormat}`;
    if (schema.additionalProperties !== false) yield 'its schema needs additionalProperties: false';
    if (!schema.description) yield 'its schema needs a description';
    for (const [name, option] of Object.entries(schema.properties ?? {})) if (!option.description) yield `the option ${name} needs a description`;
    return undefined;
}

const bytes = (text) => `(const char *)(const unsigned char[]){${[...Buffer.from(text), 0].join(',')}}`;

function rowOf(file) {
    const source = inlineLibraries(file);
    const inlined = join(dirname(output), `builtin-${nameOf(file)}.ts`); // the compiler's line numbers refer to it
    writeFileSync(inlined, source);
    const result = JSON.parse(scope.dgateCompile(JSON.stringify({ id: 1, name: file, type: 'typescript', source })));
    const problems = result.ok ? [...problemsOf(file, result.compiled)].map((text) => `${file}: ${text}`) : result.problems.map((p) => `${inlined}:${p.line}:${p.column}: ${p.text}`);
    for (const problem of problems) console.error(problem);
    if (problems.length > 0) process.exit(1);
    return `    {"dgate:${nameOf(file)}",\n     ${bytes(source)},\n     ${bytes(readFileSync(testOf(file), 'utf8'))},\n     ${bytes(JSON.stringify(result.compiled))}},\n`;
}

const rows = sources.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)).map(rowOf).join('');
writeFileSync(output, `#include "config/model/modules/builtin_modules.h"\n\nconst struct builtin_modules_file builtin_modules_files[] = {\n${rows}    {NULL, NULL, NULL, NULL},\n};\n`);
