// The handlers of njs.conf. Each request has its own copy of the variables.
import crypto from 'crypto';

let rest = '';

const name = (r) => r.headersIn['X-Name'].toLowerCase();
const signer = (r) => (crypto.createHmac('sha256', 'key').update(r.uri).digest('hex') === r.headersIn['X-Signature'] ? 'ada' : '');
const denyFrames = (r) => (r.headersOut['X-Frame-Options'] = 'DENY');
const removeLength = (r) => delete r.headersOut['Content-Length'];

function setThree(r) {
    r.headersOut['Referrer-Policy'] = 'no-referrer';
    r.headersOut['X-Content-Type-Options'] = 'nosniff';
    denyFrames(r);
}

async function json(r) {
    const response = await r.subrequest(`/0${r.uri}`);
    const page = JSON.parse(response.responseText);
    page.items.forEach((item) => delete item.cost);
    page.source = 'gateway';
    r.return(200, JSON.stringify(page));
}

async function field(r) {
    const response = await r.subrequest(`/0${r.uri}`);
    const page = JSON.parse(response.responseText);
    page.source = 'gateway';
    r.return(200, JSON.stringify(page));
}

async function fan(r) {
    const all = await Promise.all([0, 1, 2].map((i) => r.subrequest(`/${i}/fan/items-2k`)));
    r.return(200, JSON.stringify(all.map((response) => JSON.parse(response.responseText).items[0])));
}

function editEvent(event) {
    const data = JSON.parse(event.slice(6));
    data.model = 'public';
    return `data: ${JSON.stringify(data)}\n\n`;
}

function events(r, text, flags) {
    const parts = (rest + text).split('\n\n');
    rest = parts.pop();
    r.sendBuffer(parts.map(editEvent).join(''), { last: flags.last, flush: true });
}

export default { name, signer, denyFrames, setThree, removeLength, json, field, fan, events };
