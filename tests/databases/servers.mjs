// Debian's database servers on loopback, each with a password and a certificate for 127.0.0.1 and localhost.
// Each function resolves to { port, password, ca, caFile, restart(), stop() }.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { freePort, until } from '../e2e/lib/gateway.mjs';

const PASSWORD = 'correct horse';
const ENV = { PATH: `${process.env.PATH}:/usr/sbin`, LC_ALL: 'C' };
const NOBODY = process.getuid() === 0 ? { uid: 65534, gid: 65534 } : {}; // PostgreSQL rejects root

async function prepare() {
    const ca = new TestCa();
    const { certFile, keyFile } = ca.issue(['localhost', '127.0.0.1'], { type: 'rsa' });
    if (NOBODY.uid) execFileSync('chown', ['-R', `${NOBODY.uid}:${NOBODY.gid}`, ca.dir]);
    const run = (program, ...args) => execFileSync(program, args, { cwd: ca.dir, env: ENV, stdio: 'pipe', ...NOBODY }).toString();
    return { dir: ca.dir, ca: ca.cert, caFile: join(ca.dir, 'ca.pem'), certFile, keyFile, run, port: await freePort(), password: PASSWORD };
}

// signal ends the server at once, with its connections.
async function launch(server, [program, ...args], ready, signal = 'SIGTERM') {
    let child, exited;
    const start = async () => {
        let log = '';
        child = spawn(program, args, { cwd: server.dir, env: ENV, stdio: ['ignore', 'pipe', 'pipe'], ...NOBODY });
        exited = once(child, 'exit');
        for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (log = (log + chunk).slice(-8000)));
        await until(`${program} is ready`, () => ready.test(log) || child.exitCode !== null, 120000);
        if (child.exitCode !== null) throw new Error(`${program} ended:\n${log}`);
    };
    const end = () => (child.kill(signal), exited);
    process.once('exit', () => child.kill(signal));
    await start();
    return { ...server, restart: () => end().then(start), stop: () => end().then(() => rmSync(server.dir, { recursive: true, force: true })) };
}

/** Also has tlsPort, and command(...words). */
export async function startRedis() {
    const s = { ...(await prepare()), tlsPort: await freePort() };
    s.command = (...words) => s.run('redis-cli', '-p', s.port, '--no-auth-warning', '-a', PASSWORD, ...words);
    return launch(s, ['redis-server', '--bind', '127.0.0.1', '--port', s.port, '--tls-port', s.tlsPort, '--save', '', '--requirepass', PASSWORD,
        '--tls-cert-file', s.certFile, '--tls-key-file', s.keyFile, '--tls-auth-clients', 'no'], /Ready to accept/);
}

/** The user is "app", with SCRAM. query(sql) returns the output of psql. */
export async function startPostgres() {
    const s = await prepare();
    const bin = join('/usr/lib/postgresql', String(Math.max(...readdirSync('/usr/lib/postgresql'))), 'bin');
    writeFileSync(join(s.dir, 'password'), PASSWORD);
    s.run(join(bin, 'initdb'), '-D', 'data', '-U', 'app', '--pwfile=password', '--auth-host=scram-sha-256', '--auth-local=trust', '--no-sync', '-E', 'UTF8');
    s.query = (sql) => s.run(join(bin, 'psql'), '-h', s.dir, '-p', s.port, '-U', 'app', '-Atc', sql, 'postgres').trim();
    const settings = ['listen_addresses=127.0.0.1', 'fsync=off', 'ssl=on', `ssl_cert_file=${s.certFile}`, `ssl_key_file=${s.keyFile}`];
    return launch(s, [join(bin, 'postgres'), '-D', 'data', '-p', s.port, '-k', s.dir, ...settings.flatMap((setting) => ['-c', setting])], /ready to accept connections/, 'SIGINT');
}

/** The user is "app". */
export async function startMariadb() {
    const s = await prepare();
    const common = ['--no-defaults', `--datadir=${s.dir}/data`, '--innodb-log-file-size=4M'];
    s.run('mariadb-install-db', ...common, '--skip-test-db', '--skip-name-resolve');
    writeFileSync(join(s.dir, 'init.sql'), `CREATE USER IF NOT EXISTS app@'%' IDENTIFIED BY '${PASSWORD}';\n`);
    return launch(s, ['mariadbd', ...common, '--bind-address=127.0.0.1', `--port=${s.port}`, `--socket=${s.dir}/socket`, `--init-file=${s.dir}/init.sql`,
        '--skip-name-resolve', `--ssl-cert=${s.certFile}`, `--ssl-key=${s.keyFile}`], /ready for connections/);
}

/** The user is "cn=app,dc=test". Also has tlsPort. */
export async function startLdap() {
    const s = { ...(await prepare()), tlsPort: await freePort() };
    s.run('mkdir', 'data');
    writeFileSync(join(s.dir, 'slapd.conf'), ['include /etc/ldap/schema/core.schema', 'modulepath /usr/lib/ldap', 'moduleload back_mdb',
        `TLSCertificateFile ${s.certFile}`, `TLSCertificateKeyFile ${s.keyFile}`,
        'database mdb', 'suffix dc=test', 'rootdn cn=app,dc=test', `rootpw "${PASSWORD}"`, `directory ${s.dir}/data`, ''].join('\n'));
    return launch(s, ['slapd', '-d', 'none', '-f', 'slapd.conf', '-h', `ldap://127.0.0.1:${s.port} ldaps://127.0.0.1:${s.tlsPort}`], /slapd starting/);
}
