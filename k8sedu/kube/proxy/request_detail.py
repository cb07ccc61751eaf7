"""The detail of a `request` step, which stores its reason as a code and words it on demand."""

from collections.abc import Iterable, Iterator
from typing import Any

from k8sedu.kube.proxy.reasons import WalkReason
from k8sedu.trace import Frozen, Step


class RequestDetail(Frozen):
    """A detail in which you can also read `reason_en` and `reason_zh`.

    >>> detail = RequestDetail(reason_code="no_rule", reason_values={"destination": "10.0.0.1:80"})
    >>> detail.reason_en
    'no rule matches 10.0.0.1:80: the packet continues unchanged'
    """

    __slots__ = ()
    DERIVED_KEYS = ("reason_en", "reason_zh")
    """The table of steps has columns for these keys, but files and digests leave them out."""

    def __missing__(self, key: Any) -> str:  # type: ignore[override]  # unlike in Frozen, it can return
        if key not in self.DERIVED_KEYS:
            super().__missing__(key)
        code = self["reason_code"]
        # The code says what the rules did, and rules do not know whether their Pod is alive.
        if self.get("outcome") == "lost" and code in {"delivered", "masqueraded"}:
            code = "no_reply"
        reason = WalkReason.of(code, **self["reason_values"])
        return reason.in_(key.removeprefix("reason_"))

    def __contains__(self, key: object) -> bool:
        return super().__contains__(key) or key in self.DERIVED_KEYS

    def get(self, key: str, default: Any = None) -> Any:
        """Return a stored or derived value, or else the default."""
        return self[key] if key in self.DERIVED_KEYS else super().get(key, default)

    def __dir__(self) -> list[str]:
        return [*super().__dir__(), *self.DERIVED_KEYS]

    def __reduce__(self) -> tuple[type[Frozen], tuple[dict[str, Any]]]:
        return RequestDetail, (dict(self),)


def restore_requests(steps: Iterable[Step]) -> Iterator[Step]:
    """Yield the steps of a file, with a `RequestDetail` in each request and as each frame's `last`.

    Releases up to 0.7.0 stored the sentences, so their steps stay as they are.
    """
    last_request = None
    for step in steps:
        detail = step.detail
        frame = step.frame
        if "reason_code" in detail:
            detail = RequestDetail(detail)
            last_request = detail
        if frame and last_request:
            frame = frame.evolve(last=last_request)
        yield step._replace(detail=detail, frame=frame)
