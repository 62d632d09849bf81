// Lasting certificates: etcd checks them against the real clock, which a test cannot move.
import { X509Certificate, sign } from 'node:crypto';

const SEQUENCE = 0x30;
const VALIDITY_INDEX = 4; // in a TBSCertificate of version 3 (RFC 5280)

function element(tag: number, ...parts: Buffer[]): Buffer {
    const body = Buffer.concat(parts);
    const n = body.length;
    const length = n < 0x80 ? [n] : n < 0x100 ? [0x81, n] : [0x82, n >> 8, n & 0xff];
    return Buffer.concat([Buffer.from([tag, ...length]), body]);
}

const headSize = (der: Buffer): number => 2 + (der[1] < 0x80 ? 0 : der[1] - 0x80);

function childrenOf(der: Buffer): Buffer[] {
    const children: Buffer[] = [];
    for (let rest = der.subarray(headSize(der)); rest.length > 0;) {
        const size = headSize(rest) + (rest[1] < 0x80 ? rest[1] : rest.readUIntBE(2, rest[1] - 0x80));
        children.push(rest.subarray(0, size));
        rest = rest.subarray(size);
    }
    return children;
}

// Returns the certificate with a validity from 2000 to 2100. Its issuer must sign with SHA-256.
export function lasting(pem: string, issuerKey: string): string {
    const [signed, algorithm] = childrenOf(new X509Certificate(pem).raw);
    const fields = childrenOf(signed);
    fields[VALIDITY_INDEX] = element(SEQUENCE, element(0x17, Buffer.from('000101000000Z')), element(0x18, Buffer.from('21000101000000Z')));
    const body = element(SEQUENCE, ...fields);
    const signature = element(0x03, Buffer.from([0]), sign('sha256', body, issuerKey));
    return new X509Certificate(element(SEQUENCE, body, algorithm, signature)).toString();
}
