"""Bad networks between a browser and JupyterLab."""

import asyncio
import threading
from contextlib import contextmanager, suppress

UNRELIABLE = """
window.network = { seed: 1, share: 0, delayed: 0, loses: () => false };
{
    const random = () => (network.seed = (network.seed * 48271) % 2147483647) / 2147483647;
    const textOf = (data) => new TextDecoder("latin1").decode(data);
    // A kernel ignores an exact copy of a message, so the copy gets another id.
    const copyOf = (data) => {
        const copy = new Uint8Array(data.slice(0));
        copy[textOf(data).indexOf('"msg_id":') + 12] = "z".charCodeAt(0);
        return copy.buffer;
    };
    const carry = (direction, data, deliver) => {
        const text = typeof data === "string" ? data : textOf(data);
        if (network.loses(direction, text)) return;
        if (!network.share || !text.includes('"comm_msg"')) return deliver(data);
        const copies = [random() >= network.share && data, random() < network.share && copyOf(data)];
        for (const copy of copies.filter(Boolean)) {
            if (random() >= network.share) {
                deliver(copy);
                continue;
            }
            network.delayed += 1;
            setTimeout(() => ((network.delayed -= 1), deliver(copy)), 2500 * random());
        }
    };
    window.WebSocket = class extends WebSocket {
        send(data) {
            carry("up", data, (copy) => super.send(copy));
        }
        set onmessage(listener) {
            super.onmessage = ({ data }) => carry("down", data, (copy) => listener({ data: copy }));
        }
    };
}
"""
"""A script for a page. Of the widgets' messages and their status messages, it loses, repeats and
delays a `network.share` each. It also loses what `network.loses(direction, text)` chooses.
"""


class Wifi:
    """A relay on loopback. As in a real network, connections break after a loss of data."""

    def __init__(self, url, *, spares_http):
        """If HTTP fails, too, JupyterLab opens a dialog at some moment, which takes the focus."""
        self._spares_http = spares_http
        self._target = int(url.rpartition(":")[2])
        self._lost_directions = ()
        self._writers = {}
        """Each open writer → whether its connection can fail."""
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        self._server = self._run(asyncio.start_server(self._serve, "127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"

    def lose(self, *directions):
        """Lose all that goes "up" or "down", without a sign to either end."""
        self._lost_directions = directions

    def reset(self):
        """Break all connections, and work again."""
        self._run(self._reset(is_final=False))

    def close(self):
        """Stop relaying."""
        self._run(self._stop())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _run(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()

    async def _reset(self, *, is_final):
        for writer, can_fail in self._writers.items():
            if can_fail or is_final:
                writer.transport.abort()
        self._lost_directions = ()

    async def _stop(self):
        self._server.close()
        while tasks := asyncio.all_tasks() - {asyncio.current_task()}:
            await self._reset(is_final=True)
            await asyncio.wait(tasks, timeout=0.1)

    async def _serve(self, reader, writer):
        self._writers[writer] = not self._spares_http
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", self._target)
        self._writers[far_writer] = not self._spares_http
        await asyncio.gather(
            self._copy(reader, far_writer, "up"), self._copy(far_reader, writer, "down")
        )

    async def _copy(self, reader, writer, direction):
        with suppress(OSError):
            while data := await reader.read(65536):
                self._writers[writer] |= b"upgrade: websocket" in data[:1000].lower()
                if direction not in self._lost_directions or not self._writers[writer]:
                    writer.write(data)
        del self._writers[writer]
        writer.transport.close()


@contextmanager
def open_wifi(url, *, spares_http=False):
    """Yield a relay to a server."""
    wifi = Wifi(url, spares_http=spares_http)
    try:
        yield wifi
    finally:
        wifi.close()
