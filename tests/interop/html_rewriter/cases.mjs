// Random documents, selectors and edits. A seed always gives the same case.

const NAMES = ['div', 'p', 'b', 'li', 'UL', 'a', 'span', 'br', 'img', 'x-é'];
const RAW_TEXT = ['script', 'SCRIPT', 'style', 'title', 'textarea', 'noscript', 'xmp', 'iframe'];
const FOREIGN = ['svg', 'svg', 'math', 'g', 'desc', 'foreignObject', 'mi', 'font', 'select', 'template', 'input'];
const ATTRIBUTES = [' id=a', ' ID="b"', ' class="x  y"', " class='X'", ' href="/a?b&amp;c>"', ' hidden', ' type=TEXT', ' lang=en-US', ' title = "é\'"', ' color=x/', '/', '\n'];
const FRAGMENTS = ['text', ' ', 'é☃😀', '&amp;', '<', '< ', '>', '-', '--', '<!--', '-->', '--!>', '<!-- c -->', '<!-->', '<!>', '<?x?>', '</ x>', '"', "'", '=',
    '<![CDATA[', ']]>', ']', '<!DOCTYPE html>', '<!doctype A PUBLIC "p" \'s\'>', '<!DOCTYPE a SYSTEM "s>', '</scr', '<script ', '</script', '\0'];
const SIMPLE = ['#a', '#b', '.x', '.X', '[hidden]', '[type=text]', '[type="text" s]', '[class="x" i]', '[class~=y]', '[href^="/a"]', '[href$=">"]', '[title*="é"]', '[lang|=en]',
    ':first-child', ':first-of-type', ':nth-child(2n)', ':nth-child(-n+2)', ':nth-of-type(2)', ':nth-of-type(odd)', ':not(p)', ':not(.x)', ':not([id])'];
const HTML = { html: true };
const LEAF_EDITS = [['before', '<1>'], ['before', '<2>', HTML], ['after', '3&'], ['after', '4é'], ['remove']];
const REPLACEMENTS = [['replace', '<r>', HTML], ['replace', 's>']];
const ELEMENT_EDITS = [...LEAF_EDITS, ...REPLACEMENTS, ['prepend', '5'], ['prepend', '6'], ['append', '7'], ['append', '<8>', HTML], ['setInnerContent', '<i>'], ['removeAndKeepContent'],
    ['setAttribute', 'Id', '"<&é'], ['setAttribute', 'new', ''], ['setAttribute', 'a b', ''], ['removeAttribute', 'CLASS'], ['removeAttribute', 'id'], ['set', 'tagName', 'New'],
    ['onEndTag'], ['onEndTag', ['before', '9'], ['after', '0'], ['set', 'name', 'End']], ['onEndTag', ['remove']], ['stream', 'append', '<é>'], ['stream', 'before', '<s>', HTML]];

/** Returns a function that gives numbers below its argument. */
export function randomOf(seed) {
    let state = Math.imul(seed + 1, 0x9e3779b1);
    return (n) => Math.floor(((state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + 0x6d2b79f5) >>> 0) / 2 ** 32 * n);
}

export function caseOf(seed) {
    const below = randomOf(seed);
    const pick = (list) => list[below(list.length)];
    const some = (max, make) => Array.from({ length: below(max + 1) }, make);
    const names = pick([NAMES, [...NAMES, ...RAW_TEXT], [...NAMES, ...FOREIGN, ...FOREIGN, 'style', 'title']]);
    const startTag = () => `<${pick(names)}${some(3, () => pick(ATTRIBUTES)).join('')}>`;
    const part = () => pick([startTag, startTag, () => `</${pick(names)}${pick(['', '', '', ' ', ' a=">"'])}>`, () => pick(FRAGMENTS), () => pick(FRAGMENTS)])();
    const compound = () => pick(['*', '*', pick(names)]) + some(1, () => pick(SIMPLE)).join('') + (below(4) === 0 ? pick(SIMPLE) : '');
    const selector = () => compound() + some(2, () => pick([' ', ' > ', ', ']) + compound()).join('');
    const edits = (list) => (below(3) > 0 ? some(3, () => pick(list)) : undefined);
    const rule = () => ({
        selector: pick([undefined, '*', selector(), selector(), selector()]),
        element: edits(ELEMENT_EDITS),
        comments: edits([...LEAF_EDITS, ...REPLACEMENTS, ['set', 'text', 'é'], ['set', 'text', '-->']]),
        text: edits([...LEAF_EDITS, ...REPLACEMENTS]),
        isAsync: below(4) === 0,
    });
    return { html: some(24, part).join(''), chunkSize: pick([1, 2, 7, 1000]), rules: [rule(), ...some(2, rule)] };
}
