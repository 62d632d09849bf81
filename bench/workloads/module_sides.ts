// The sides of the module workloads: each writes its files, and returns its command. One worker serves all routes.
import { join, resolve } from 'node:path';
import { bundle, ENTRIES, LAYERS } from '../lib/module_workloads.mjs';
import { bunCommand, CONFIGS, fill } from '../lib/sides.mjs';
import { type Commands, dgateCommand, NGINX_VALUES, nginxCommand, type Setup, write } from './configure';

const SESSION = JSON.stringify({ user: 'ada', roles: ['buyer', 'seller'], expires: 4102444800 });
const TRANSFORM = { name: 'dgate:transform', options: { response: { remove: ['items.cost'], set: { source: 'gateway' } } } };
const RUNTIME = "export { default } from './runtime';";
export const WORKERD: string = resolve(`node_modules/@cloudflare/workerd-linux-${process.arch === 'arm64' ? 'arm64' : '64'}`);

const origin = (port: number): string => `http://127.0.0.1:${port}`;

const folderOf = (setup: Setup): string => join(setup.upstreams.www, 'static');

function sourceOf(entry: string, { upstreams: { ports } }: Setup): string {
    const FAN_OUT = [ports.ITEMS, ports.SECOND, ports.THIRD].map(origin);
    return bundle(entry, { IS_GATEWAY: entry !== RUNTIME, UPSTREAM: FAN_OUT[0], EVENTS_UPSTREAM: origin(ports.STREAMS), FAN_OUT, SESSION });
}

function dgate(setup: Setup): string[] {
    const { ITEMS, STREAMS } = setup.upstreams.ports;
    const serviceOf = (name: string): string | undefined => (name === 'fan' ? undefined : name.startsWith('event') ? 'streams' : 'up');
    const route = (name: string, modules: unknown[]): object => ({ name, paths: [`/${name}/**`], methods: ['*'], service: serviceOf(name), modules });
    return dgateCommand(setup, {
        services: [{ name: 'up', urls: [origin(ITEMS)] }, { name: 'streams', urls: [origin(STREAMS)] }],
        modules: Object.entries({ ...ENTRIES, ...LAYERS }).map(([name, entry]) => ({ name, moduleType: 'javascript', payloadFile: write(setup, `${name}.js`, sourceOf(entry, setup)) })),
        routes: [
            route('up', []),
            route('transform', [TRANSFORM]),
            route('three', Object.keys(LAYERS)),
            { ...route('folder', ['middleware']), service: undefined, stripPath: true, policies: { static: { root: folderOf(setup) } } },
            ...Object.keys(ENTRIES).map((name) => route(name, [name])),
        ],
    }, { static_dirs: [`default:${setup.upstreams.www}`] });
}

/** Debian's nginx, which has these modules. */
const scripted = (language: string, modules: string[]) => (setup: Setup): string[] => {
    const values = { ...NGINX_VALUES, ...setup.upstreams.ports, DIR: setup.dir, PORT: setup.ports.plain, CONFIGS, SESSION, FOLDER: folderOf(setup) };
    const [GLOBAL, LOCATIONS] = fill(`module-workloads/${language}.conf`, values).split('# locations\n');
    const MODULES = modules.map((name) => `load_module /usr/lib/nginx/modules/${name}_module.so;`).join('\n');
    return nginxCommand({ ...setup, program: 'nginx' }, fill('module-workloads/nginx.conf', { ...values, MODULES, GLOBAL, LOCATIONS }));
};

const bun = (setup: Setup): string[] => bunCommand(setup.dir, sourceOf(RUNTIME, setup), setup.ports.plain);

function workerd(setup: Setup): string[] {
    write(setup, 'app.mjs', sourceOf(RUNTIME, setup));
    return [`${WORKERD}/bin/workerd`, 'serve', write(setup, 'workerd.capnp', fill('module-workloads/workerd.capnp', { PORT: setup.ports.plain }))];
}

export const RUNTIMES: Commands = { dgate, lua: scripted('lua', ['ndk_http', 'ngx_http_lua']), njs: scripted('njs', ['ngx_http_js']), bun, workerd };
