import base64
import json
import random
from html import escape

import pytest

from k8sedu import raft
from k8sedu.language import using_language
from k8sedu.publishing.website.shared_files import extract_shared_files
from k8sedu.stage.browser.embedding import page_part
from k8sedu.stage.browser.repeats import deduplicate_films

PLAYERS = "[...document.querySelectorAll('.k8sedu-film > div')].map((each) => each.k8sedu)"


def publish(body, site, path):
    page, files = extract_shared_files(f'<!doctype html><meta charset="utf-8">{body}', site, path)
    (site / path).parent.mkdir(exist_ok=True)
    (site / path).write_text(page, encoding="utf-8")
    return page, files


def write_films(language):
    with using_language(language):
        film = raft.simulate("at 300ms crash leader", size=3, duration="700ms").play().film
        return deduplicate_films(2 * page_part(film))


def write_lab(language):
    runs = ["H4sI" + base64.b64encode(random.Random(n).randbytes(3000)).decode() for n in (1, 2)]
    lab = json.dumps({"recipe": [*runs, "H4sIshort", "it's <b>&quot;", language]})
    return lab, f'<div class="film" data-lab="{escape(lab)}"><div class="frame"></div></div>'


def test_both_languages_use_the_same_files(tmp_path):
    """Neither page keeps its film or its runs."""
    (english, files), (chinese, same_files) = (
        publish(write_films(language) + write_lab(language)[1], tmp_path, path)
        for language, path in (("en", "a.html"), ("zh", "zh/a.html"))
    )
    assert files == same_files
    assert english.count("H4sI") == chinese.count("H4sI") == 1
    assert (english.count(">#zh<"), chinese.count(">#zh<")) == (0, 1)


@pytest.mark.needs("chromium")
@pytest.mark.parametrize("language", ["en", "zh"])
def test_a_page_gets_its_data_back(browser, tmp_path, language):
    """From a folder, a film and its repeat open in the page's language, and a lab has its runs."""
    lab, lab_html = write_lab(language)
    publish(write_films(language) + lab_html, tmp_path, "zh/a.html")
    with browser.new_page(viewport={"width": 1000, "height": 2000}) as page:
        page.goto((tmp_path / "zh/a.html").as_uri())
        page.wait_for_function(f"{PLAYERS}.filter(Boolean).length === 2")
        assert page.evaluate(f"{PLAYERS}.map((player) => player.language)") == [language] * 2
        assert page.locator("[data-lab]").get_attribute("data-lab") == lab
        assert page.locator("[data-lab] > *").count() == 1
