"""Memoization: the result of a function is stored with the value that it was computed from.

Thousands of Pods have the same spec, because they come from one template, and most writes change
only the status. Parts of an object are immutable, so everything derived from them (defaults,
errors, JSON) is constant, too. It is computed on first use, stored with the part, and freed
together with it. So the cache needs no eviction and is never outdated.

>>> from k8sedu.kube.api.objects import PodSpec
>>> asked = []
>>> @memoized
... def described(spec, word):
...     asked.append(word)
...     return f"{word} {spec.node_name}"
>>> spec = PodSpec(node_name="n1")
>>> (
...     described(spec, "on"),
...     described(spec, "on"),
...     described(spec.evolve(node_name="n2"), "on"),
...     len(asked),
... )
('on n1', 'on n1', 'on n2', 2)
"""

from collections.abc import Callable
from functools import wraps
from typing import Any

from k8sedu.kube.api.fields import Value


def memoized[ValueT: Value, *More, Answer](
    function: Callable[[ValueT, *More], Answer],
) -> Callable[[ValueT, *More], Answer]:
    """Memoize a function whose first argument is a part of an object. All other arguments must be
    hashable.

    The result must depend only on the arguments.
    """

    @wraps(function)
    def wrapper(value: Any, *arguments: *More) -> Answer:
        key = (function, arguments)
        try:
            cached: Answer = value.answers[key]
        except AttributeError:  # no result is stored yet
            object.__setattr__(value, "answers", {})
        except KeyError:
            pass
        else:
            return cached
        answer = value.answers[key] = function(value, *arguments)
        return answer

    return wrapper
