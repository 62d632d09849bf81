// Fills in and reads the console's forms from inside the page. One Playwright action for each of
// several thousand steps would take minutes.

// Runs in the page, and defines globalThis.form there.
export function installFormDriver() {
    const { document, location, Event, MutationObserver } = globalThis;
    const one = (selector, root = document) => root.querySelector(selector);
    const all = (selector, root = document) => [...root.querySelectorAll(selector)];
    const named = (name) => one(`form [name="${name}"]`);
    const button = (text, root) => all('button', root).find((b) => b.textContent === text);
    const rendered = async () => { for (let i = 0; i < 3; i++) await null; }; // Preact renders in a microtask
    const toText = (value) => JSON.stringify(value).replace(/"(\d+)n"/g, '$1');
    const plain = (value) => String(value).replace(/^(\d+)n$/, '$1');

    const until = (what, check) => new Promise((done, fail) => {
        const timer = setTimeout(() => fail(new Error(`no ${what} at ${location.hash}`)), 60000);
        const look = () => {
            const found = check();
            if (!found) return;
            observer.disconnect();
            clearTimeout(timer);
            done(found);
        };
        const observer = new MutationObserver(look);
        observer.observe(document.body, { subtree: true, childList: true, attributes: true, characterData: true });
        look();
    });
    const click = async (element) => {
        element.click();
        await rendered();
    };
    const enter = async (element, text) => {
        element.value = text;
        element.dispatchEvent(new Event(element.tagName === 'SELECT' ? 'change' : 'input', { bubbles: true }));
        await rendered();
    };

    async function addPolicy(root, ids) {
        await click(all('button', root).findLast((b) => b.textContent === 'Add policy'));
        const dialog = one('dialog.picker');
        dialog.showModal();
        await click(ids.map((id) => one(`button[value="${id}"]`, dialog)).find(Boolean));
        await until('closed picker', () => !one('dialog.picker'));
    }

    // Does one thing that brings the field closer. Returns false if there is none.
    async function approach(path) {
        const parents = [...path.matchAll(/[.[]/g)].map((m) => path.slice(0, m.index));
        const closed = parents.map(named).findLast((e) => e?.value === 'unset' || (e?.tagName === 'BUTTON' && e.textContent.startsWith('Add') && !named(`${e.name}[0]`)));
        if (closed) return (closed.tagName === 'SELECT' ? enter(closed, 'on') : click(closed)).then(() => true);
        const [, entry, policy = 'rateLimit', method] = /^(?:(.*)\.)?policies\.(\w+)\.(\w+)/.exec(path) ?? [];
        const root = entry ? named(entry)?.parentElement : one('form');
        const card = root && all(`[data-policy="${policy}"]`, root).find((c) => entry || !c.closest('fieldset.group'));
        const next = card && (button('Edit', card) ?? one('.expand[aria-expanded=false]', card));
        if (next) return click(next).then(() => true);
        if (card || !root || !button('Add policy', root)) return false;
        await addPolicy(entry ? root : all('form > fieldset, form > .field').find((e) => button('Add policy', e)), [`${policy}.${method}`, policy]);
        return true;
    }

    async function find(path) {
        const look = () => [named(`${path}[0]`)?.closest('fieldset'), named(path)].find(Boolean);
        const tab = (name) => all('nav.tabs a').find((a) => a.textContent === name);
        if (tab('Policies') && !look()) {
            const wanted = /^(policies|rate|limit|maxConcurrent|sharedLimits)/.test(path) ? 'Policies' : 'Settings';
            await click(tab(wanted));
            await until(wanted, () => one(`form[aria-label=${wanted.toLowerCase()}]`));
        }
        for (let i = 0; !look(); i++) if (i > 20 || !await approach(path)) throw new Error(`the form has no field ${path}`);
        return look();
    }

    const rowsOf = (field) => all('.pair, .entry', field).map((row) => all('input:not([type=checkbox]), textarea, select', row).filter((e) => !e.ariaLabel.includes(': test')));

    async function set(path, value) {
        const field = await find(path);
        if (field.type === 'checkbox') return field.checked === value || click(field);
        if (field.tagName !== 'FIELDSET') {
            const remove = value === undefined && all('button', field.parentElement).find((b) => b.textContent.startsWith('Remove'));
            if (remove) return click(remove);
            const text = value === undefined ? '' : field.matches('.code') ? toText(value) : plain(value);
            // Key by key, because a field may rewrite what it holds.
            if (typeof value === 'number') await enter(field, '');
            if (typeof value === 'number') for (const key of text) await enter(field, field.value + key);
            return typeof value === 'number' || enter(field, text);
        }
        while (one('button.icon', field)) await click(one('button.icon', field));
        for (const [i, cells] of (Array.isArray(value) || typeof value === 'string' ? [value].flat().map((v) => [v]) : Object.entries(value ?? {})).entries())
            for (const [k, cell] of cells.entries()) await enter(rowsOf(field)[i][k], plain(cell));
        return true;
    }

    // Returns the field's content as text, and the default that it announces.
    async function read(path) {
        const field = await find(path);
        if (field.type === 'checkbox') return { text: String(field.checked), isCheckbox: true };
        if (field.tagName === 'FIELDSET') return { text: rowsOf(field).slice(0, -1).flat().map((e) => e.value).join(' '), hint: one('.about', field)?.textContent ?? '' };
        const hint = [field.placeholder, field.options?.[0].textContent, one('.about', field.parentElement)?.textContent].join(' ');
        return { text: field.matches('.code') ? field.value.replace(/\s/g, '') : field.value, hint };
    }

    globalThis.form = {
        async open(address) {
            all('a').find((a) => a.textContent === 'Cancel')?.click();
            await new Promise((done) => setTimeout(done));
            location.hash = '#/none';
            await until('empty page', () => one('main').textContent.includes('Page not found'));
            location.hash = `#/${address}`;
            await until('form', () => named('tags[0]') ?? button('Show all settings'));
            if (button('Show all settings')) await click(button('Show all settings'));
            await until('form', () => named('tags[0]'));
        },
        // Takes [path, value] pairs. A pair without a value clears its field.
        async fill(pairs) {
            for (const [path, value] of pairs) await set(path, value);
        },
        async read(paths) {
            const shown = {};
            for (const path of paths) shown[path] = await read(path);
            return shown;
        },
        // Returns the error that the form shows, if any.
        async save() {
            const save = one('form button.main, header button.main');
            if (save.disabled) return undefined;
            const label = save.textContent;
            await click(save);
            await until('result', () => !save.isConnected || !save.disabled || (label === 'Save' && one('.notice').textContent && !globalThis.form.isWriting));
            await rendered();
            return save.isConnected && !save.disabled ? all('[role=alert]').map((e) => e.textContent).join(' ') || undefined : undefined;
        },
    };

    // The Save button is disabled both during a write and after it.
    const { fetch } = globalThis;
    globalThis.fetch = async (url, options) => {
        if (!['PUT', 'PATCH'].includes(options?.method)) return fetch(url, options);
        globalThis.form.isWriting = true;
        const response = await fetch(url, options);
        const text = await response.text();
        setTimeout(() => {
            globalThis.form.isWriting = false;
            document.body.toggleAttribute('data-written');
        });
        return Object.assign(response, { text: async () => text });
    };
}
