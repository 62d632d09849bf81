import { generateRegistrationOptions } from "@simplewebauthn/server";
import { program } from "./lib/program.js";

export default program(async () => {
    const { rp, user, challenge } = await generateRegistrationOptions({ rpName: "Shop", rpID: "shop.example", userName: "ada" });
    return [rp, user.name, challenge.length];
});
