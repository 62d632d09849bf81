// Test certificates from the openssl program: a CA and the certificates that it signs.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from './gateway.mjs';

export class TestCa {
    constructor() {
        this.dir = temporaryDirectory();
        this.count = 0;
        this.run('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', 'ca.key', '-out', 'ca.pem', '-days', '30', '-subj', '/CN=test authority');
        this.cert = readFileSync(join(this.dir, 'ca.pem'), 'utf8');
    }

    run(...args) {
        return execFileSync('openssl', args, { cwd: this.dir, stdio: ['ignore', 'pipe', 'pipe'] }).toString();
    }

    // Returns { cert, key, certFile, keyFile } for names. type: "ec", "rsa" or "weak".
    issue(names, { type = 'ec', days = 20 } = {}) {
        const name = `n${++this.count}`;
        const certFile = join(this.dir, `${name}.pem`);
        const keyFile = join(this.dir, `${name}.key`);
        const kind = type === 'rsa' ? ['rsa:2048'] : type === 'weak' ? ['rsa:1024'] : ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];
        writeFileSync(join(this.dir, `${name}.ext`), `subjectAltName=${names.map((n) => (n.includes('://') ? `URI:${n}` : /^[\d.]+$|:/.test(n) ? `IP:${n}` : `DNS:${n}`)).join()}\n`);
        this.run('req', '-new', '-newkey', ...kind, '-nodes', '-keyout', keyFile, '-out', `${name}.csr`, '-subj', `/CN=${names[0]}`);
        this.run('x509', '-req', '-in', `${name}.csr`, '-CA', 'ca.pem', '-CAkey', 'ca.key', '-set_serial', String(this.count), '-days', String(days), '-extfile', `${name}.ext`, '-out', certFile);
        return { cert: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile, 'utf8'), certFile, keyFile };
    }
}
