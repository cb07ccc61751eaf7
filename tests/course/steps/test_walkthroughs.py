"""A walkthrough in a lesson's source becomes an animation, a text in the notebook, and slides."""

import json
import subprocess
import sys

import pytest
from pptx import Presentation

from k8sedu import Say, Words
from k8sedu.course import source
from k8sedu.course.steps.walkthroughs import read_walkthrough
from k8sedu.publishing import generate
from k8sedu.stage.walkthroughs.sentences import WalkthroughError

LESSON = """<!-- text title -->
# Votes
<!-- zh -->
# 选票

<!-- text crash -->
## A crash

Step through it.
<!-- zh -->
## 崩溃

请逐步查看。

<!-- step election -->
```python
from k8sedu import raft

lessons.walkthrough(TEXT, raft.simulate("at 0 timeout n1; at 350 crash n1", size=3, duration=600))
```
<!-- en -->
- One server is the **leader**.
  at: 250ms
  show: servers
- {actor} <crashes>.
  at: crash
- Here is everything.
  at: end
  show: all
<!-- zh -->
- 其中一个是**领导者**。
- {actor} <崩溃>。
- 全貌如下。
"""
SENTENCES = ["One server is the leader.", "n1 <crashes>.", "Here is everything."]


@pytest.fixture
def path(tmp_path):
    (tmp_path / "votes.md").write_text(LESSON, encoding="utf-8")
    return tmp_path / "votes.md"


@pytest.mark.parametrize(
    "text",
    [
        "- It is\n  over: now.\n  at: put key=a\n  show: keys, leader",
        "\n    1. It is\n\tover: now.\n\n       At: put key=a; show: keys, leader\n",
        '* It is\n  over: now.\n  - at="put key=a"\n  - show：keys, leader',
    ],
)
def test_a_list_is_read_as_people_write_it(text):
    """A line break in Chinese is no space."""
    words = Words("It is\nover: now.", "结束了。")
    assert read_walkthrough(text, "- 结束\n  了。") == [
        Say(words, at="put key=a", show="keys, leader")
    ]


@pytest.mark.parametrize(
    ("texts", "message"),
    [
        (["Hello."], "expected '- ' before"),
        (["- A.\n  shows: keys"], "got 'shows: keys' below 'A.', expected at:, show:"),
        (["- A.\n  at: 1s\n  at: 2s"], "at most once"),
        (["- A.\n- B.", "- 甲。"], "has 1 sentence, expected 2"),
        (["- A.", "- 甲。\n  at: 1s"], "only in the English list"),
    ],
)
def test_a_mistake_is_named(texts, message):
    """A misspelled direction does not become a part of the sentence."""
    with pytest.raises(WalkthroughError, match=message):
        read_walkthrough(*texts)


def test_a_notebook_that_has_not_run_has_the_sentences(path):
    """They have the values of the run, at the moments of the English list."""
    cell = json.loads(generate.build(source.read(path), "zh").text)["cells"][-1]
    (output,) = cell["outputs"]
    assert "".join(output["data"]["text/plain"]) == "其中一个是领导者。\nn1 <崩溃>。\n全貌如下。"
    assert "<li>n1 &lt;崩溃&gt;。</li>" in "".join(output["data"]["text/html"])


@pytest.mark.needs("chromium", "poppler")
def test_each_sentence_is_a_slide(path):
    """In PowerPoint and on paper, after the title slide."""
    targets = {"--output": ".html", "--pdf": ".pdf", "--pptx": ".pptx"}
    flags = [f"{flag}={path.with_suffix(suffix)}" for flag, suffix in targets.items()]
    subprocess.run([sys.executable, "-m", "k8sedu", "slides", path, *flags], check=True)
    slides = Presentation(path.with_suffix(".pptx")).slides
    texts = [[shape.text for shape in slide.shapes if shape.has_text_frame] for slide in slides]
    printed = subprocess.check_output(["pdftotext", path.with_suffix(".pdf"), "-"], text=True)
    for pages in (texts[1:], printed.split("\f")[1:-1]):
        assert [[each for each in SENTENCES if each in page] for page in pages] == [
            [each] for each in SENTENCES
        ]
