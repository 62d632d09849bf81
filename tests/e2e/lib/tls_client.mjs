// A TLS client for the tests of certificate selection.
import tls from 'node:tls';

// Returns the certificate that the server shows. With options.ca it must be valid for the name.
export function shown(port, servername, options = {}) {
    return new Promise((done, fail) => {
        const socket = tls.connect({ host: '127.0.0.1', port, servername, rejectUnauthorized: options.ca !== undefined, ...options }, () => {
            done(socket.getPeerCertificate());
            socket.destroy();
        });
        socket.on('error', fail);
    });
}
