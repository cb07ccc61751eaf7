from typing import Any

from matplotlib.figure import Figure

from k8sedu.language import language
from k8sedu.web.pages import kernel


class Formatter(dict[Any, Any]):
    """The formatter of a shell for one output type."""

    def for_type(self, kind: type, act: object) -> None:
        """Set the function that formats a type."""
        self[kind] = act


class Shell:
    """A shell with three output types."""

    class display_formatter:  # noqa: N801 (IPython's own name)
        """IPython's list of formatters."""

        formatters = {
            "image/svg+xml": Formatter(),
            "image/png": Formatter({Figure: "png"}),
            "text/html": Formatter(),
        }


def test_charts_have_one_form() -> None:
    """A figure is only output as SVG, without an additional PNG."""
    kernel.describe_charts(Shell)
    assert Shell.display_formatter.formatters["image/png"] == {}
    assert Shell.display_formatter.formatters["image/svg+xml"] == {
        Figure: kernel.render_svg_with_alt
    }


def test_no_language_changes_nothing(monkeypatch) -> None:
    """If a notebook is built without a language, the current setting is kept."""
    for store in (kernel.Memory, kernel.Progress):  # `speak` turns them off for the whole process
        monkeypatch.setattr(store, "is_on", True)
    language("zh")
    try:
        kernel.speak(None)
        assert language() == "zh"
        kernel.speak("en")
        assert language() == "en"
    finally:
        language("en")


def test_two_charts_are_described_together() -> None:
    """A figure with several charts is described by all their titles, each once."""
    figure = Figure()
    for place, title in ((211, "n1 leads"), (212, "n1 leads")):
        figure.add_subplot(place).set_title(title, loc="left")
    figure.suptitle("Elections")
    assert kernel.render_svg_with_alt(figure)[1] == {"alt": "Elections; n1 leads"}
