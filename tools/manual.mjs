#!/usr/bin/env node
// Makes the manual pages and the completions of bash, zsh and fish from what the programs say of themselves
// (--describe: src/base/usage.h, src/config/schema/keys_text.h). The build runs it.
//
//   tools/manual.mjs FOLDER-OF-PROGRAMS OUTPUT-FOLDER
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** @typedef {{ name: string, alias: string, value: string, help: string }} Option */
/** @typedef {{ name: string, synopsis: string, summary: string, text: string, status: string, options: Option[] }} Program */
/** @typedef {{ path: string, type: string, default: string, help: string }} Key */

const [bin, out] = process.argv.slice(2);
if (out === undefined) {
    console.error('usage: tools/manual.mjs FOLDER-OF-PROGRAMS OUTPUT-FOLDER');
    process.exit(2);
}

/** Runs a program; in a cross build, under the emulator. @param {string} program @param {string[]} args */
function output(program, ...args) {
    const emulator = process.env.DGATE_EMULATOR;
    const path = join(bin, program);
    return execFileSync(emulator ?? path, emulator === undefined ? args : [path, ...args], { encoding: 'utf8' });
}

/** @param {string} program */
function describe(program) {
    const programs = /** @type {Program[]} */ ([]);
    const keys = /** @type {Key[]} */ ([]);
    const text = output(program, '--describe');
    for (const line of text.trimEnd().split('\n')) {
        const [kind, ...parts] = line.split('\t');
        if (kind === 'program') {
            const [name, synopsis, summary, more, status] = parts;
            programs.push({ name, synopsis, summary, text: more, status, options: [] });
        } else if (kind === 'option') {
            const [name, alias, value, help] = parts;
            programs[programs.length - 1].options.push({ name, alias, value, help });
        } else if (kind === 'key') {
            const [path, type, byDefault, help] = parts;
            keys.push({ path, type, default: byDefault, help });
        }
    }
    return { programs, keys };
}

/** @param {string} text */
const roff = text => text.replace(/\\/g, '\\e').replace(/-/g, '\\-').replace(/^([.'])/gm, '\\&$1').replace(/`([^`]*)`/g, '\\fB$1\\fR');
/** @param {string} text */
const sentence = text => (text === '' ? '' : text[0].toUpperCase() + text.slice(1).replace(/\.?$/, '.'));

const version = output('dgate-server', '--version').trim().split(' ')[1];

/** @param {string} name @param {number} section @param {string} summary @param {string[]} body */
function page(name, section, summary, body) {
    const lines = [`.TH ${name.toUpperCase().replace(/-/g, '\\-')} ${section} "" "DGate ${version}"`, '.SH NAME',
        `${roff(name)} \\- ${roff(summary)}`, ...body];
    write(`man${section}/${name}.${section}`, lines.join('\n') + '\n');
}

/** @param {string} file @param {string} text */
function write(file, text) {
    const path = join(out, file);
    mkdirSync(join(path, '..'), { recursive: true });
    writeFileSync(path, text);
}

/** @param {Option[]} options */
const optionList = options => options.flatMap(o => [
    '.TP', `${o.alias === '' ? '' : `\\fB${roff(o.alias)}\\fR, `}\\fB${roff(o.name)}\\fR${o.value === '' ? '' : ` \\fI${roff(o.value)}\\fR`}`,
    roff(sentence(o.help))]);

/** @param {Program} p */
const synopsis = p => ['.SH SYNOPSIS', `\\fB${roff(p.name)}\\fR ${roff(p.synopsis)}`];

const SIGNALS = [['TERM, INT', 'Stops: requests in flight are finished first.'], ['HUP', 'Reads the configuration again.'],
    ['USR2', 'Replaces the running program by the file that is installed now, without losing a request.'],
    ['USR1', 'Reopens the access log, for log rotation.']];

/** @param {Program} server */
function serverPage(server) {
    page('dgate-server', 8, server.summary, [...synopsis(server), '.SH OPTIONS', ...optionList(server.options),
        '.SH SIGNALS', ...SIGNALS.flatMap(([name, text]) => ['.TP', `\\fB${name}\\fR`, roff(text)]),
        '.SH FILES', '.TP', '\\fI/etc/dgate/config.yaml\\fR', 'The configuration, when no other is named.',
        '.SH SEE ALSO', '\\fBdgate\\-config\\fR(5), \\fBdgate\\-cli\\fR(1), \\fBdgate\\-runtime\\fR(1)']);
}

/** @param {Program[]} programs */
function runtimePage([runtime, ...commands]) {
    page('dgate-runtime', 1, runtime.summary, [...synopsis(runtime), '.SH DESCRIPTION', roff(runtime.text),
        '.SH OPTIONS', ...optionList(runtime.options), '.SH COMMANDS',
        ...commands.flatMap(c => [`.SS "${roff(`${lastWord(c.name)} ${c.synopsis}`)}"`, roff(c.text), ...optionList(c.options),
            '.PP', `Exit status: ${roff(sentence(c.status))}`]),
        '.SH SEE ALSO', '\\fBdgate\\-server\\fR(8)']);
}

/** Kinds and their actions; all kinds have the same ones. @param {Program[]} programs */
function cliPage([cli, ...more]) {
    const kinds = more.filter(p => more.some(action => action.name === `${p.name} create`));
    const actions = more.filter(p => p.name.startsWith(`${kinds[0].name} `));
    const commands = more.filter(p => p.name.split(' ').length === 2 && !kinds.includes(p));
    page('dgate-cli', 1, cli.summary, [...synopsis(cli), '.SH DESCRIPTION', roff(cli.text), '.SH OPTIONS', ...optionList(cli.options),
        '.SH ACTIONS', ...actions.flatMap(a => ['.TP', `\\fB${roff(lastWord(a.name))}\\fR`, roff([a.summary, a.text].filter(text => text !== '').map(sentence).join(' '))]),
        '.SH KINDS', ...kinds.flatMap(k => [`.SS "${roff(lastWord(k.name))}"`, roff(sentence(k.summary)),
            ...optionList(more.filter(p => p.name === `${k.name} create`).flatMap(p => p.options))]),
        '.SH COMMANDS', ...commands.flatMap(c => [`.SS "${roff(`${lastWord(c.name)} ${c.synopsis}`)}"`, roff([c.summary, c.text].filter(text => text !== '').map(sentence).join(' ')),
            ...optionList(c.options)]),
        '.SH EXIT STATUS', roff(sentence(cli.status)), '.SH FILES', '.TP', '\\fI~/.config/dgate/config.yaml\\fR', 'The contexts.',
        '.SH SEE ALSO', '\\fBdgate\\-server\\fR(8)']);
}

/** The commands that dgate-cli does not have in that form. @param {Program[]} programs @param {Program[]} cli */
function frontPage([front, ...more], cli) {
    const own = more.filter(p => p.name.split(' ').length === 2 && !cli.some(c => lastWord(c.name) === lastWord(p.name) && c.summary === p.summary));
    page('dgate', 1, front.summary, [...synopsis(front), '.SH DESCRIPTION',
        'Besides the commands below, \\fBdgate\\fR has all commands, kinds and options of \\fBdgate\\-cli\\fR(1).',
        '.SH COMMANDS', ...own.flatMap(c => [`.SS "${roff(`${lastWord(c.name)} ${c.synopsis}`)}"`, roff([c.summary, c.text].map(sentence).join(' ')),
            ...optionList(c.options), ...(c.status === '' ? [] : ['.PP', `Exit status: ${roff(sentence(c.status))}`])]),
        '.SH SEE ALSO', '\\fBdgate\\-cli\\fR(1), \\fBdgate\\-config\\fR(5), \\fBdgate\\-runtime\\fR(1), \\fBdgate\\-server\\fR(8)']);
}

/** @param {Key[]} keys */
function configPage(keys) {
    page('dgate-config', 5, 'configuration of dgate-server', ['.SH DESCRIPTION',
        'The file is YAML or JSON. A point in a name below stands for a map: \\fBproxy.port\\fR is the key \\fBport\\fR in the map',
        '\\fBproxy\\fR. ${NAME} in a value is the environment variable NAME, and ${NAME:\\-default} has a default.',
        '\\fBdgate\\-server \\-\\-check\\fR validates a file.', '.SH KEYS',
        ...keys.flatMap(k => ['.TP', `\\fB${roff(k.path)}\\fR (${roff(k.type)}${k.default === '' ? '' : `; default ${roff(k.default)}`})`,
            roff(sentence(k.help))]),
        '.SH SEE ALSO', '\\fBdgate\\-server\\fR(8)']);
}

/** Files, folders, or nothing that a shell could know. @param {string} value */
const takes = value => (value === 'FILE' ? 'files' : value === 'DIR' ? 'folders' : value === '' ? '' : 'text');
/** @param {Option[]} options */
const words = options => options.flatMap(o => (o.alias === '' ? [o.name] : [o.alias, o.name]));
/** @param {string} text */
const quote = text => `'${text.replace(/'/g, `'\\''`)}'`;
/** @param {string} name */
const lastWord = name => name.slice(name.lastIndexOf(' ') + 1);

/** @param {Program[]} programs */
function bash([program, ...commands]) {
    const all = [program, ...commands].flatMap(p => p.options);
    /** @param {string} kind */
    const withValue = kind => [...new Set(words(all.filter(o => takes(o.value) === kind)))].join('|');
    const cases = ['files', 'folders', 'text'].filter(kind => withValue(kind) !== '').map(kind =>
        `        ${withValue(kind)}) ${{ files: 'compopt -o filenames; mapfile -t COMPREPLY < <(compgen -f -- "$word")',
            folders: 'compopt -o filenames; mapfile -t COMPREPLY < <(compgen -d -- "$word")', text: ':' }[kind]}; return ;;`);
    const lists = commands.map(c => `        ${lastWord(c.name)}) words='${words(c.options).join(' ')}' ;;`);
    const f = `_${program.name.replace(/-/g, '_')}`;
    write(`bash/${program.name}`, `# Completion of ${program.name} for bash; made by tools/manual.mjs.
${f}() {
    local word=\${COMP_WORDS[COMP_CWORD]} words='${[...commands.map(c => lastWord(c.name)), ...words(program.options)].join(' ')}'
    case \${COMP_WORDS[COMP_CWORD - 1]} in
${cases.join('\n')}
    esac
${commands.length === 0 ? '' : `    [ "$COMP_CWORD" = 1 ] || case \${COMP_WORDS[1]} in
${lists.join('\n')}
    esac
`}    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
${commands.length === 0 ? '' : `    if [ "$COMP_CWORD" -gt 1 ] && [[ $word != -* ]]; then
        compopt -o filenames
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
    fi
`}}
complete -F ${f} ${program.name}
`);
}

/** @param {Option} o */
function zshOption(o) {
    const help = o.help.replace(/[[\]\\:]/g, '\\$&');
    const action = { files: ':file:_files', folders: ':folder:_files -/', text: ':value: ', '': '' }[takes(o.value)];
    const names = o.alias === '' ? [o.name] : [o.alias, o.name];
    return names.map(name => quote(`*${name}[${help}]${action}`));
}

/** @param {Program[]} programs */
function zsh([program, ...commands]) {
    /** @param {Program} p @param {string} rest */
    const call = (p, rest) => `_arguments ${[...p.options.flatMap(zshOption), ...(rest === '' ? [] : [quote(rest)])].join(' \\\n        ')}`;
    const body = commands.length === 0 ? `    ${call(program, '')}` : `    if (( CURRENT == 2 )); then
        local -a commands=(${commands.map(c => quote(`${lastWord(c.name)}:${c.summary}`)).join(' ')})
        _describe command commands
        ${call(program, '')}
        return
    fi
    local command=$words[2]
    shift words
    (( CURRENT-- ))
    case $command in
${commands.map(c => `    ${lastWord(c.name)}) ${call(c, '*:file:_files')} ;;`).join('\n')}
    esac`;
    const f = `_${program.name}`;
    write(`zsh/${f}`, `#compdef ${program.name}
# Made by tools/manual.mjs.
${f}() {
${body}
}
${f} "$@"
`);
}

/** @param {Program[]} programs */
function fish([program, ...commands]) {
    const names = commands.map(c => lastWord(c.name)).join(' ');
    /** @param {Option} o @param {string} when */
    const option = (o, when) => `complete -c ${program.name}${when}${o.alias === '' ? '' : ` -s ${o.alias.slice(1)}`} -l ${o.name.slice(2)}${
        { files: ' -r -F', folders: " -x -a '(__fish_complete_directories)'", text: ' -x', '': '' }[takes(o.value)]} -d ${
        `'${o.help.replace(/[\\']/g, '\\$&')}'`}`;
    const first = commands.length === 0 ? '' : ` -n 'not __fish_seen_subcommand_from ${names}'`;
    write(`fish/${program.name}.fish`, [`# Completion of ${program.name} for fish; made by tools/manual.mjs.`,
        ...(commands.length === 0 ? [`complete -c ${program.name} -f`] : commands.map(c =>
            `complete -c ${program.name} -f${first} -a ${lastWord(c.name)} -d ${quote(c.summary)}`)),
        ...program.options.map(o => option(o, first)),
        ...commands.flatMap(c => c.options.map(o => option(o, ` -n '__fish_seen_subcommand_from ${lastWord(c.name)}'`)))].join('\n') + '\n');
}

const server = describe('dgate-server');
const runtime = describe('dgate-runtime');
serverPage(server.programs[0]);
runtimePage(runtime.programs);
const cli = describe('dgate-cli');
cliPage(cli.programs);
frontPage(describe('dgate').programs, cli.programs);
for (const program of ['dgate', 'dgate-cli']) {
    for (const [shell, name] of [['bash', program], ['zsh', `_${program}`], ['fish', `${program}.fish`]])
        write(`${shell}/${name}`, output(program, 'completion', shell));
}
configPage(server.keys);
for (const { programs } of [server, runtime]) {
    bash(programs);
    zsh(programs);
    fish(programs);
}
