"""How the fields of a frame are declared, so that mypy finds a misspelled or renamed field.

At run time a frame is always a `Frozen`. Its declaration is a `TypedDict` if views read it with
brackets, and a `Protocol` if they read attributes. A new field goes into both the code that builds
the frame and the declaration; a test compares them on real runs.

Views get a frame from `frame_of(step)` beside its declaration. That function is `Step.expect_frame`
with a more exact type, so it costs no time and checks nothing at run time.

Left out: the `detail` of a step, whose fields depend on the kind of the step.
"""

from typing import get_type_hints


def meanings(declaration: type, *, without: type = object) -> dict[str, str]:
    """Return field → meaning for a declaration whose fields are `Annotated` with their meanings.

    Args:
        declaration: the type of a frame.
        without: a base class whose fields are left out.
    """
    fields = get_type_hints(declaration, include_extras=True)
    inherited = get_type_hints(without)
    return {name: hint.__metadata__[0] for name, hint in fields.items() if name not in inherited}
