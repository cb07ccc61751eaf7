"""The reader of settings, which serves every `simulate`.

A model declares a rule for each of its settings. The reader converts NumPy's values and times with
a unit, applies the rules, and warns about a likely slip or a setting that cannot take effect. A
bare number has the unit in its setting's name.

Left out: checks that involve several settings or a script. Each model has its own.
"""

import math
import re
from annotationlib import Format
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cache, wraps
from inspect import signature
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError, warn_user
from k8sedu.host.memory_guard import limit_run_memory
from k8sedu.language import join_with_and
from k8sedu.limits import check_numbers
from k8sedu.loading.suggestions import did_you_mean, expected
from k8sedu.sim.grammar import TIME, FaultError, parse_time
from k8sedu.sim.other_models import list_calls_with
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.scalars import to_plain
from k8sedu.trace.violations import warn_of_violation

type Rule = Callable[[str, Any], Any]
"""`(name, value) -> plain value`; raises a SimulationError if the value is not valid."""

_UNIT = re.compile(r"(?<!_per)_(us|ms|s|seconds)(?:_min|_max)?$")
"""The unit in a setting's name, as in `ttl_s` or `delay_ms_max`; `writes_per_s` is not a time."""
_UNITS_US = {"us": 1, "ms": 1_000, "s": 1_000_000, "seconds": 1_000_000}
_LINE_TIME = re.compile(rf"(?:^|;)\s*at\s+({TIME.pattern})\s(?!\w*time)", re.MULTILINE)
"""The time of a line, for the warning that `at 2` probably means seconds. Lines about timers, such
as `at 1 timeout n1`, do not match, because they often do mean milliseconds.
"""
_SAME_SETTINGS = (("nodes", "size", "machines"), ("scorer", "strategy", "profile"))
"""What the models call one setting, for the suggestion in an error."""
_WRAPPERS = (__name__, "k8sedu.loading.")
"""The modules that a warning skips, so that it points at the user's own line."""


class SimulationError(K8sEduError, ValueError):
    """Raised if the parameters of a run are not valid."""


class UnknownParameterError(SimulationError, TypeError):
    """A run has no parameter with this name. For `_replace`, programs expect a TypeError."""


class SettingWarning(UserWarning):
    """A setting has no effect, or is probably not what the user meant."""


def expect(holds: bool, met: str, expected: str) -> None:  # noqa: FBT001  # reads as a sentence
    """Raise a SimulationError unless a condition holds. `met` says what was found instead."""
    if not holds:
        raise SimulationError(f"{met}, expected {expected}.")


# -- values ----------------------------------------------------------------------------------------


def read_value(name: str, value: Any) -> Any:
    """Return a value, or a group of them, as plain ones. A time gets the unit in its name.

    >>> read_value("delay_ms", ("500us", "0.2s")), read_value("ttl_s", "2m")
    ((0.5, 200), 120)
    """
    value = to_plain(value)
    if isinstance(value, str):
        return _read_time(name, value)
    if isinstance(value, tuple) and hasattr(value, "_fields"):
        return type(value)(*map(read_value, value._fields, value, strict=False))
    if type(value) in (tuple, list):
        return type(value)(read_value(name, item) for item in value)
    if type(value) in (dict, Frozen):
        # The keys are the user's own, so they name no unit.
        return type(value)({key: read_value(name, item) for key, item in value.items()})
    return value


@cache
def _unit_us(name: str) -> int:
    """Return the unit of a setting in microseconds; 0 if the setting is not a time."""
    unit = _UNIT.search(name)
    if unit is None:
        return 1_000 if name == "duration" else 0
    return _UNITS_US[unit[1]]


def _read_time(name: str, text: str) -> Any:
    unit_us = _unit_us(name)
    if not unit_us:
        return text
    with suppress(FaultError):
        time_us = parse_time(text.strip(), unit_us=unit_us)
        # A trace stores 2000 and 2000.0 differently, and "2s" must give the same run as 2000.
        return time_us / unit_us if time_us % unit_us else time_us // unit_us
    raise SimulationError(f"{name} is {short(text)}, expected a number, or a time such as '1.5s'.")


def _restore_integer(value: Any, plain: Any) -> Any:
    """Return NumPy's 3.0 as 3: `linspace` and a row of a DataFrame turn integers into floats."""
    is_whole = hasattr(value, "dtype") and isinstance(plain, float) and plain.is_integer()
    return int(plain) if is_whole else plain


def round_ms(time_ms: float) -> float:
    """Round a time such as `linspace`'s 33.33 to milliseconds, unless it is too short for that."""
    is_near = time_ms >= 10 or math.isclose(time_ms, round(time_ms), rel_tol=0.01)
    return round(time_ms) if is_near else time_ms


# -- rules -----------------------------------------------------------------------------------------


def number(least: float = 0, most: float = math.inf, *, is_whole: bool = False) -> Rule:
    """Return the rule for a number or a time in this range."""
    bounds = f"{least} or more" if most == math.inf else f"{least} to {most}"
    expectation = "a whole number" if is_whole else "a number"

    def read(name: str, value: Any) -> Any:
        plain = _restore_integer(value, real(name, value, wanted=expectation))
        if is_whole and _unit_us(name) == 1_000:
            plain = round_ms(plain)
        expect(not is_whole or plain == int(plain), f"{name} is {plain}", expectation)
        expect(least <= plain <= most, f"{name} is {plain}", bounds)
        return int(plain) if is_whole else plain

    return read


def whole_number_rule(least: float = 0, most: float = math.inf) -> Rule:
    """Return the rule for a whole number in this range.

    >>> whole_number_rule(1, 9)("size", 3.0)
    3
    """
    return number(least, most, is_whole=True)


def positive(name: str, value: Any) -> Any:
    """The rule for a number or a time above 0."""
    plain = number(-math.inf)(name, value)
    expect(plain > 0, f"{name} is {plain}", "a positive number")
    return plain


def real(name: str, value: Any, *, wanted: str = "a number") -> Any:
    """The rule for any finite number or time. A float stays one."""
    plain = read_value(name, value)
    check_numbers(**{name: plain})
    is_number = isinstance(plain, int | float) and not isinstance(plain, bool)
    expect(is_number, f"{name} is {short(value)}", wanted)
    return plain


def span(end: Rule, *, is_pair: bool = False) -> Rule:
    """Return the rule for a minimum and a maximum, or one number; `is_pair` repeats that number."""

    def read(name: str, value: Any) -> Any:
        if not isinstance(to_plain(value), tuple | list):
            only_value = end(name, value)
            return (only_value, only_value) if is_pair else only_value
        ends = tuple(end(name, bound) for bound in value)
        is_valid = len(ends) == 2 and ends[0] <= ends[1]
        expect(is_valid, f"{name} is {short(ends)}", "a time, or two with the shorter one first")
        return ends

    return read


def switch(name: str, value: Any) -> bool:
    """The rule for True or False."""
    plain = to_plain(value)
    is_valid = isinstance(plain, int | float) and plain in (0, 1)
    expect(is_valid, f"{name} is {short(value)}", "True or False")
    return bool(plain)


def choice(names: Collection[Any]) -> Rule:
    """Return the rule for one of these values."""

    def read(name: str, value: Any) -> Any:
        options_text = ", ".join(str(option) for option in names if option != "")
        plain = to_plain(value)
        is_valid = isinstance(plain, str | int | float) and plain in names
        expect(is_valid, f"{name} is {short(plain)}", f"one of {options_text}")
        # Return the option itself, since an equal value may have another type, as 3.0 does.
        return next(option for option in names if option == plain)

    return read


def instance(kind: type) -> Rule:
    """Return the rule for a value of this class, such as a group of settings."""

    def read(name: str, value: Any) -> Any:
        plain = read_value(name, value)
        check_numbers(**{name: plain})
        expectation = f"a value of type {kind.__name__}"
        expect(isinstance(plain, kind), f"{name} is {short(value)}", expectation)
        return plain

    return read


def group_of(rule: Rule) -> Rule:
    """Return the rule for a list of values, each of which follows this rule."""

    def read(name: str, value: Any) -> Any:
        plain = to_plain(value)
        is_group = isinstance(plain, Iterable) and not isinstance(plain, str)
        expect(is_group, f"{name} is {short(value)}", "a list")
        return tuple(rule(f"an item of {name}", item) for item in plain)

    return read


def read_seed(name: str, value: Any) -> Any:
    """The rule for a seed, which may also be a text, a float, a tuple or None."""
    plain = _restore_integer(value, to_plain(value))
    check_numbers(**{name: plain})
    is_valid = isinstance(plain, int | float | str | tuple | None)
    expect(is_valid, f"{name} is {short(value)}", "a whole number")
    return read_value(name, plain)


# -- the reader ------------------------------------------------------------------------------------


class Need(NamedTuple):
    """What some settings need in order to take effect."""

    names: str
    """The settings, separated by spaces. `clients.ttl_s` is a field of a group."""
    is_met: Callable[[Trace, Mapping[str, Any]], object]
    """`(run, arguments of simulate)`"""
    otherwise: str
    """The end of the sentence "It has no effect, because …"."""


class Reader:
    """The settings of one model.

    >>> Reader(SimulationError, size=whole_number_rule(1), grace_ms=whole_number_rule()).read(
    ...     {"grace_ms": "2s"}
    ... )
    {'grace_ms': 2000}
    """

    def __init__(self, error: type[K8sEduError], /, **rules: Rule) -> None:
        """Report mistakes as this error. All models share the rules for `seed` and `frames`."""
        self.error = error
        self.rules = {"seed": read_seed, "frames": switch, **rules}

    def read(self, given: Mapping[str, Any], defaults: Mapping[str, Any] = Frozen()) -> Any:
        """Return the settings as plain, checked values. Those without a rule stay as they are, and
        so does a default itself, such as None.
        """
        values = dict(given)
        try:
            for name, value in given.items():
                if name in self.rules and not (name in defaults and value is defaults[name]):
                    values[name] = self.rules[name](name, value)
        except SimulationError as error:
            raise self.error(str(error)) from None
        return values

    def read_group[GroupT](self, group: GroupT) -> GroupT:
        """Return a named tuple of settings with plain, checked values."""
        fields: Any = group
        return type(group)(**self.read(fields._asdict(), fields._field_defaults))

    def serves[**P](
        self, *needs: Need, more: Mapping[str, Any] = Frozen(), short_ms: float = 0
    ) -> Callable[[Callable[P, Trace]], Callable[P, Trace]]:
        """Read the keywords of a `simulate` before it runs; a decorator.

        The hints of a `simulate` say what a caller may pass, such as a `Duration`. Its body gets
        plain numbers, and uses `cast` where a type checker needs to know that.

        Args:
            needs: what some settings need in order to take effect.
            more: the settings that its `**settings` accepts, with their defaults.
            short_ms: a bare `duration` below this was probably meant in seconds, and so was a
                script whose times are all below a tenth of it.
        """

        def decorate(simulate: Callable[P, Trace]) -> Callable[P, Trace]:
            parameters = signature(simulate, annotation_format=Format.STRING).parameters.values()
            defaults = {p.name: p.default for p in parameters if p.kind != p.VAR_KEYWORD}
            defaults = {**more, **defaults}
            positional = [p.name for p in parameters if p.kind == p.POSITIONAL_OR_KEYWORD]

            @wraps(simulate)
            def read_and_run(*args: P.args, **kwargs: P.kwargs) -> Trace:
                for name in kwargs:
                    if name not in defaults:
                        sentence = f"unknown setting {name!r}{_advise_on_setting(name, defaults)}"
                        raise _create_unknown_error(self.error, sentence)
                values = self.read(kwargs, defaults)
                arguments = dict(zip(positional, args, strict=False)) | values
                # A duration that has been read no longer shows whether it had a unit.
                as_written = arguments | {"duration": kwargs.get("duration")}
                for sentence in _find_likely_mistakes(as_written, short_ms):
                    warn_user(sentence, SettingWarning, through=_WRAPPERS)
                with limit_run_memory():
                    run = simulate(*args, **values)
                for sentence in _find_unused(run, needs, arguments, defaults):
                    warn_user(sentence, SettingWarning, through=_WRAPPERS)
                warn_of_violation(run[-1])
                return run

            vars(read_and_run)["settings"] = tuple(defaults)  # for the errors of other models
            return read_and_run

        return decorate


def _advise_on_setting(name: str, known: Collection[str]) -> str:
    """Return the end of the error for an unknown setting, which may be another model's."""
    counterparts = (other for names in _SAME_SETTINGS if name in names for other in names)
    if counterpart := next((other for other in counterparts if other in known), ""):
        return f"; did you mean {counterpart!r}?"
    if calls := list_calls_with(name):
        owners = f", which belongs to {join_with_and(calls).en}"
        return owners + did_you_mean(name, known)
    return expected(name, known)


def _create_unknown_error(model_error: type[K8sEduError], sentence: str) -> K8sEduError:
    """Return an UnknownParameterError that is also the model's own error, as programs expect."""
    if issubclass(UnknownParameterError, model_error):
        return UnknownParameterError(sentence)
    # Pickle cannot import a class that is created here, so it calls this function again.
    members = {"__reduce__": lambda _: (_create_unknown_error, (model_error, sentence))}
    error_class = type("UnknownParameterError", (UnknownParameterError, model_error), members)
    error: K8sEduError = error_class(sentence)
    return error


def _find_likely_mistakes(arguments: Mapping[str, Any], short_ms: float) -> Iterator[str]:
    """Yield a sentence for each valid argument that probably means something else."""
    seed = arguments.get("seed", 0)
    if seed is None:
        yield "seed=None is one fixed seed, not a random one; pass a number for each run."
    elif isinstance(seed, float) and seed.is_integer():
        yield f"seed={seed} gives another run than seed={seed:.0f}; pass an int."
    duration = to_plain(arguments.get("duration"))
    if isinstance(duration, int | float) and 0 < duration < short_ms:
        yield f"duration={duration:g} means {duration:g} ms; for seconds, write '{duration:g}s'."
    scripts = [arguments.get(name) for name in ("script", "workload", "manifests")]
    lines = [line for script in scripts for line in (script if type(script) is list else [script])]
    text = "\n".join(line for line in lines if isinstance(line, str))
    times = [match[1] for match in _LINE_TIME.finditer(text)]
    # An author who writes a unit anywhere knows about units.
    if times and all(time.replace(".", "").isdecimal() for time in times):
        last = max(times, key=float)
        if 0 < float(last) < short_ms / 10:
            yield f"'at {last}' means {last} ms; for seconds, write 'at {last}s'."


def _find_unused(
    run: Trace, needs: Iterable[Need], arguments: Mapping[str, Any], defaults: Mapping[str, Any]
) -> Iterator[str]:
    """Yield a sentence for each setting that the user has changed in vain."""
    reported = set()
    for need in needs:
        for name in need.names.split():
            needs_check = name not in reported and _is_changed(name, arguments, defaults)
            if needs_check and not need.is_met(run, {**defaults, **arguments}):
                reported.add(name)
                yield f"{name}= has no effect, because {need.otherwise}."


def _is_changed(name: str, arguments: Mapping[str, Any], defaults: Mapping[str, Any]) -> bool:
    group, _, field = name.rpartition(".")
    if hasattr(arguments.get(group), "_asdict"):
        return _is_changed(field, arguments[group]._asdict(), arguments[group]._field_defaults)
    return name in arguments and arguments[name] != defaults.get(name)
