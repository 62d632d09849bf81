import { RateLimiterMemory } from "rate-limiter-flexible";
import { program } from "./lib/program.js";

const limiter = new RateLimiterMemory({ points: 2, duration: 60 });
const consume = () => limiter.consume("ada").then(({ remainingPoints }) => remainingPoints, (refusal) => (refusal instanceof Error ? String(refusal) : "limited"));

export default program(async () => [await consume(), await consume(), await consume()]);
