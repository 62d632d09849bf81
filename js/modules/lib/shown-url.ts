// A URL of a module's options, for errors and logs. Its path or query may be a secret.
export function shownUrl(url: string): string {
    return url.replace(/^([^/]*\/\/)(?:[^/?#]*@)?([^/?#]*).*$/s, "$1$2");
}
