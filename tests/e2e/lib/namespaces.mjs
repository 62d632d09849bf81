// Namespaces with one module each, reached by the host NAME.test.

/** Creates one or more namespaces whose only route runs source, in front of upstreamUrl if that is given. */
export async function addNamespace(gateway, names, source, upstreamUrl) {
    const each = (make) => [names].flat().map(make);
    const service = upstreamUrl === undefined ? undefined : 's';
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', {
        namespaces: each((name) => ({ name })),
        domains: each((namespace) => ({ namespace, name: 'd', patterns: [`${namespace}.test`] })),
        services: service === undefined ? [] : each((namespace) => ({ namespace, name: service, urls: [upstreamUrl] })),
        modules: each((namespace) => ({ namespace, name: 'm', moduleType: 'javascript', payloadRaw: source })),
        routes: each((namespace) => ({ namespace, name: 'r', paths: ['/**'], methods: ['*'], modules: ['m'], service })),
    }, { timeout: 60000 });
    if (status !== 200) throw new Error(`apply ${names}: ${status} ${text}`);
}

export function getIn(gateway, namespace, path = '/', options = {}) {
    return gateway.proxy(path, { ...options, headers: { Host: `${namespace}.test`, ...options.headers } });
}

/** Returns the value of one series of /metrics. */
export async function metric(gateway, series) {
    const line = (await gateway.admin('GET', '/metrics')).text.split('\n').find((l) => l.startsWith(`${series} `));
    return Number(line?.slice(series.length));
}
