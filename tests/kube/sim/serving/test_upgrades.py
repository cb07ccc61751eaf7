"""Tests for the end of a WebSocket, which both sides may begin at the same time."""

import socket

import pytest

from k8sedu.kube.sim.serving.upgrades import CHANNELS, WebSocket

HEADERS = {
    "Host": "localhost",
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Key": "A" * 22 + "==",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Protocol": CHANNELS[0],
}
PING, CLOSE = b"\x89\x80mask", b"\x88\x80mask"


@pytest.mark.parametrize("closes_first", [True, False])
def test_a_websocket_closes_quietly_in_either_order(*, closes_first: bool) -> None:
    """A client's ping can cross the close frame. Later output counts as a lost connection."""
    pytest.importorskip("wsproto")
    server, client = socket.socketpair()
    with server, client:
        web = WebSocket(server, "/", HEADERS, CHANNELS)
        client.sendall(PING + CLOSE)
        if closes_first:
            web.close()
        assert not list(web.messages())
        web.close()
        with pytest.raises(BrokenPipeError):
            web.send(b"late")
