"""The API for a function whose lines are counted; the lines of the API itself do not count."""

from collections.abc import Callable
from functools import wraps
from typing import Any

from k8sedu.host.endless_loops import LineLimit
from k8sedu.kube.controllers.custom.api import Api, Caches, Server


def _exempt_from_limit(method: Callable[..., Any]) -> Callable[..., Any]:
    """Return a method during which the limit does not count lines."""

    @wraps(method)
    def call(self: LimitedApi, *arguments: Any, **options: Any) -> Any:
        self.limit.pause()
        try:
            return method(self, *arguments, **options)
        finally:
            self.limit.resume()

    return call


class LimitedApi(Api):
    """The API for a function whose lines are counted."""

    def __init__(self, server: Server, caches: Caches, name: str, limit: LineLimit) -> None:
        super().__init__(server, caches, name)
        self.limit = limit

    get = _exempt_from_limit(Api.get)
    read = _exempt_from_limit(Api.read)
    list = _exempt_from_limit(Api.list)
    create = _exempt_from_limit(Api.create)
    update = _exempt_from_limit(Api.update)
    status = _exempt_from_limit(Api.status)
    delete = _exempt_from_limit(Api.delete)
    event = _exempt_from_limit(Api.event)
