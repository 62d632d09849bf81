import Stripe from "stripe";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const stripe = new Stripe("sk_test", { host: "127.0.0.1", port: new URL(mock).port, protocol: "http", telemetry: false });
    const payload = '{"id":1}';
    const signature = await stripe.webhooks.generateTestHeaderStringAsync({ payload, secret: "secret" });
    return [await stripe.webhooks.constructEventAsync(payload, signature, "secret"), await stripe.customers.retrieve("c")];
});
