// What this library stands on: the module "dgate/tool" of the runtime library, and the program behind it.

import { ask as askTool, clock, fakeFetch, format, onLost, places } from "dgate/tool";

export { clock, fakeFetch, format, onLost, places };

export type Fields = [name: string, value: string][];
export type WireBody = { text: string } | { base64: string };

export interface UpstreamEvent {
    event: "upstream";
    id: number;
    route: number;
    gateway?: number; // in place of route, with the next two
    address: string;
    kind: "service" | "mirror" | "fetch";
    method: string;
    url: string;
    headers: Fields;
    body: WireBody;
}

export interface ResponseEvent {
    event: "response";
    id: number;
    trace?: string; // of a gateway, as JSON
    reset?: string; // why there is no complete response
    status: number;
    headers: Fields;
    body: WireBody;
}

// A part of a response that was requested as a stream.
export interface DataEvent extends Omit<ResponseEvent, "event" | "reset"> {
    event: "data";
}

export interface MessageEvent {
    event: "message";
    id: number; // of the request, or of the upstream event
    isText: boolean;
    body: WireBody;
}

export interface CloseEvent {
    event: "close";
    id: number;
    code: number;
    reason: string;
}

export type ServerEvent = { event: "ready"; gateway: number; store: string } | { event: "exit"; gateway: number };

export type ToolEvent = ServerEvent | UpstreamEvent | ResponseEvent | DataEvent | MessageEvent | CloseEvent;

// src/runtime/test_session.c answers these.
export type Question =
    | { op: "route"; modules: string[]; options: (object | null)[]; guards: number; targets: number[]; api: string; background: boolean; route: object; service: object | null; services: object[] }
    | {
          op: "request";
          method: string;
          target: string;
          host: string;
          address: string;
          country: string;
          headers: Fields;
          body: WireBody | null;
          stream: boolean;
      }
    | { op: "scheduled"; modules: string[]; cron: string; scheduledTime: number }
    | { op: "disconnect"; id: number }
    | { op: "metrics" }
    | { op: "next" }
    | { op: "answer"; id: number; status: number; headers: Fields; body: WireBody }
    | { op: "answer"; id: number; fail: string }
    | { op: "websocket"; id: number; body: WireBody | null; isText?: boolean; code?: number } // with a code: a close frame
    | { op: "secret"; name: string; value: string }
    | { op: "step"; until: number | null } // null: whatever comes next
    | { op: "clear" };

export function ask<T>(question: Question): Promise<T> {
    return askTool(question) as Promise<T>;
}
