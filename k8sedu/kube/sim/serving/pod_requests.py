"""Requests from Pods to the API server, at https://kubernetes.default.svc.

Each container has the token of its service account in a file. The API server checks it, and RBAC
decides what the account may do.

Source: Kubernetes documentation, "Accessing the Kubernetes API from a Pod".
Left out: watches.
"""

from collections.abc import Callable

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.cluster import ServiceAccount
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.apiserver.rbac import ANONYMOUS
from k8sedu.kube.images.known_images.http import HttpRequest, HttpResponse
from k8sedu.kube.images.web_clients import refusal
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.authentication import sent_by
from k8sedu.kube.rest.credentials import HOUR_S
from k8sedu.kube.rest.messages import Answer, Request

RENEWED_MS = 24 * 3_600_000
"""The kubelet writes a new token after 80 % of its lifetime, and at the latest after this time."""


class PodRequests:
    """The API server as seen from inside a Pod.

    Args:
        api: the API server.
        now_ms: returns the time.
        inward: converts the dates in a request to simulated dates.
        outward: converts the dates in a response to real dates.
    """

    def __init__(
        self,
        api: RestApi,
        now_ms: Callable[[], int],
        *,
        inward: Callable[[Request], Request],
        outward: Callable[[bytes], bytes],
    ) -> None:
        self.api = api
        self.now_ms = now_ms
        self.inward = inward
        self.outward = outward

    def token_of(self, namespace: str, name: str) -> str:
        """Return the current token in a projected volume, or an empty string if its account or its
        Pod does not exist. `name` is `ACCOUNT:POD:SECONDS/AUDIENCE`; only the account is required.
        """
        name, _, audience = name.partition("/")
        name, pod_name, lifetime = (*name.split(":"), "", "")[:3]
        seconds = int(lifetime) if lifetime.isdecimal() else HOUR_S
        server = self.api.server
        credentials = self.api.credentials
        try:
            account = server.get(ServiceAccount, name, namespace=namespace)
            owner = server.get(Pod, pod_name, namespace=namespace) if pod_name else account
        except ApiError:
            return ""
        if credentials is None:
            return ""
        age_ms = self.now_ms() - to_ms(owner.metadata.creation_timestamp)
        renewal_ms = min(800 * seconds, RENEWED_MS)  # 80 % of the lifetime, in milliseconds
        issued_ms = self.now_ms() - age_ms % renewal_ms
        bound = {"kind": "Pod", "name": pod_name, "uid": owner.metadata.uid} if pod_name else None
        audiences = [audience] if audience else []
        return credentials.token(
            account, now_ms=issued_ms, seconds=seconds, audiences=audiences, bound=bound
        )

    def answer(self, _: Pod, asked: HttpRequest) -> HttpResponse:
        """Return the API server's response to a request from a Pod."""
        now_ms = self.now_ms()
        token = asked.headers.get("authorization", "").removeprefix("Bearer ").strip()
        user = self.api.user_of_token(token, now_ms=now_ms) if token else ANONYMOUS
        if user is None:
            return refusal("Unauthorized", "Unauthorized", 401)
        request = Request.of(asked.method, asked.target, asked.headers, asked.body.encode())
        answer = self.api.answer(sent_by(user, self.inward(request)), now_ms=now_ms)
        if not isinstance(answer, Answer):
            return refusal("this simulation has no watches inside containers", "BadRequest", 400)
        text = self.outward(answer.body).decode(errors="replace")
        return HttpResponse(text, answer.status, answer.content_type, answer.headers)
