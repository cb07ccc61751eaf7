"""Connections from outside to a Pod: `kubectl port-forward`, and the ports of nodes.

The bytes of a connection become requests, and the Pod's responses become bytes again. Programs that
do not speak HTTP, such as redis, receive the text as it is.

Source: RFC 9112.
Left out: chunked bodies, and bytes that are not text.
"""

import re

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.images.known_images.http import HttpRequest, HttpResponse
from k8sedu.kube.kubelet.guesses import as_notice
from k8sedu.kube.sim.curl import ConnectionResult, Curl

HEAD = re.compile(rb"([A-Z]+) (\S+) HTTP/1\.[01]\r?\n")
"""The first line of a request, such as `GET /a HTTP/1.1`."""
END = b"\r\n\r\n"
"""The empty line that ends the headers."""
CLOSE = ("Connection", "close")


def read_request(data: bytes) -> HttpRequest | None:
    r"""Parse an HTTP request. Return None if part of the request has not arrived yet.

    >>> request = read_request(b"POST /a HTTP/1.1\r\nHost: web\r\nContent-Length: 2\r\n\r\nhi")
    >>> request.method, request.host, request.body
    ('POST', 'web', 'hi')
    >>> read_request(b"GET / HTTP/1.1\r\n")
    """
    head, end, body = data.partition(END)
    match = HEAD.match(data)
    if match is None or not end:
        return None
    pairs = (line.partition(":") for line in head.decode(errors="replace").splitlines()[1:])
    headers = {name.strip().lower(): value.strip() for name, _, value in pairs}
    length = headers.get("content-length", "0")
    if length.isdecimal() and len(body) < int(length):
        return None
    return HttpRequest(
        match[2].decode(errors="replace"),
        match[1].decode(),
        host=headers.get("host", ""),
        headers=headers,
        body=body.decode(errors="replace"),
    )


class PodConnection:
    """One connection to a port of a Pod.

    Args:
        curl: sends requests within the cluster.
        pod: the Pod.
        port: its port.
        client: the address and port of the client, as the Pod sees them.
    """

    def __init__(self, curl: Curl, pod: Pod, port: int, client: str) -> None:
        self.curl = curl
        self.pod = pod
        self.port = port
        self.client = client
        self._received = b""
        self.is_over = False
        """Whether the server closes the connection."""
        self.is_unanswered = False
        """Whether the connection has ended because this simulation does not know its protocol."""

    @property
    def is_open(self) -> bool:
        """Return whether a container listens on the port."""
        kubelet = self.curl.cluster.kubelets.on.get(self.pod.spec.node_name)
        return kubelet is not None and kubelet.listens(self.pod.metadata.uid, self.port)

    def receive(self, data: bytes) -> bytes:
        """Return the response to the data, which is empty while a request is not complete."""
        self._received += data
        # The second match recognizes a first line whose line break has not arrived yet.
        if HEAD.match(self._received) is None and not HEAD.match(self._received + END):
            return self._exchange_plain_text()
        request = read_request(self._received)
        if request is None:
            return b""
        self._received = b""
        request = request._replace(client=self.client)
        notices = self.curl.notices(ConnectionResult(self.pod, self.port))
        response = self.curl.respond(self.pod, self.port, request)
        if response is None or not response.status:
            self.is_over = True
            return b""
        # Only a made-up response has notices, and its body is all that an outside client shows.
        lines = "".join(f"{as_notice(notice)}\n" for notice in notices)
        response = response._replace(body=response.body + lines)
        self.is_over = request.headers.get("connection", "").lower() == "close"
        if self.is_over:
            others = (pair for pair in response.headers if pair[0] != CLOSE[0])
            response = response._replace(headers=(*others, CLOSE))
        return as_bytes(response, has_body=request.method != "HEAD")

    def _exchange_plain_text(self) -> bytes:
        """Send the data to the Pod as plain text, and return the response."""
        text = self._received.decode(errors="replace")
        self._received = b""
        kubelet = self.curl.cluster.kubelets.on[self.pod.spec.node_name]
        answer = kubelet.converse(self.pod.metadata.uid, self.port, text, client=self.client)
        if answer == "" and text.strip():  # otherwise, the client would wait forever
            self.is_unanswered = True
            self.is_over = True
        return (answer or "").encode(errors="surrogateescape")


def as_bytes(response: HttpResponse, *, has_body: bool = True) -> bytes:
    """Return a response as a server sends it."""
    text = response.head + response.body if has_body else response.head
    return text.encode(errors="surrogateescape")
