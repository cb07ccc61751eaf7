"""Evaluates a Go template with a value.

`dot` is the current value, which a template writes as `.`; `range` and `with` set it for their
body. The variable `$` is the value with which the template began. A "show" block prints a value,
as `{{.name}}` does. An operand of the kind "word" is a function, and `said` is its source text.

Source: text/template (exec.go) of Go; kubernetes,
staging/src/k8s.io/cli-runtime/pkg/printers/template.go.
"""

import json
from collections import ChainMap
from collections.abc import Iterable, Mapping
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import go_text
from k8sedu.kube.kubectl.go_template.functions import FUNCTIONS, FunctionError
from k8sedu.kube.kubectl.go_template.reading import Block, Operand, Pipeline, Reader, TemplateError

type Variables = ChainMap[str, Any]
"""The variables of a block, followed by those of the enclosing blocks."""
NOTHING = "<no value>"


class UndefinedError(TemplateError):
    """An undeclared variable; Go reports it before the template runs."""


class LeaveError(K8sEduError, ValueError):
    """Raised by `{{break}}` or `{{continue}}` to end an iteration of a range."""

    def __init__(self, text: str, *, goes_on: bool) -> None:
        super().__init__(text)
        self.text = text
        """The output of the iteration so far."""
        self.goes_on = goes_on
        """True for `continue`, and False for `break`."""


def fill(template: str, value: Any) -> str:
    """Evaluate a template with a value.

    >>> pods = {"items": [{"name": "a", "ports": [80]}, {"name": "b"}]}
    >>> fill(
    ...     "{{range .items}}{{.name}}{{with .ports}}:{{index . 0}}{{end}} {{end}}"
    ...     "{{len .items}} {{.nosuch}}",
    ...     pods,
    ... )
    'a:80 b 2 <no value>'

    Raises:
        TemplateError: the template has a syntax error, or does not match the value.
    """
    try:
        blocks = Reader(template).blocks()
    except TemplateError as error:
        raise TemplateError(f"error parsing template {template}, {error}") from None
    filler = Filler(
        template,
        {block.text: block.inside for block in blocks if block.kind in {"define", "block"}},
    )
    try:
        return filler.text(blocks, value, ChainMap({"$": value}))
    except UndefinedError as error:
        raise TemplateError(f"error parsing template {template}, {error}") from None
    except TemplateError as error:
        quoted = json.dumps(template, ensure_ascii=False)[1:-1]
        raise TemplateError(f'error executing template "{quoted}": {error}') from None


class Filler:
    """Evaluates the tree of a template; a variable is valid until the end of the block that
    declares it.
    """

    def __init__(self, template: str, defined: Mapping[str, tuple[Block, ...]]) -> None:
        self.template = template
        self.defined = defined
        """The name of a template from `define` or `block` → its body."""

    def text(self, blocks: Iterable[Block], dot: Any, variables: Variables) -> str:
        """Evaluate the blocks and return their output."""
        text = ""
        for block in blocks:
            try:
                text += self._render_block(block, dot, variables)
            except LeaveError as leave:
                # Pass the output so far up to the enclosing range.
                raise LeaveError(text + leave.text, goes_on=leave.goes_on) from None
        return text

    def _render_block(self, block: Block, dot: Any, variables: Variables) -> str:
        if block.kind == "text":
            return block.text
        if block.kind in {"break", "continue"}:
            raise LeaveError("", goes_on=block.kind == "continue")
        if block.kind in {"define", "template", "block"}:
            # `define` declares a named template, `template` calls one, and `block` does both.
            value = self.value(block.pipeline, dot, variables) if block.pipeline.commands else None
            if block.text not in self.defined:
                raise TemplateError(f'template: output: template "{block.text}" not defined')
            return (
                ""
                if block.kind == "define"
                else self.text(self.defined[block.text], value, ChainMap({"$": value}))
            )
        scope = variables.new_child() if block.kind != "show" else variables
        value = self.value(block.pipeline, dot, scope)
        if block.kind == "show":
            if block.pipeline.variables:  # an assignment prints nothing
                return ""
            return NOTHING if value is None else go_text(value)
        if block.kind == "range" and value:
            return self._render_range(block, value, scope)
        if not value:
            return self.text(block.otherwise, dot, scope)
        return self.text(block.inside, value if block.kind == "with" else dot, scope)

    def _render_range(self, block: Block, value: Any, variables: Variables) -> str:
        """Evaluate the body of a range for each item, and return the output; a map is sorted by its
        keys.
        """
        items = (
            [(key, value[key]) for key in sorted(value)]
            if isinstance(value, Mapping)
            else list(enumerate(_to_iterable(value)))
        )
        text = ""
        names = block.pipeline.variables
        for key, item in items:
            bound = (item,) if len(names) == 1 else (key, item)
            scope = variables.new_child(dict(zip(names, bound, strict=False)))
            try:
                text += self.text(block.inside, item, scope)
            except LeaveError as leave:
                text += leave.text
                if not leave.goes_on:
                    break
        return text

    def value(self, pipeline: Pipeline, dot: Any, variables: Variables) -> Any:
        """Return the value of a pipeline, and store it in the pipeline's variables."""
        # The value of each command becomes the last argument of the next one.
        piped: tuple[Any, ...] = ()
        for command in pipeline.commands:
            piped = (self._evaluate_command(command, piped, dot, variables),)
        for name in pipeline.variables:
            # `:=` declares in the innermost scope. `=` assigns where the variable was declared.
            target_scope = (
                variables.maps[0]
                if pipeline.declares
                else next((scope for scope in variables.maps if name in scope), variables.maps[0])
            )
            target_scope[name] = piped[0]
        return piped[0]

    def _evaluate_command(
        self, command: tuple[Operand, ...], piped: tuple[Any, ...], dot: Any, variables: Variables
    ) -> Any:
        first, *arguments = command
        if first.said == "nil" and not arguments:
            raise self._execution_error(first, "nil is not a command")
        if first.kind != "word":
            if arguments or piped:
                raise self._execution_error(
                    first, f"can't give argument to non-function {first.said}"
                )
            return self._evaluate_operand(first, dot, variables)
        values: list[Any] = []
        for operand in arguments:
            values.append(self._evaluate_operand(operand, dot, variables))
            deciding_value = first.value == "or"  # `or` stops at true, `and` at false
            if first.value in {"and", "or"} and bool(values[-1]) == deciding_value:
                return values[-1]  # the others are not evaluated
        try:
            return FUNCTIONS[first.value](*values, *piped)
        except FunctionError as error:
            raise self._execution_error(
                first._replace(said=" ".join(word.said for word in command)), str(error)
            ) from None
        except TypeError:
            reason = f"wrong number of args for {first.value}: got {len(values) + len(piped)}"
            raise self._execution_error(first, reason) from None

    def _evaluate_operand(self, operand: Operand, dot: Any, variables: Variables) -> Any:
        if operand.kind in {"text", "number"}:
            return operand.value
        if operand.kind == "word":
            return self._evaluate_command((operand,), (), dot, variables)
        if operand.kind == "variable" and operand.value not in variables:
            line = self.template.count("\n", 0, operand.place) + 1
            raise UndefinedError(f'template: output:{line}: undefined variable "{operand.value}"')
        value = variables[operand.value] if operand.kind == "variable" else dot
        if operand.kind == "sign":  # a pipeline in parentheses
            value = self.value(operand.value, dot, variables)
        for name in operand.fields:
            if value is not None and not isinstance(value, Mapping):
                raise self._execution_error(
                    operand, f"can't evaluate field {name} in type interface {{}}"
                )
            value = value.get(name) if value is not None else None
        return value

    def _execution_error(self, operand: Operand, reason: str) -> TemplateError:
        lines = self.template[: operand.place].split("\n")
        line = len(lines)
        column = len(lines[-1])
        return TemplateError(
            f'template: output:{line}:{column}: executing "output" at <{operand.said}>: {reason}'
        )


def _to_iterable(value: Any) -> Iterable[Any]:
    return range(value) if isinstance(value, int) else value
