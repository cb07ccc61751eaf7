import re
from pathlib import Path
from typing import Any

import pytest
from support.documents import pdf_texts

from k8sedu.markup.prose import plain
from k8sedu.slides.build import DeckOptions, build_series, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.structure import deck_of

OWN = r"""<!-- text title -->
# Quorums

![Two racks](racks.svg)

<!-- step size -->
```python
size = lessons.ask(TEXT)
```
<!-- en -->
**How large is a quorum?**

( ) $\lceil n/2 \rceil$ ![One rack](racks.svg)
(x) $\lfloor n/2 \rfloor + 1$

---
Two quorums of {count} overlap: $A \cap B \ne \emptyset$.

<!-- step result -->
```python
size.reveal(count=3)
```

<!-- step count -->
```python
lessons.ask(TEXT)
```
<!-- en -->
How many servers tolerate 8 crashes?

= 17 servers

---
Nine remain.

<!-- step stop -->
```python
from k8sedu import raft

lab = raft.lab(size=3)
lab.stand_at(400_000)
lessons.task(TEXT, lambda lab: len(lab.trace.where("become_leader")) > 1, on=lab)
lab
```
<!-- en -->
**Press the button.**

solution: Run this:
    ```python
    lab.press("stop_leader")
    ```
done: Another server leads.
<!-- slide: **Who takes over?** -->
"""


def test_own_sources_make_one_lecture(tmp_path: Path) -> None:
    """The deck has the pictures, formulas and answers of each source, and plays the solution."""
    (tmp_path / "racks.svg").write_text('<svg xmlns="http://www.w3.org/2000/svg"/>', "utf-8")
    paths = [tmp_path / "quorum.md", tmp_path / "end.md"]
    paths[0].write_text(OWN, "utf-8")
    paths[1].write_text("<!-- text title -->\n# The end\n", "utf-8")
    deck = build_series(paths, DeckOptions(html=tmp_path / "deck.html", measured=False))
    assert deck.remarks == ()
    assert len({slide.cell for slide in deck.slides}) == len(deck.slides)
    html = "".join(block.html for slide in deck.slides for block in slide.blocks)
    assert len(re.findall(r'<img src="data:[^>]*alt="(?:Two racks|One rack)"', html)) == 2
    assert "$" not in plain(re.sub(r"(?s)<script.*?</script>", "", html))
    assert html.count("data-tex=") == 3
    assert "Two quorums of 3 overlap" in html
    assert "Nine remain." in html
    assert re.search(r'fragment"[^>]*>\s*<p>17 servers', html)
    demonstration, end = deck.slides[-2:]
    assert (demonstration.title, end.title, deck.films) == ("Who takes over?", "The end", 1)
    assert demonstration.blocks[-1].fragment
    assert plain(demonstration.blocks[-1].html) == "Another server leads."


@pytest.mark.needs("chromium", "poppler")
@pytest.mark.usefixtures("quick_kernels")
def test_a_handout_has_only_the_questions(browser: Any, tmp_path: Path) -> None:
    """The PDF of the same build has the answers."""
    (tmp_path / "racks.svg").write_text('<svg xmlns="http://www.w3.org/2000/svg"/>', "utf-8")
    (tmp_path / "quorum.md").write_text(OWN, "utf-8")
    deck = deck_of(run_for_deck(tmp_path / "quorum.md"))
    files = tmp_path / "talk.pdf", tmp_path / "handout.pdf"
    order = DeckOptions(html=tmp_path / "deck.html", pdf=files[0], handout=files[1])
    inspect(deck, html_of(deck), order, browser)
    talk, handout = (" ".join(" ".join(pdf_texts(file)).split()) for file in files)
    for question in ("How large is a quorum?", "tolerate 8 crashes?", "Who takes over?"):
        assert question in handout
    for answer in ("✓", "Two quorums", "17 servers", "Nine remain", "Another server", "term 2"):
        assert answer in talk
        assert answer not in handout
