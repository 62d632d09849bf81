import type { Context } from "dgate";

export const requestHandler = (ctx: Context): void => {
    ctx.response().json({ message: `Hello, ${ctx.pathParam("name")}!` });
};
