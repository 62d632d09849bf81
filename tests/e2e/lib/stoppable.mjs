// Returns a function that stops a server and ends all its connections. closeAllConnections() misses those in a TLS
// handshake: the server would go on serving them, and close() would never finish.
export function stoppable(server) {
    const sockets = new Set();
    server.on('connection', (socket) => sockets.add(socket.on('close', () => sockets.delete(socket))));
    return () => new Promise((done) => {
        server.close(done);
        for (const socket of sockets) socket.destroy();
    });
}
