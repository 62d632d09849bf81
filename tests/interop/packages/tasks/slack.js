import { WebClient } from "@slack/web-api";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const client = new WebClient("xoxb-test", { slackApiUrl: `${mock}/slack/`, retryConfig: { retries: 0 } });
    const { ok, body } = await client.chat.postMessage({ channel: "C1", text: "deployed" });
    return [ok, body];
});
