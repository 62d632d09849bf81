// Keys for tests. Those of generateKeyPairSync() share a lock with the job that made them: Node 20 waits for ever when it collects that
// job during an export as JWK. Keys that are read from text do not.
import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';

export function keyPair(type, options) {
    const { publicKey, privateKey } = generateKeyPairSync(type, {
        ...options, publicKeyEncoding: { type: 'spki', format: 'pem' }, privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    });
    return { publicKey: createPublicKey(publicKey), privateKey: createPrivateKey(privateKey) };
}
