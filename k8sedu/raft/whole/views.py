"""Show the result of `check_server` in a notebook."""

from k8sedu.language import Words
from k8sedu.stage.widgets.player import Player, show_html
from k8sedu.stage.widgets.sentence import format_inline_code


def show(sentence: Words, explanation: Words, animation: Player | None) -> None:
    """Show a sentence and its explanation, above the animation if there is one."""
    html = f"<p><b>{format_inline_code(sentence.in_())}</b></p><p>{format_inline_code(explanation.in_())}</p>"
    show_html(html, f"{sentence.in_()}\n{explanation.in_()}".rstrip())
    if animation is not None:
        animation._ipython_display_()
