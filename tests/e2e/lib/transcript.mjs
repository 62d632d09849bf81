// Examples of documentation that are run: "$ COMMAND" lines, each followed by what it prints, in which "…" stands for
// anything.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { scenariosOf } from './manual.mjs';

// [{line, command, output}] of all blocks "sh" of a Markdown file, or of one section or a list of sections.
// Scenarios are left to docs/guides.test.mjs.
export function commandsOf(file, section) {
    const found = [];
    let inside = false;
    let wanted = section === undefined;
    const markdown = readFileSync(file, 'utf8');
    const scenarios = scenariosOf(markdown);
    for (const [i, line] of markdown.split('\n').entries()) {
        if (section !== undefined && line.startsWith('## ')) wanted = [section].flat().includes(line.slice(3));
        if (!wanted || scenarios.some(({ firstLine, lastLine }) => firstLine <= i + 1 && i + 1 <= lastLine)) continue;
        if (line.startsWith('```')) inside = !inside && line === '```sh';
        else if (inside && line.startsWith('$ ')) found.push({ line: i + 1, command: line.slice(2), output: [] });
        else if (inside) found.at(-1)?.output.push(line);
    }
    return found.map((step) => ({ ...step, output: step.output.join('\n').trim() }));
}

const escaped = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

// Matches the whole of what a command prints.
export const patternOf = (output) => new RegExp(`^${output.split('…').map(escaped).join('[^]*?')}$`);

// Runs the commands one after the other, each as rewrite() makes it, and compares what they print, as restore() makes that.
export async function follow(file, { section, cwd, env = {}, rewrite = (command) => command, restore = (printed) => printed }) {
    const steps = commandsOf(file, section);
    assert.ok(steps.length > 0, `${file} has commands`);
    for (const { line, command, output } of steps) {
        const { stdout } = await promisify(execFile)('bash', ['-c', rewrite(command)], { cwd, env: { ...process.env, ...env } });
        const printed = restore(stdout).replace(/\r/g, '').trim();
        assert.match(printed, patternOf(output), `${file}:${line}: ${command}\n${printed}`);
    }
}
