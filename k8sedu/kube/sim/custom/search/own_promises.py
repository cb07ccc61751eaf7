"""Promises that a student writes: a function with the same arguments as the controller.

    def has_its_pods(shop, api):
        '''A Shop has `size` Pods.'''
        return len(api.list("Pod", owner=shop)) == shop["spec"]["size"]

The search calls it at the end of each run, once for each object of the controller's kind. The first
line of its docstring is the promise in words.
"""

from collections.abc import Callable
from typing import Any

from k8sedu.kube.api.errors import BadRequestError, NotFoundError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.controllers.custom.api import Api, as_received
from k8sedu.kube.controllers.custom.controller import ControllerError
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach, title
from k8sedu.kube.sim.custom.search.promises import Promise
from k8sedu.kube.sim.custom.search.runs import Outcome
from k8sedu.language import Words

type Predicate = Callable[[dict[str, Any], Api], object]


def make_custom_promise(predicate: Predicate) -> Promise:
    """Return a student's function as a promise.

    Raises:
        ControllerError: `predicate` is not a function.
    """
    if not callable(predicate):
        raise ControllerError(f"got the promise {predicate!r}, expected a function(object, api)")
    name = getattr(predicate, "__name__", "the promise")
    first_line = (predicate.__doc__ or "").strip().partition("\n")[0]
    description = first_line.rstrip(".。") or name

    def judge(outcome: Outcome, _: Baselines) -> Breach | None:
        final_state = FinalStateView(outcome)
        for api_object in outcome.objects:
            if not outcome.is_subject(api_object) or api_object.metadata.deletion_timestamp:
                continue
            reason = _explain_violation(
                predicate, api_object, Api(final_state, final_state, name).for_object(api_object)
            )
            if reason is not None:
                message = Words(
                    f"{title(api_object)} breaks the promise “{description}”{reason}",
                    f"{title(api_object)} 违反了承诺“{description}”{reason.rstrip('.')}。",
                )
                return Breach(name, message, -1)
        return None

    return Promise(Words(description, description), judge)


def _explain_violation(predicate: Predicate, api_object: ApiObject, api: Api) -> str | None:
    """Return the end of the sentence that reports a broken promise, or None if it holds."""
    try:
        holds = predicate(as_received(api_object), api)
    except NotFoundError as error:
        return f": {error}."
    except AssertionError as error:
        return f": {error}." if str(error) else "."
    except Exception as error:
        raise ControllerError(
            f"the promise {getattr(predicate, '__name__', predicate)!r} stopped with"
            f" {type(error).__name__}: {error}"
        ) from error
    # A predicate that uses `assert` returns None when it holds.
    return None if holds or holds is None else "."


class FinalStateView:
    """A read-only view of the cluster at the end of a run."""

    def __init__(self, outcome: Outcome) -> None:
        self._outcome = outcome

    @property
    def now_us(self) -> int:
        """The time in microseconds."""
        return self._outcome.end_us

    def kind(self, kind: str, version: str = "") -> type[ApiObject]:
        """Return the class of a kind."""
        return self._outcome.kind(kind, version)

    def find(self, cls: type[ApiObject], key: str) -> ApiObject | None:
        """Return the object with this key."""
        return next(
            (api_object for api_object in self.select(cls, lambda item: item.key == key)), None
        )

    def select(
        self, cls: type[ApiObject], is_wanted: Callable[[ApiObject], bool]
    ) -> list[ApiObject]:
        """Return the objects of a kind for which `is_wanted` returns true."""
        return list(filter(is_wanted, self._outcome.stored(cls)))

    def get(self, cls: type[ApiObject], name: str, namespace: str) -> ApiObject:
        """Return an object.

        Raises:
            NotFoundError: there is no such object.
        """
        api_object = self.find(cls, f"{namespace}/{name}" if namespace else name)
        if api_object is None:
            raise NotFoundError.of(cls, name)
        return api_object

    def __getattr__(self, name: str) -> Any:
        """Refuse every write."""
        raise BadRequestError(f"a promise cannot {name} objects, it can only read them")
