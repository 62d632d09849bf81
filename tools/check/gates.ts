// The static checks of "make lint" and "make check".
import { existsSync } from 'node:fs';
import { BUILD } from '../testing/e2e';
import type { Job } from '../testing/queue';

interface Gate {
    name: string;
    command: string[];
    /** A change of such a file makes it check everything. */
    all: RegExp;
    /** It can check such files singly, as further arguments. */
    each?: RegExp;
    after?: string[];
}

export const PRESET = process.env.PRESET || 'fast';

const script = (name: string, ...args: string[]): Pick<Gate, 'name' | 'command'> => ({ name, command: [`tools/${name}`, ...args] });

/** The longest come first. */
export const GATES: Gate[] = [
    { ...script('check-tidy'), each: /^(src|tests)\/.*\.(c|h|def)$/, all: /\.clang-tidy$/ },
    { ...script('check-headers', '.'), each: /^src\/.*\.h$/, all: /^cmake\/flags\.cmake$/ },
    { ...script('check-types'), all: /^(js|tools|bench)\/.*(\.tsx?|tsconfig\.json)$|^package-lock\.json$/ },
    { ...script('check-scripts'), each: /\.([cm]?js|tsx?|(ba)?sh|postinst|postrm|prerm)$|(^|\/)[^./]+$/, all: /^eslint\.config\.js$/ },
    { ...script('check-format', '.'), each: /^(src|tests)\/.*\.[ch]$/, all: /^\.clang-format$/ },
    { ...script('check-symbols', PRESET === 'release' ? BUILD : `${BUILD}/${PRESET}`), all: /^src\/.*\.(c|h|def)$/, after: ['build'] },
    { ...script('check-cycles.mjs', PRESET === 'release' ? BUILD : `${BUILD}/${PRESET}`), all: /^src\/(script|proxy\/request\/modules)\//, after: ['build'] },
    { ...script('check-gates'), all: /^(tools\/check-|\.clang-|src\/LAYERS$)/ },
    { ...script('check-enums.mjs'), all: /^(src|js)\// },
    { ...script('check-layers'), all: /^src\// },
    { ...script('check-paths'), all: /./ },
    { ...script('check-links.mjs'), all: /./ },
    { ...script('check-figures'), all: /\.(md|svg)$|^(bench\/results|tools\/figures)\// },
    { name: 'check-stages', command: ['tools/ts.mjs', 'tools/stages/manual.ts', '--check'], all: /^tools\/stages\/|\/testing\.md$/ },
    { name: 'check-until', command: ['tools/ts.mjs', 'tools/check/until.ts'], all: /./ },
    { name: 'check-times', command: ['tools/ts.mjs', 'tools/check/times.ts'], all: /^tests\/e2e\// },
];

/** The gates that these changed or deleted files concern. Without a list, all gates check everything. */
export function gateJobs(changed?: string[]): Job[] {
    return GATES.flatMap(({ name, command, all, each, after }) => {
        const checksAll = changed?.some((file) => all.test(file) || command.includes(file)) ?? true;
        const files = checksAll ? [] : changed?.filter((file) => each?.test(file) && existsSync(file)) ?? [];
        return checksAll || files.length > 0 ? { name, command: [...command, ...files], after, load: 1, timeoutSeconds: 7200, compiles: true } : [];
    });
}
