// The responses of further calls of next(). They come like those of fetch(), so the rules that the host applies to the first
// response are applied here.

import { GatewayError } from "../errors";
import { editsOf } from "../fields";
import { host } from "../host";
import { hasBody } from "../web/body";
import type { Request } from "../web/request";
import { isCloned, type Response } from "../web/response";

type Responses = readonly (Response | undefined)[];

const VALIDATORS = ["accept-ranges", "etag", "last-modified"];

const ownErrors = new WeakSet<Response>();

// Returns true if a further call has given that response for a failure of the gateway.
export const isFurtherOwnError = (response: Response): boolean => ownErrors.has(response);

// Unless the middleware passes a 206 on, the host starts over without Range (src/proxy/request/modules/base/module_conditions.h).
export function noteFurther(handle: number, position: number, response: Response): Response {
    if (response.status >= 400 && host.isOwnError(handle, position)) ownErrors.add(response);
    if (response.status === 206) host.markPartial(handle, true);
    return response;
}

// The result has the unread body of one of the calls.
export function notePassed(handle: number, further: Responses): void {
    const parts = further.filter((response) => response?.status === 206) as Response[];
    if (parts.length > 0 && !parts.some(isCloned)) host.markPartial(handle, false);
}

// The result has a new body, so it loses what described the old one, unless the middleware has set that.
export function noteReplaced(request: Request, further: Responses, result: Response): void {
    const canRepeat = request.method === "GET" && !hasBody(request);
    // A client could split a secret across ranges.
    if (!canRepeat && result.ok && further.some((response) => response?.status === 206) && request.headers.has("range"))
        throw new GatewayError("middleware replaced a partial (206) body, and DGate cannot request the whole one");
    if (!hasBody(result)) return;
    const { headers } = result;
    for (const name of VALIDATORS) {
        const value = headers.get(name);
        if (value !== null && !editsOf(headers).written.includes(name) && further.some((response) => response?.headers.get(name) === value)) headers.delete(name);
    }
}
