"""Choose the outputs that a generated notebook stores, so that it can be read before it runs.

They are the texts of questions and tasks, and stills of the pictures that answer no question, with
the sentences of walkthroughs. They contain no script and no widget. Everything else is dropped,
unless its output has the metadata `MARK`.

A chart has the same bytes with the locked version of matplotlib and, in Chinese, the same font.
"""

import base64
import re
from collections.abc import Mapping
from html import escape
from typing import Any

from k8sedu.course.source import Section, Source
from k8sedu.course.steps.card import text_of
from k8sedu.course.steps.forms import Form, form_of, html, restore_latex
from k8sedu.course.steps.markup import parts
from k8sedu.language import Words
from k8sedu.markup.notebook import Notebook, join_text_field
from k8sedu.stage.rendering.alternatives import read_alternative

type Output = dict[str, Any]
MARK = {"k8sedu": {"preview": True}}
QUESTION = Words("Question", "问题")
TASK = Words("Task", "任务")
FOLD = 'class="k8sedu-fold"'
"""In a run for a page, this output comes before everything that `reveal` shows."""
PROMPT_CLASS = "k8sedu-posed"
START = Words(
    "<strong>To start this lesson, choose Run All</strong> (JupyterLab: in the Run menu;"
    " VS Code: in the toolbar). Do this again whenever you reopen it.",
    "<strong>要开始本课，请选择“全部运行”（Run All）</strong>：JupyterLab 中在“运行”菜单里，"
    "VS Code 中在工具栏上。每次重新打开本课，都要再运行一次。",
)


def start_advice(language: str) -> Output:
    """Return the output of a lesson's first cell. The extension hides it, and a run removes it."""
    advice = START.in_(language)
    return _make_output(f'<blockquote class="k8sedu-start">{advice}</blockquote>', text_of(advice))


def stills(lesson: Source, ran: Notebook) -> dict[str, list[Output]]:
    """Return the id of each cell → the pictures that it may store."""
    cells = {cell.id: cell for cell in ran.cells}
    stills_by_cell = {}
    is_question_open = False
    for section in lesson.sections:
        outputs = cells[section.id].outputs
        fold_index = next(
            (index for index, output in enumerate(outputs) if FOLD in _read_html(output)), None
        )
        # The experiment between a question and its answer could give the answer away.
        allowed = () if is_question_open else outputs[:fold_index]
        if re.search(r"\bserve\(", section.code):
            allowed = ()  # a served cluster runs in real time, so its picture varies
        stills_by_cell[section.id] = [still for still in map(extract_still, allowed) if still]
        is_asked = "ask" in section.calls and not re.search(r"\bon=", section.code)
        is_question_open = (is_question_open or is_asked) and fold_index is None
    return stills_by_cell


def stored_stills(notebook: Notebook) -> dict[str, list[Output]]:
    """Return the id of each cell → the pictures that a generated notebook stores."""
    return {
        cell.id: [
            dict(output)
            for output in cell.outputs
            if _is_marked(output) and PROMPT_CLASS not in _read_html(output)
        ]
        for cell in notebook.cells
    }


def render_prompt(lesson: Source, section: Section, language: str) -> list[Output]:
    """Return the question or the task of a section, without replies, hints and answers."""
    if not section.calls & {"ask", "task"} or not section.texts:
        return []
    parsed = parts(lesson.text(section, language))
    if "task" in section.calls:
        title = TASK
        content = html(parsed.body)
    else:
        form = form_of(parsed)
        title = QUESTION
        content = form["text"] + _render_choices(form)
    if "values=" in section.code:  # only a run has these values
        content = re.sub(r"\{\w+\}", "…", content)
    head = f"<p><strong>{title.in_(language)}</strong></p>"
    # Jupyter removes MathML from an untrusted notebook, but it typesets LaTeX.
    page = f'<blockquote class="{PROMPT_CLASS}">{head}\n{restore_latex(content)}</blockquote>'
    output = _make_output(page, text_of(content))
    if title is QUESTION:  # `k8sedu lab` holds back what follows, even before the lesson runs
        output["metadata"] = {"k8sedu": {**MARK["k8sedu"], "waits": True}}
    return [output]


def _render_choices(form: Form) -> str:
    labels = [choice["label"] for choice in form.get("choices", ())]
    if form["type"] == "order":
        labels = [labels[index] for index in form["shown"]]
    if form["type"] == "rows":
        labels = [f"{row['label']}: {' · '.join(form['places'])}" for row in form["rows"]]
    items = "".join(f"\n<li>{label}</li>" for label in labels)
    return f"\n<ul>{items}</ul>" if items else ""


def extract_still(output: Mapping[str, Any]) -> Output | None:
    """Return the picture of an output as an image that every viewer shows, if it has one."""
    data = output.get("data", {})
    if _is_marked(output):
        return _make_output(_read_html(output), join_text_field(data.get("text/plain", "")))
    picture = join_text_field(data.get("image/svg+xml", ""))
    if not picture:
        return None
    alt_text = read_alternative(picture)
    if not picture.startswith("<svg"):  # a chart begins with an XML declaration
        alt_text = output.get("metadata", {}).get("image/svg+xml", {}).get("alt", alt_text)
    # JupyterLab shows an SVG output only in a trusted notebook, but an <img> in every notebook.
    encoded = base64.b64encode(picture.encode()).decode()
    page = f'<img alt="{escape(alt_text)}" src="data:image/svg+xml;base64,{encoded}">'
    summary, *sentences = join_text_field(data.get("text/plain", "")).split("\n- ")
    if sentences and summary.startswith("Player("):  # a walkthrough
        items = "".join(f"\n<li>{escape(sentence, quote=False)}</li>" for sentence in sentences)
        return _make_output(f"{page}\n<ol>{items}</ol>", "\n".join(sentences))
    return _make_output(page, alt_text)


def _is_marked(output: Mapping[str, Any]) -> bool:
    return bool(output.get("metadata", {}).get("k8sedu", {}).get("preview"))


def _read_html(output: Mapping[str, Any]) -> str:
    return join_text_field(output.get("data", {}).get("text/html", ""))


def _make_output(page: str, text: str) -> Output:
    by_mime_type = {"text/html": page, "text/plain": text}
    data = {kind: content.splitlines(keepends=True) for kind, content in by_mime_type.items()}
    return {"data": data, "metadata": MARK, "output_type": "display_data"}
