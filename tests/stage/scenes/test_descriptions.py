"""The rows of a scene reach every form of it, and those of hidden parts reach none."""

import io
import re
from html import escape

import av
import matplotlib.pyplot as plt
import pytest
from IPython.core.formatters import DisplayFormatter
from PIL import Image
from support.described_film import DOWN, LAST_STATE, ROWS, described_film
from support.documents import slides_of

from k8sedu import Say
from k8sedu.homework.assignment.stills import picture
from k8sedu.homework.judges.pictures import YOURS, Picture, add_answer_rows
from k8sedu.stage import Player
from k8sedu.stage.animation.partial import mask_film
from k8sedu.stage.animation.side_by_side import side_by_side
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.browser.patches import encode_all_frames, next_film
from k8sedu.stage.export import Options, Pages, mp4
from k8sedu.stage.export.playback import Playback
from k8sedu.stage.rendering.alternatives import read_alternative
from k8sedu.stage.scenes.descriptions import join_rows
from k8sedu.stage.walkthroughs.film import walk_through
from k8sedu.web.pages.outputs import render_mime_bundle

FILM = described_film()


def list_states(film):
    return [join_rows(frame.scene.description) for frame in film.frames]


def test_only_changed_rows_are_stored():
    """A row that stays or moves is one number, and decoding restores all of them."""
    encoded = encode(FILM)
    assert encoded["frames"][1]["e"] == [1]
    assert encoded["frames"][-1]["e"][1] == 0
    assert list_states(decode(encoded)) == list_states(FILM)
    assert "e" not in encode(described_film([(DOWN,), (DOWN,)]))["frames"][1]


@pytest.mark.parametrize("first", range(len(ROWS)))
def test_a_patch_inherits_no_rows(first):
    """The frames after a fork have their own rows, even if they have none."""
    forked = splice_films(FILM, described_film(ROWS[first:]), kept=1)
    after, patch = next_film(encode_all_frames(FILM, with_phone=False), forked, with_phone=False)
    assert patch["kept"] == 1
    assert list_states(decode(after.json)) == list_states(forked)


def test_a_hidden_fact_is_in_no_output():
    """Neither the player's data nor a still has the answer to a question."""
    question = mask_film(FILM, FILM.parts.choose(hide="values"))
    for output in (str(encode(question)), Player(question).still(-1)):
        assert "leader" in output
        assert "tea" not in output


def test_a_comparison_says_whose_row_it_is():
    """If one of the pictures has no rows, all keep their labels."""
    frames = side_by_side([("a", FILM), ("b", described_film([(DOWN,)]))]).frames
    rows = [row.text.en for row in frames[1].scene.description]
    assert rows == ["[a] Who leads?", "[a] n2: down", "[b] Who leads?", "[b] n2: down"]
    assert frames[2].scene.description == ()


def test_a_walkthrough_names_its_focus():
    """A sentence such as "this server" points with the brightness of a shape."""
    film = walk_through(FILM, [Say("Look at this server.", at="end", focus="n1")])
    assert list_states(film)[-1].en == f"{LAST_STATE.en}. Highlighted: n1"


def test_stills_have_the_rows():
    """An `<img>` hides the text of its SVG, so notebooks, pages and homework repeat it."""
    player = Player(FILM, step=4)
    text = f"Who leads? Step 4. {LAST_STATE.en}"
    assert read_alternative(player.still()) == text
    assert read_alternative(player.film_strip([0, 4])).endswith(LAST_STATE.en)
    assert f'{escape(LAST_STATE.zh)}" lang="zh-Hans"' in player.still(language="zh")
    output = player.page_part(picture=player.still())
    on_page = render_mime_bundle({"image/svg+xml": player.still()}, {}).html
    for html in (output, on_page, picture(player).html):
        assert f'alt="{escape(text)}"' in html
    assert render_mime_bundle({"text/html": output}, {}).alt == "Who leads?"


def test_feedback_describes_the_answers_below_its_picture():
    """The rows of boxes follow those of the scene."""
    scene = add_answer_rows(FILM.frames[1].scene, [7], [], "Raft")
    assert re.search(r'alt=".*n2: down\. .*✗ 7\. Raft: none"', Picture(scene, YOURS).html())


def test_a_plot_has_the_rows(tmp_path):
    """They follow the title that it has when it is shown, also in a figure of the user's."""
    ax = Player(FILM).figure(-1)
    ax.set_title("Mine", loc="left")
    text = f"Mine. {LAST_STATE.en}"
    data, metadata = DisplayFormatter().format(ax.figure)
    assert read_alternative(data["text/html"]) == metadata["image/png"]["alt"] == text
    ax.figure.savefig(tmp_path / "plot.svg")
    assert read_alternative((tmp_path / "plot.svg").read_text(encoding="utf-8")) == text
    own = Player(FILM).figure(-1, ax=plt.subplots()[1]).figure
    assert DisplayFormatter().format(own)[1]["image/png"]["alt"].endswith(LAST_STATE.en)
    plt.close("all")


def test_exported_steps_have_the_rows(tmp_path):
    """They are in the language of the export, without the words that it leaves out."""
    options = {"step": -1, "language": "zh", "title": False, "caption": False}
    svg = Player(FILM).save(tmp_path / "step.svg", **options)
    assert read_alternative(svg.read_text(encoding="utf-8")) == LAST_STATE.zh
    with Image.open(Player(FILM).save(tmp_path / "step.png", width=200, **options)) as image:
        assert image.info["Description"] == LAST_STATE.zh
    (slide,) = slides_of(Player(FILM).save(tmp_path / "step.pptx", **options))
    assert slide.element.xpath(".//@descr") == [LAST_STATE.zh]


def test_a_video_has_a_track_of_captions_and_one_of_states():
    """Each text begins with its step. A title that the video leaves out is in no track."""
    pages = Pages(FILM, Options(width=200, steps=(3, 4), title=False, language="zh"))
    second_ms = Playback(pages).start_ms(4)
    with av.open(io.BytesIO(mp4.write(pages))) as file:
        assert [track.language for track in file.streams.subtitles] == ["zho", "zho"]
        cues = {
            (packet.stream.index, packet.pts * packet.time_base * 1000): bytes(packet)[2:].decode()
            for packet in file.demux(file.streams.subtitles)
            if packet.size > 2
        }
    assert cues == {
        (1, 0): "Step 3.",
        (1, second_ms): "Step 4.",
        (2, 0): "n2：已停止。n2：已停止",
        (2, second_ms): LAST_STATE.zh,
    }
