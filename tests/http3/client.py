"""The aioquic half of client.mjs: commands arrive on standard input and events leave on standard output, as lines of JSON.

It frames HTTP/3 itself, because aioquic's own layer rejects interim responses and cannot send invalid requests."""
import asyncio
import base64
import json
import logging
import ssl
import sys

import pylsqpack
from aioquic.buffer import Buffer, BufferReadError, encode_uint_var
from aioquic.h3.connection import parse_settings
from aioquic.quic import events
from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.connection import QuicConnection
from aioquic.quic.stream import QuicStreamSender
from aioquic.tls import CipherSuite

DATA, HEADERS, SETTINGS, GOAWAY = 0, 1, 4, 7
CONTROL_STREAM = 2
RESET_STREAM = 4
LINE_MAX = 1 << 26
connections = {}
tickets = {}


def frame(kind, payload):
    return encode_uint_var(kind) + encode_uint_var(len(payload)) + payload


def integer(flags, bits, n):
    """A prefixed integer (RFC 7541 section 5.1)."""
    most = (1 << bits) - 1
    if n < most:
        return bytes([flags | n])
    out, n = [flags | most], n - most
    while n >= 128:
        out, n = out + [n & 127 | 128], n >> 7
    return bytes(out + [n])


def literals(headers):
    """A QPACK field section without tables or Huffman coding."""
    pairs = [(name.encode("latin1"), value.encode("latin1")) for name, value in headers]
    return b"\0\0" + b"".join(integer(0x20, 3, len(n)) + n + integer(0, 7, len(v)) + v for n, v in pairs)


def reset_once(sender, error_code, reset=QuicStreamSender.reset):
    """aioquic 1.2 fails an assertion when STOP_SENDING arrives for a stream that it has reset."""
    if sender._reset_error_code is None:
        reset(sender, error_code)


def frame_that_fits(sender, max_size, max_offset=None, get_frame=QuicStreamSender.get_frame):
    """aioquic 1.2 loses a FIN without data when the packet or the congestion window is full."""
    return get_frame(sender, max_size, max_offset) if max_size >= 0 else None


QuicStreamSender.reset = reset_once
QuicStreamSender.get_frame = frame_that_fits


class Quic(QuicConnection):
    paused = frozenset()
    extra = ()  # frames for the next packet: their type and integers

    def _write_connection_limits(self, builder, space):
        for kind, *numbers in self.extra:
            payload = b"".join(map(encode_uint_var, numbers))
            builder.start_frame(kind, capacity=1 + len(payload)).push_bytes(payload)
        self.extra = ()
        super()._write_connection_limits(builder, space)

    def _write_stream_limits(self, builder, space, stream):
        if stream.stream_id not in self.paused:
            super()._write_stream_limits(builder, space, stream)


class Connection(asyncio.DatagramProtocol):
    def __init__(self, number, options):
        self.number, self.options = number, options
        self.loop = asyncio.get_running_loop()
        self.address = (options["host"], options["port"])
        self.socket = self.timer = None
        self.is_deaf = self.is_due = False
        self.input = {}  # by stream: the bytes that are not parsed yet
        self.data_left = {}  # by stream: the rest of the current DATA frame
        self.kinds = {}  # by unidirectional stream: its type
        self.decoder = pylsqpack.Decoder(0, 0)
        self.quic = Quic(configuration=self.configuration(options), session_ticket_handler=self.on_ticket)
        self.quic.connect(self.address, self.loop.time())
        self.quic.send_stream_data(CONTROL_STREAM, b"\0" + frame(SETTINGS, b""))

    @staticmethod
    def configuration(options):
        c = QuicConfiguration(alpn_protocols=options.get("alpn", ["h3"]), server_name=options.get("servername") or None,
                              session_ticket=tickets.get(options.get("ticket")), max_stream_data=65536, max_data=options.get("window", 1 << 20),
                              token=base64.b64decode(options.get("token", "")), idle_timeout=options.get("idleSeconds", 60))
        c.verify_mode = ssl.CERT_REQUIRED if "ca" in options else ssl.CERT_NONE
        c.cadata = options["ca"].encode() if "ca" in options else None
        if "cipher" in options:
            c.cipher_suites = [CipherSuite[options["cipher"]]]
        if "certFile" in options:
            c.load_cert_chain(options["certFile"], options["keyFile"])
        return c

    def emit(self, event, **members):
        print(json.dumps({"connection": self.number, "event": event, **members}), flush=True)

    def on_ticket(self, ticket):
        tickets[self.options.get("ticket", "")] = ticket
        self.emit("ticket", earlyData=ticket.max_early_data_size or 0)

    def datagram_received(self, data, address):
        if not self.is_deaf:
            self.quic.receive_datagram(data, self.address, self.loop.time())
            self.schedule()

    def on_timer(self):
        self.quic.handle_timer(max(self.loop.time(), self.timer.when()))
        self.schedule()

    def schedule(self):
        if not self.is_due:
            self.loop.call_soon(self.run)
        self.is_due = True

    def run(self):
        self.is_due = False
        while (event := self.quic.next_event()) is not None:
            self.on_event(event)
        for datagram, _ in self.quic.datagrams_to_send(self.loop.time()):
            self.socket.sendto(datagram, self.address)
        if self.timer is not None:
            self.timer.cancel()
        if (due := self.quic.get_timer()) is not None:
            self.timer = self.loop.call_at(due, self.on_timer)

    def on_event(self, e):
        if isinstance(e, events.HandshakeCompleted):
            self.emit("connect", resumed=e.session_resumed, retries=self.quic._retry_count, id=self.quic._peer_cid.cid.hex(),
                      subject=e.session_resumed or self.quic.tls._peer_certificate.subject.rfc4514_string())
        elif isinstance(e, events.ConnectionTerminated):
            self.emit("close", code=e.error_code, reason=e.reason_phrase)
            del connections[self.number]
            self.socket.close()
        elif isinstance(e, events.StreamReset):
            self.emit("reset", stream=e.stream_id, code=e.error_code)
        elif isinstance(e, events.StopSendingReceived):
            self.emit("stop", stream=e.stream_id, code=e.error_code)
        elif isinstance(e, events.StreamDataReceived):
            self.input[e.stream_id] = self.parse(e.stream_id, self.input.get(e.stream_id, b"") + e.data)
            if e.end_stream:
                self.emit("end", stream=e.stream_id, isCut=bool(self.input.pop(e.stream_id) or self.data_left.pop(e.stream_id, 0)))

    def parse(self, stream, data):
        """Emits the frames in data, and returns the rest."""
        if stream % 4 == 3 and stream not in self.kinds and data:
            self.kinds[stream], data = data[0], data[1:]
        while data and self.kinds.get(stream, 0) == 0:
            if left := self.data_left.get(stream, 0):
                self.emit("data", stream=stream, data=base64.b64encode(data[:left]).decode())
                self.data_left[stream], data = max(left - len(data), 0), data[left:]
                continue
            buffer = Buffer(data=data)
            try:
                kind, size = buffer.pull_uint_var(), buffer.pull_uint_var()
                payload = b"" if kind == DATA else buffer.pull_bytes(size)
            except BufferReadError:
                break
            data = data[buffer.tell():]
            if kind == DATA:
                self.data_left[stream] = size
            elif kind == HEADERS:
                headers = self.decoder.feed_header(stream, payload)[1]
                self.emit("headers", stream=stream, headers=[[n.decode("latin1"), v.decode("latin1")] for n, v in headers])
            elif kind == SETTINGS:
                self.emit("settings", values=parse_settings(payload))
            elif kind == GOAWAY:
                self.emit("goaway", id=Buffer(data=payload).pull_uint_var())
        return data

    # Commands

    async def bind(self, local=None, deaf=False):
        old, self.is_deaf = self.socket, deaf
        address = local or ("::1" if ":" in self.address[0] else "127.0.0.1")
        self.socket, _ = await self.loop.create_datagram_endpoint(lambda: self, local_addr=(address, 0))
        if old is not None:
            old.close()

    def send(self, stream, data, end):
        sender = self.quic._get_or_create_stream_for_send(stream).sender
        if sender._reset_error_code is None and sender._buffer_fin is None:
            self.quic.send_stream_data(stream, data, end)

    def headers(self, stream, headers, end=False):
        self.send(stream, frame(HEADERS, literals(headers)), end)

    def data(self, stream, data, end=False):
        self.send(stream, frame(DATA, base64.b64decode(data)) if data else b"", end)

    def raw(self, stream, data, end=False):
        self.send(stream, base64.b64decode(data), end)

    def gap(self, stream, size):
        """Sends size bytes without the first, so that the server must hold them."""
        self.send(stream, bytes(size), False)
        self.quic._streams[stream].sender._pending.subtract(0, 1)

    def quic_frame(self, stream, kind, numbers):
        sender = self.quic._get_or_create_stream_for_send(stream).sender
        if kind == RESET_STREAM:
            sender.highest_offset = numbers[1]  # aioquic's own reset must repeat this final size
        self.quic.extra += ((kind, stream, *numbers),)

    def reset(self, stream, code):
        self.quic.reset_stream(stream, code)

    def stop(self, stream, code):
        self.quic.stop_stream(stream, code)

    def pause(self, stream, paused):
        self.quic.paused = self.quic.paused | {stream} if paused else self.quic.paused - {stream}

    def update_key(self):
        self.quic.request_key_update()

    def change_id(self):
        self.quic.change_connection_id()

    def close(self):
        self.quic.close(0x100)


async def execute(connection, command, **members):
    if command == "initial":
        c = Connection(connection, members)
        return c.emit("initial", data=base64.b64encode(c.quic.datagrams_to_send(c.loop.time())[0][0]).decode())
    if command == "connect":
        connections[connection] = Connection(connection, members)
        command, members = "bind", {"local": members.get("local")}
    if (c := connections.get(connection)) is None:
        return None
    stream = members.get("stream")
    if command == "bind":
        await c.bind(**members)
    elif stream not in c.quic._streams_finished:
        getattr(c, command)(**members)
    return c.schedule()


async def main():
    logging.disable(logging.WARNING)
    commands = asyncio.StreamReader(limit=LINE_MAX)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
    while line := await commands.readline():
        await execute(**json.loads(line))


asyncio.run(main())
