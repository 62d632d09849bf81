// The page. After a disconnect it requests what it has missed, and sends again what it has not yet seen come back.
export default `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Chat</title>
<h1>Chat</h1>
<ol role="log"></ol>
<form>
    <label>Name <input name="sender" required maxlength="32"></label>
    <label>Message <input name="text" required maxlength="500" autocomplete="off"></label>
    <button>Send</button>
</form>
<p role="status">connecting</p>
<script type="module">
    const [log, form, status] = ["ol", "form", "p"].map((name) => document.querySelector(name));
    const unconfirmed = new Map();
    let after = "0-0";
    let socket;

    function connect() {
        socket = new WebSocket(location.origin.replace("http", "ws") + "/socket?after=" + after);
        socket.onopen = () => {
            status.textContent = "connected";
            for (const json of unconfirmed.values()) socket.send(json);
        };
        socket.onmessage = (event) => {
            const { id, key, name, text } = JSON.parse(event.data);
            after = id;
            unconfirmed.delete(key);
            log.appendChild(document.createElement("li")).textContent = name + ": " + text;
        };
        socket.onclose = () => {
            status.textContent = "connecting";
            setTimeout(connect, 200 + Math.random() * 800);
        };
    }

    form.onsubmit = (event) => {
        event.preventDefault();
        const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
        unconfirmed.set(key, JSON.stringify({ key, name: form.sender.value, text: form.text.value }));
        if (socket.readyState === WebSocket.OPEN) socket.send(unconfirmed.get(key));
        form.text.value = "";
    };
    connect();
</script>
`;
