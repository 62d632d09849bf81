import { program } from "./lib/program.js";

export default program(() => {
    const [first, second] = Object.values(new WebSocketPair());
    first.accept();
    second.accept();
    const received = new Promise((resolve) => first.addEventListener("message", (event) => resolve(event.data)));
    second.send("hi");
    return received;
});
