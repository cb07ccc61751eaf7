"""Input fields for predictions in a notebook: plain ipywidgets, with a widget for each kind of
answer.

The question is shown as HTML that changes with the answer, so JupyterLab saves the answer with the
notebook. The control below the question works as long as the kernel is running.

Left out: dragging. To order the choices, select them one after the other, which also works with a
keyboard.
"""

from typing import Any

from ipywidgets import Button, HBox, Layout, RadioButtons, Text, Textarea, VBox

from k8sedu.course.steps.predictions import Prediction, display, show_live
from k8sedu.language import Words
from k8sedu.stage.widgets.front_end import IPYWIDGETS, extension_check
from k8sedu.stage.widgets.player import view_of

WIDE = {"width": "auto"}
AGAIN = Words("start again", "重新排序")
PLACEHOLDERS = {"number": Words("a number", "一个数"), "words": Words("your answer", "你的答案")}
NO_NUMBER = Words("This is not a number. Enter one, such as 120.", "这不是数；请写成 120 这样。")


def ask(prediction: Prediction) -> None:
    """Show the question, and the control that answers it."""
    show_live(prediction, prediction, extension_check(IPYWIDGETS))
    builders = {
        "choice": _build_choice_input,
        "order": _build_order_input,
        "number": _build_number_input,
        "words": _build_text_input,
    }
    build_input = builders[prediction.question.kind]
    control = VBox([build_input(prediction)])
    display(view_of(control), raw=True)


def _build_choice_input(prediction: Prediction) -> RadioButtons:
    options = [(choice.in_(), choice.en) for choice in prediction.question.choices]
    control = RadioButtons(
        options=options, value=prediction.answer, layout=Layout(width="max-content")
    )
    control.observe(lambda change: _set_answer(prediction, change["new"]), "value")
    return control


def _set_answer(prediction: Prediction, answer: Any) -> None:
    prediction.answer = answer


def _build_text_input(prediction: Prediction) -> Textarea:
    hint = PLACEHOLDERS["words"].in_()
    control = Textarea(
        value=prediction.answer or "",
        placeholder=hint,
        continuous_update=False,
        layout=Layout(width="36em"),
    )
    control.observe(lambda change: _set_answer(prediction, change["new"].strip() or None), "value")
    return control


def _build_number_input(prediction: Prediction) -> HBox:
    unit = prediction.question.unit
    value = "" if prediction.answer is None else f"{prediction.answer:g}"
    control = Text(
        value=value,
        placeholder=PLACEHOLDERS["number"].in_(),
        continuous_update=False,
        layout=Layout(width="9em"),
    )
    remark = Button(
        description=unit, disabled=True, layout=WIDE, style={"button_color": "transparent"}
    )

    def on_change(change: dict[str, Any]) -> None:
        number = number_of(change["new"])
        is_wrong = number is None and bool(change["new"].strip())
        remark.description = NO_NUMBER.in_() if is_wrong else unit
        prediction.answer = number

    control.observe(on_change, "value")
    return HBox([control, remark])


def number_of(text: str) -> float | None:
    """Return the number that a person typed, or None if the text is not a number.

    >>> number_of("1,300"), number_of("a few")
    (1300.0, None)
    """
    try:
        number = float(text.replace(",", "").replace("，", "").strip())
    except ValueError:
        return None
    return number if abs(number) < float("inf") else None


def _build_order_input(prediction: Prediction) -> HBox:
    """Show a button for each choice. The choice that is clicked first becomes the first in the
    order.
    """
    chosen = list(prediction.answer) if isinstance(prediction.answer, tuple) else []
    buttons = {choice.en: Button(layout=WIDE) for choice in prediction.question.choices}
    reset_button = Button(description=AGAIN.in_(), icon="undo", layout=WIDE)

    def refresh() -> None:
        for choice in prediction.question.choices:
            button = buttons[choice.en]
            rank = chosen.index(choice.en) + 1 if choice.en in chosen else 0
            button.description = f"{rank}. {choice.in_()}" if rank else choice.in_()
            button.disabled = bool(rank)

    def pick(name: str) -> None:
        chosen.append(name)
        refresh()
        if len(chosen) == len(buttons):
            prediction.answer = tuple(chosen)

    def reset(_: Button) -> None:
        chosen.clear()
        refresh()
        prediction.answer = None

    for name, button in buttons.items():
        button.on_click(lambda _, name=name: pick(name))
    reset_button.on_click(reset)
    refresh()
    return HBox([*buttons.values(), reset_button], layout=Layout(flex_flow="row wrap"))
