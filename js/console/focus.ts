// Keeps the keyboard's place. When the focused control is removed or disabled, the nearest part of
// the page that remains takes the focus.

/** The element that was focused last. */
let last: HTMLElement | undefined;
/** That element, or the one that opened its dialog, and its ancestors in the page. */
let path: HTMLElement[] = [];
let substitute: HTMLElement | undefined;

const isUsable = (e: HTMLElement): boolean => e.isConnected && !e.matches(':disabled');

function keepFocus(): void {
    const active = document.activeElement;
    const isLost = last !== undefined && !isUsable(last) && (active === last || active === document.body);
    const next = (isLost || active === substitute) && (path.find(isUsable) ?? document.querySelector<HTMLElement>('main[tabindex]'));
    if (!next || next === active) return;
    substitute = next === path[0] ? undefined : next;
    if (next.tabIndex < 0 && !next.hasAttribute('tabindex')) {
        next.tabIndex = -1;
        next.addEventListener('blur', () => document.activeElement === next || next.removeAttribute('tabindex'));
    }
    next.focus({ preventScroll: true });
}

addEventListener('focusin', event => {
    if (event.target === substitute) return void (last = substitute);
    [last, substitute] = [event.target as HTMLElement, undefined];
    if (!last.closest('dialog')) path = event.composedPath().filter((e): e is HTMLElement => e instanceof HTMLElement && e.closest('main') !== null);
});
// Another page starts at its top.
addEventListener('hashchange', () => (path = []));
new MutationObserver(keepFocus).observe(document.body, { subtree: true, childList: true, attributeFilter: ['disabled'] });
