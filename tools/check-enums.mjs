#!/usr/bin/env node
// Fails if a list that C and TypeScript share differs in members, order or values.
//     tools/check-enums.mjs [DIR]
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

// [TypeScript list (an enum, an array or a call's arguments), C enum, its member prefix, C-only members]
const host = 'js/runtime/host.ts';
const PAIRS = [
    [host, 'Text', 'host_message_text', 'HOST_MESSAGE_'],
    [host, 'Num', 'host_message_number', 'HOST_MESSAGE_'],
    [host, 'Side', 'host_message_side', 'HOST_MESSAGE_'],
    [host, 'Resource', 'host_message_resource', 'HOST_MESSAGE_'],
    [host, 'Level', 'log_level', 'LOG_', 'LOG_OFF'],
    [host, 'StateOp', 'script_state_op', 'SCRIPT_'],
    [host, 'Outcome', 'script_run_outcome', 'SCRIPT_RUN_'],
    [host, 'Redirect', 'fetch_redirect', 'FETCH_'],
    [host, 'SocketCommand', 'socket_command', 'SOCKET_'],
    ['js/runtime/sockets/connection.ts', 'Event', 'tcp_client_event', 'TCP_CLIENT_', 'TCP_CLIENT_NONE', 'TCP_CLIENT_DATA', 'TCP_CLIENT_FAILED'],
    [host, 'Encoding', 'host_encoding', 'HOST_ENCODING_'],
    [host, 'KeyKind', 'host_subtle_kind', 'HOST_SUBTLE_'],
    [host, 'KeyPart', 'key_part', 'PART_'],
    [host, 'Scheme', 'host_subtle_scheme', 'HOST_SUBTLE_'],
    ['js/node/zlib_options.ts', 'Format', 'tuned_codec_format', 'TUNED_CODEC_'],
    ['js/node/zlib_codecs.ts', 'Status', 'tuned_codec_status', 'TUNED_CODEC_'],
    ['js/runtime/html/markup.ts', 'Namespace', 'html_tag_namespace', 'HTML_TAG_'],
    ['js/runtime/html/scan.ts', 'Event', 'html_event', 'HTML_EVENT_'],
    ['js/runtime/html/scan.ts', 'Cell', 'html_cell', 'HTML_CELL_'],
    ...['Target', 'Operator', 'Comparison', 'Link', 'Want'].map((name) => ['js/runtime/html/selector_code.ts', name, `html_${name.toLowerCase()}`, `HTML_${name.toUpperCase()}_`]),
    ['js/runtime/outbox.ts', 'Command', 'outbox_command', 'COMMAND_'],
    ['js/runtime/exports.ts', 'Kind', 'script_function', 'SCRIPT_', 'SCRIPT_FUNCTION_COUNT', 'SCRIPT_TOP_LEVEL', 'SCRIPT_BACKGROUND'],
    ['js/runtime/exports.ts', 'FUNCTIONS', 'script_function', 'SCRIPT_', 'SCRIPT_FUNCTION_COUNT', 'SCRIPT_TOP_LEVEL', 'SCRIPT_REQUEST_FINISHED', 'SCRIPT_EVENT', 'SCRIPT_AUTHENTICATE', 'SCRIPT_UPSTREAM_MODIFIER', 'SCRIPT_PRESENT', 'SCRIPT_CLEANUP', 'SCRIPT_SCHEDULED', 'SCRIPT_BACKGROUND'],
    ['js/compiler/compile.ts', 'Generation', 'compiler_generation', 'COMPILER_'],
    ['js/runtime/main.ts', 'host.install', 'realm_function', 'REALM_', 'REALM_FUNCTION_COUNT'],
];

const root = process.argv[2] ?? '.';
const plain = (name) => name.replace(/_/g, '').toLowerCase();
const source = readdirSync(join(root, 'src'), { recursive: true })
    .filter((name) => /\.[ch]$/.test(name))
    .map((name) => readFileSync(join(root, 'src', name), 'utf8'))
    .join('\n')
    .replace(/\/\*[^]*?\*\//g, '');

// Returns [[name, number], ...], or null if the enum does not exist.
function listOfC(name, prefix, ...others) {
    const found = new RegExp(`\\benum ${name} \\{([^}]*)\\}`).exec(source);
    if (found === null) return null;
    const members = [];
    let next = 0;
    for (const text of found[1].split(',')) {
        const [member, given] = text.split('=').map((part) => part.trim());
        if (member === '') continue;
        const number = given === undefined ? next : Number(given);
        next = number + 1;
        if (!others.includes(member)) members.push([plain(member.replace(prefix, '')), number]);
    }
    return members;
}

function listOfTs(file, name) {
    const tree = ts.createSourceFile(file, readFileSync(join(root, file), 'utf8'), ts.ScriptTarget.ES2022, true);
    const nameOf = (e) => (ts.isStringLiteral(e) ? e.text : ts.isIdentifier(e) ? e.text : e.name.text);
    const elements = (e) => (ts.isAsExpression(e) ? e.expression : e).elements.map((one, i) => [plain(nameOf(one)), i]);
    let found = null;
    const visit = (node) => {
        if (ts.isEnumDeclaration(node) && node.name.text === name) {
            let next = 0;
            found = node.members.map((member) => {
                const number = member.initializer === undefined ? next : Number(member.initializer.getText());
                next = number + 1;
                return [plain(member.name.text), number];
            });
        } else if (ts.isVariableDeclaration(node) && node.name.getText() === name) {
            found = elements(node.initializer);
        } else if (ts.isCallExpression(node) && node.expression.getText() === name) {
            found = elements(node.arguments[0]);
        }
        ts.forEachChild(node, visit);
    };
    visit(tree);
    return found;
}

const show = (list) => (list === null ? 'nothing' : list.map(([name, number]) => `${name}=${number}`).join(' '));
let failed = false;
for (const [file, name, ...c] of PAIRS) {
    const ours = listOfTs(file, name);
    const theirs = listOfC(...c);
    if (ours !== null && theirs !== null && show(ours) === show(theirs)) continue;
    failed = true;
    console.log(`${file}: ${name} and C's enum ${c[0]} are to be the same, but are\n    ${show(ours)}\n    ${show(theirs)}`);
}
process.exit(failed ? 1 : 0);
