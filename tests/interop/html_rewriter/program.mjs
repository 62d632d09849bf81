// Rewrites each posted case, and responds with the handlers' calls and the output. It runs on DGate and on workerd.
/* global HTMLRewriter */

function streamOf(html, size) {
    const bytes = new TextEncoder().encode(html);
    let at = 0;
    return new ReadableStream({
        pull(controller) {
            if (at >= bytes.length) controller.close();
            else controller.enqueue(bytes.slice(at, (at += size)));
        },
    });
}

function edit(content, [method, ...args], calls) {
    if (method === 'set') content[args[0]] = args[1];
    else if (method === 'stream') content[args[0]](new Response(args[1]), args[2]);
    else if (method !== 'onEndTag') content[method](...args);
    else {
        content.onEndTag((tag) => {
            calls.push(['end tag', tag.name]);
            for (const step of args) edit(tag, step, calls);
        });
    }
}

// The size of text chunks is unspecified, so text is compared and edited per node.
function handlersOf(name, { element, comments, text, isAsync }, calls) {
    let node = '';
    const handler = (describe, edits) => {
        const run = (content) => {
            const call = describe(content);
            if (call === undefined) return;
            calls.push([name, ...call]);
            for (const step of edits ?? []) {
                try {
                    edit(content, step, calls);
                } catch (error) {
                    calls.push(error.name);
                }
            }
        };
        return isAsync ? (content) => Promise.resolve(content).then(run) : run;
    };
    const describeText = (chunk) => {
        const whole = (node += chunk.text);
        if (text.length > 0) chunk.remove();
        if (chunk.lastInTextNode) node = '';
        return chunk.lastInTextNode ? ['text', whole] : undefined;
    };
    return {
        element: element && handler((e) => [e.tagName, e.namespaceURI, e.removed, e.getAttribute('ID'), ...e.attributes], element),
        comments: comments && handler((c) => ['comment', c.text, c.removed], comments),
        text: text && handler(describeText, text),
        doctype: handler((d) => ['doctype', d.name, d.publicId, d.systemId]),
        end: handler(() => ['end'], [['append', `<${name}>`]]),
    };
}

async function rewrite({ html, chunkSize, rules }) {
    const calls = [];
    try {
        const rewriter = new HTMLRewriter();
        for (const [i, rule] of rules.entries()) {
            if (rule.selector === undefined) rewriter.onDocument(handlersOf(i, rule, calls));
            else rewriter.on(rule.selector, handlersOf(i, rule, calls));
        }
        return { output: await rewriter.transform(new Response(streamOf(html, chunkSize))).text(), calls };
    } catch (error) {
        return { error: error.name };
    }
}

export default {
    async fetch(request) {
        const results = [];
        for (const given of await request.json()) results.push(await rewrite(given));
        return Response.json(results);
    },
};
