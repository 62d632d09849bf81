// DGate's middleware for JSON. The peers do the same with json() and Response.json().
import { editJson, middleware } from "dgate";
import { editPage } from "./common";

export const field = middleware(async (request, next) => editJson(await next(request), (page) => { page.source = "gateway"; }));
export const records = middleware(async (request, next) => editJson(await next(request), editPage));
export const paths = middleware(async (request, next) => editJson(await next(request), { remove: ["items.cost"], set: { source: "gateway" } }));
export const eventPaths = middleware(async (request, next) => editJson(await next(request), { set: { model: "public" } }));
