"""Make a class of settings easy to explore: `help` explains each field, and a misspelled field gets
a suggestion.

A settings class describes its fields in the `Attributes:` section of its docstring. A string below
a field would not do, because Python discards it and `help` cannot show it.
"""

from collections.abc import Callable, Collection

from k8sedu.loading.suggestions import suggests_keywords


def field_docs(cls: type) -> dict[str, str]:
    """Return the description of each field, from the docstring of a class.

    >>> from k8sedu.raft import Config
    >>> field_docs(Config)["heartbeat_ticks"]
    "Interval of the leader's heartbeats."
    """
    section = (cls.__doc__ or "").partition("Attributes:\n")[2].partition("\n\n")[0]
    margin = len(section) - len(section.lstrip())
    docs: dict[str, str] = {}
    name = ""
    for line in section.rstrip().splitlines():
        if line[margin] == " ":
            docs[name] += f" {line.strip()}"
        else:
            name, _, text = line.strip().partition(": ")
            docs[name] = text
    return docs


def documents_fields[ClassT: type](cls: ClassT) -> ClassT:
    """Give each field of a named tuple its description, in place of "Alias for field number 3"; a
    decorator. Use it for classes that a run creates by the thousand, since it costs them nothing.
    """
    if issubclass(cls, tuple):
        for name, text in field_docs(cls).items():
            getattr(cls, name).__doc__ = text
    return cls


def documents_settings[FunctionT: Callable[..., object]](
    cls: type, *, without: Collection[str] = ()
) -> Callable[[FunctionT], FunctionT]:
    """Add the fields of a class to a function's `Args:`, unless they are there; a decorator.
    `without` names the fields that the function does not take.
    """

    def decorate(function: FunctionT) -> FunctionT:
        from textwrap import fill  # here, because `import k8sedu` must stay fast

        summary, heading, rest = (function.__doc__ or "").partition("Args:\n")
        arguments, blank, ending = rest.partition("\n\n")
        margin = arguments.removesuffix(arguments.lstrip())
        entries = [
            fill(f"{name}: {text}", 100, initial_indent=margin, subsequent_indent=f"{margin}    ")
            for name, text in field_docs(cls).items()
            if name not in without and f"{margin}{name}: " not in arguments
        ]
        function.__doc__ = summary + heading + "\n".join([arguments, *entries]) + blank + ending
        return function

    return decorate


def settings_class[ClassT: type](cls: ClassT) -> ClassT:
    """Document the fields of a class, and suggest the right field after a misspelled one; a
    decorator.
    """
    if issubclass(cls, tuple):
        cls.__new__ = staticmethod(suggests_keywords(cls.__new__))  # type: ignore[method-assign] # the class stays the same object
    else:
        cls.__init__ = suggests_keywords(cls.__init__)  # type: ignore[method-assign] # as above
    return documents_fields(cls)
