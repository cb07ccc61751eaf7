"""The parts of SPDY that `kubectl exec` and `kubectl port-forward` use: several byte streams over
one connection.

SPDY is the predecessor of HTTP/2, and Kubernetes still uses it. The headers of a stream specify its
content: the output of a command, its errors, or the data of a forwarded port. Headers are
compressed with a dictionary that both sides know.

>>> client, server = Spdy(is_server=False), Spdy()
>>> server.receive(client.open(1, {"streamtype": "data"}) + client.send(1, b"hello", is_last=True))
[Opened(stream=1, headers={'streamtype': 'data'}), Received(stream=1, data=b'hello', is_last=True)]

Source: draft-mbelshe-httpbis-spdy-00 (SPDY/3); kubernetes, staging/src/k8s.io/streaming.
Left out: flow control, priorities, and pushing.
"""

import struct
import zlib
from typing import NamedTuple

from k8sedu.errors import K8sEduError

SYN_STREAM = 1
SYN_REPLY = 2
RST_STREAM = 3
PING = 6
GOAWAY = 7
HEADERS = 8
FIN = 0x01
CONTROL = 0x8000
VERSION = 3
_HEAD = struct.Struct(">IBBH")
"""The head of a frame: a stream, or version and type; then the flags, and the length in 24 bits."""
WORDS = """
    options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,accept-ranges,age,allow,
    authorization,cache-control,connection,content-base,content-encoding,content-language,content-length,content-location,
    content-md5,content-range,content-type,date,etag,expect,expires,from,host,if-match,if-modified-since,if-none-match,if-range,
    if-unmodified-since,last-modified,location,max-forwards,pragma,proxy-authenticate,proxy-authorization,range,referer,
    retry-after,server,te,trailer,transfer-encoding,upgrade,user-agent,vary,via,warning,www-authenticate,method,get,status,200 OK,
    version,HTTP/1.1,url,public,set-cookie,keep-alive,origin
"""
TEXT = (
    "100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505"
    "203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401"
    " Unauthorized403 Forbidden404 Not Found"
    "500 Internal Server Error501 Not Implemented503 Service UnavailableJan Feb Mar Apr May Jun Jul"
    " Aug Sept Oct Nov Dec 00:00:00 "
    "Mon, Tue, Wed, Thu, Fri, Sat, Sun,"
    " GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,"
    "text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0."
)
_DICTIONARY_WORDS = "".join(line.strip() for line in WORDS.splitlines()).split(",")
DICTIONARY = (
    b"".join(struct.pack(">I", len(word)) + word.encode() for word in _DICTIONARY_WORDS)
    + TEXT.encode()
)
"""The compression dictionary of SPDY version 3."""


class SpdyError(K8sEduError, ValueError):
    """The bytes are not valid SPDY."""


class Opened(NamedTuple):
    """The other side has opened a stream."""

    stream: int
    headers: dict[str, str]


class Received(NamedTuple):
    """The other side has sent data on a stream. With `is_last`, it sends no more data on this
    stream.
    """

    stream: int
    data: bytes
    is_last: bool


type Event = Opened | Received


class Spdy:
    """One side of a connection. It turns received bytes into events, and returns the bytes to
    send.
    """

    def __init__(self, *, is_server: bool = True) -> None:
        self.is_server = is_server
        self._buffer = b""
        self._compressor = zlib.compressobj(zdict=DICTIONARY)
        self._decompressor = zlib.decompressobj(zdict=DICTIONARY)
        self.reply = b""
        """Bytes to send back immediately: answers to pings."""

    # -- sending -----------------------------------------------------------------------------------

    def open(self, stream: int, headers: dict[str, str]) -> bytes:
        """Open a stream."""
        return _pack_control_frame(
            SYN_STREAM, struct.pack(">IIBB", stream, 0, 0, 0) + self._compress_headers(headers)
        )

    def accept(self, stream: int) -> bytes:
        """Accept a stream that the other side has opened."""
        return _pack_control_frame(
            SYN_REPLY, struct.pack(">I", stream) + self._compress_headers({})
        )

    def send(self, stream: int, data: bytes, *, is_last: bool = False) -> bytes:
        """Return a frame with data for a stream."""
        return _pack_frame(stream, FIN if is_last else 0, data)

    def _compress_headers(self, headers: dict[str, str]) -> bytes:
        block = struct.pack(">I", len(headers))
        for pair in headers.items():
            block += b"".join(
                struct.pack(">I", len(part.encode())) + part.encode() for part in pair
            )
        return self._compressor.compress(block) + self._compressor.flush(zlib.Z_SYNC_FLUSH)

    # -- receiving ---------------------------------------------------------------------------------

    def receive(self, data: bytes) -> list[Event]:
        """Return the events in the frames that are complete.

        Raises:
            SpdyError: the bytes are not valid SPDY.
        """
        self._buffer += data
        events: list[Event] = []
        while len(self._buffer) >= _HEAD.size:
            first_word, flags, length_high, length_low = _HEAD.unpack_from(self._buffer)
            end = _HEAD.size + (length_high << 16 | length_low)
            if len(self._buffer) < end:
                break
            body = self._buffer[_HEAD.size : end]
            self._buffer = self._buffer[end:]
            is_control_frame = (first_word >> 16) & CONTROL
            if is_control_frame:
                events += self._handle_control_frame(first_word & 0xFFFF, flags, body)
            else:
                events.append(Received(first_word, body, bool(flags & FIN)))
        return events

    def _handle_control_frame(self, kind: int, flags: int, body: bytes) -> list[Event]:
        if kind == PING:
            self.reply += _pack_control_frame(PING, body)
        elif kind == RST_STREAM:
            return [Received(struct.unpack_from(">I", body)[0], b"", is_last=True)]
        elif kind in {SYN_STREAM, SYN_REPLY, HEADERS}:
            headers_offset = 10 if kind == SYN_STREAM else 4
            # Always decompress the headers, since each block depends on the earlier ones.
            headers = self._decompress_headers(body[headers_offset:])
            if kind == SYN_STREAM:
                stream = struct.unpack_from(">I", body)[0]
                events: list[Event] = [Opened(stream, headers)]
                if flags & FIN:
                    events.append(Received(stream, b"", is_last=True))
                return events
        return []

    def _decompress_headers(self, compressed: bytes) -> dict[str, str]:
        try:
            block = self._decompressor.decompress(compressed)
            count = struct.unpack_from(">I", block)[0]
            offset = 4
            strings = []
            for _ in range(2 * count):
                size = struct.unpack_from(">I", block, offset)[0]
                strings.append(block[offset + 4 : offset + 4 + size].decode())
                offset += 4 + size
        except (zlib.error, struct.error, UnicodeDecodeError) as error:
            raise SpdyError(f"the headers cannot be decompressed: {error}") from None
        return {
            name.lower(): value for name, value in zip(strings[::2], strings[1::2], strict=True)
        }


def _pack_control_frame(kind: int, body: bytes) -> bytes:
    return _pack_frame((CONTROL | VERSION) << 16 | kind, 0, body)


def _pack_frame(first_word: int, flags: int, body: bytes) -> bytes:
    return _HEAD.pack(first_word, flags, len(body) >> 16, len(body) & 0xFFFF) + body
