// The client's request and the upstream's response as Fetch API objects, whose parts load lazily.

import { currentRequest } from "./current";
import { receivedHeaders, type Headers } from "./fields";
import { fetchUrl } from "./fetch_url";
import { host, Num, Side, Text } from "./host";
import { once } from "./once";
import { summaryHasBody, summaryMethod } from "./outbox";
import { ClientSignal } from "./request_end";
import { ReceivedBody } from "./web/received_body";
import { receivedRequest, type Request } from "./web/request";
import { receivedResponse, setWebSocket, type Response } from "./web/response";
import type { Stream } from "./web/streams";
import { webSockets } from "./websocket_hook";

function headersOf(handle: number, side: Side): Headers {
    return receivedHeaders(handle, host.fieldText(handle, side));
}

const requestUrl = (handle: number): string => fetchUrl(host.text(handle, Text.Url));
const requestHeaders = (handle: number): Headers => headersOf(handle, Side.Request);

export function requestOf(handle: number): Request {
    const method = summaryMethod(handle);
    const hasBody = method !== undefined ? summaryHasBody() : host.number(handle, Num.ContentLength) !== 0;
    return requestWith(handle, method ?? host.text(handle, Text.Method), hasBody);
}

// The same for a caller that knows these two.
export function requestWith(handle: number, method: string, hasBody: boolean): Request {
    return receivedRequest({
        owner: handle,
        signal: new ClientSignal(currentRequest()),
        url: requestUrl,
        method,
        headers: requestHeaders,
        content: hasBody ? new ReceivedBody(handle, Side.Request) : null,
    });
}

export function responseOf(handle: number, url: string, content: ReceivedBody | Stream | null): Response {
    const status = host.number(handle, Num.UpstreamStatus);
    const response = receivedResponse(
        status,
        host.text(handle, Text.UpstreamReason),
        url,
        () => headersOf(handle, Side.Upstream),
        content,
        handle,
    );
    if (status === 101) setWebSocket(response, once(() => webSockets().ofService(handle, url, response.headers.get("sec-websocket-protocol") ?? "")));
    return response;
}
