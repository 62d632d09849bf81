// Stands in for the shards and the billing service during development.
import http from 'node:http';

for (const [name, port] of Object.entries({ shared: 9001, dedicated: 9002, billing: 9003 })) {
    http.createServer(({ url, headers }, response) => {
        response.setHeader('Content-Type', 'application/json');
        response.end(JSON.stringify({ from: name, path: url, tenant: headers['x-dgate-caller'], cost: 3 }));
    }).listen(port, '127.0.0.1', () => console.log(`${name} listens`));
}
