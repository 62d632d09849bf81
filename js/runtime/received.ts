// The client's request and the upstream's response as Fetch API objects, whose parts load lazily.

import { currentRequest } from "./current";
import { receivedHeaders, type Headers } from "./fields";
import { fetchUrl } from "./fetch_url";
import { host, Num, Side, Text } from "./host";
import { ClientSignal } from "./request_end";
import { ReceivedBody } from "./web/received_body";
import { receivedRequest, type Request } from "./web/request";
import { receivedResponse, type Response } from "./web/response";

function headersOf(handle: number, side: Side): Headers {
    return receivedHeaders(host.fieldText(handle, side));
}

export function requestOf(handle: number): Request {
    return receivedRequest({
        owner: handle,
        signal: new ClientSignal(currentRequest()),
        url: () => fetchUrl(host.text(handle, Text.Url)),
        method: host.text(handle, Text.Method),
        headers: () => headersOf(handle, Side.Request),
        content: host.number(handle, Num.ContentLength) === 0 ? null : new ReceivedBody(handle, Side.Request),
    });
}

export function responseOf(handle: number, url: string): Response {
    const status = host.number(handle, Num.UpstreamStatus);
    return receivedResponse(
        status,
        host.text(handle, Text.UpstreamReason),
        url,
        () => headersOf(handle, Side.Upstream),
        host.number(handle, Num.UpstreamBare) !== 0 ? null : new ReceivedBody(handle, Side.Upstream),
        handle,
    );
}
