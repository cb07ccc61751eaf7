from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.films import FILMS
from support.films import film as house_film
from support.sample_film import specimen

from browser.chromium import Watched
from browser.players import HOME, PLAYER, answer, at_rest, choose_option, go, index, live, playing
from k8sedu import mesos
from k8sedu.stage import Player
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Label, Line, Rect, Shape

pytestmark = pytest.mark.needs("chromium")

Watch = Callable[..., Watched]


@pytest.fixture(scope="module")
def film(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a specimen saved as a file."""
    return Player(specimen()).save(tmp_path_factory.mktemp("film") / "specimen.html")


def opened(watch: Watch, film: Path, **options: Any) -> Watched:
    watched = watch(**options)
    watched.page.goto(film.as_uri())
    watched.page.wait_for_function(f"() => {PLAYER} !== undefined")
    watched.page.locator(".player").first.focus()
    return watched


def test_a_saved_film_asks_for_nothing(watch: Watch, film: Path) -> None:
    """The exported file plays without a network."""
    watched = opened(watch, film, offline=True)
    watched.page.keyboard.press("ArrowRight")
    at_rest(watched)
    assert index(watched) == 1
    watched.no_network()


def test_keys_move_through_the_film(watch: Watch, film: Path) -> None:
    """Each key has the effect in the list of keys, and fast repeated presses all count."""
    watched = opened(watch, film)
    press = watched.page.keyboard.press
    for key, expected in [
        ("ArrowRight", 1),
        ("ArrowRight", 2),
        ("Shift+ArrowRight", 12),
        ("ArrowLeft", 11),
        ("End", 39),
        ("Shift+ArrowLeft", 29),
        ("Home", 0),
    ]:
        press(key)
        assert index(watched) == expected, key
    speed = watched.page.evaluate(f"{PLAYER}.clock.speed")
    press("+")
    assert watched.page.evaluate(f"{PLAYER}.clock.speed") > speed
    press("-")
    assert watched.page.evaluate(f"{PLAYER}.clock.speed") == speed


def test_space_plays_and_pauses(watch: Watch, film: Path) -> None:
    """While the film plays, simulated time advances; a pause stops it at its current position."""
    watched = opened(watch, film)
    watched.page.evaluate(f"{PLAYER}.clock.speed = 20")
    watched.page.keyboard.press("Space")
    watched.page.wait_for_function(f"() => {PLAYER}.clock.index >= 2")
    watched.page.keyboard.press("Space")
    at_rest(watched)
    time = watched.page.evaluate(f"{PLAYER}.clock.time")
    watched.page.wait_for_timeout(120)
    assert watched.page.evaluate(f"{PLAYER}.clock.time") == time


def test_a_film_out_of_sight_does_no_work(watch: Watch, film: Path) -> None:
    """It asks for no further frame, and plays on when the reader scrolls back."""
    page = opened(watch, film).page
    page.evaluate(f"{PLAYER}.clock.speed = 0.01")
    page.keyboard.press("Space")
    page.evaluate("document.querySelector('.k8sedu-film').style.translate = '0 5000px'")
    page.wait_for_function(f"() => {PLAYER}.clock.playing && {PLAYER}.request === undefined")
    stopped_at = page.evaluate(f"{PLAYER}.clock.at")
    page.evaluate("document.querySelector('.k8sedu-film').style.translate = ''")
    page.wait_for_function(f"() => {PLAYER}.clock.at > {stopped_at}")


def test_every_clickable_shape_is_reached_by_tab(watch: Watch, film: Path) -> None:
    """With the Tab key, every node and message can be reached, has a name for screen readers, and
    can be chosen with Enter.
    """
    watched = opened(watch, film)
    watched.page.keyboard.press("Shift+ArrowRight")
    at_rest(watched)
    wanted = set(
        watched.page.evaluate(
            f"() => [...{HOME}.shadowRoot.querySelectorAll('.clickable')].map((e) => e.ariaLabel)"
        )
    )
    name = next(name for name in wanted if name.startswith("node n3"))
    assert name.startswith("node n3. n3 "), "the texts inside a shape are part of its name"
    reached = set()
    for _ in range(len(wanted) + 2):
        watched.page.keyboard.press("Tab")
        active = watched.page.evaluate(f"() => {HOME}.shadowRoot.activeElement.ariaLabel")
        if active == name:
            watched.page.keyboard.press("Enter")
        reached.add(active)
    assert wanted <= reached
    assert watched.page.evaluate(f"{PLAYER}.details.selected") == "node/n3"


def test_clicking_a_node_shows_its_state(watch: Watch, film: Path) -> None:
    """The panel shows the selected shape, even after further steps."""
    watched = opened(watch, film)
    watched.page.get_by_role("button", name="node n2").click()
    assert "n2" in watched.page.locator("dl dt").first.inner_text()
    watched.page.keyboard.press("ArrowRight")
    at_rest(watched)
    assert "n2" in watched.page.locator("dl dt").first.inner_text()
    assert "selected: node n2" in watched.page.locator(".hint").inner_text()


def test_the_scrubber_follows_the_pointer(watch: Watch, film: Path) -> None:
    """Dragging the handle to the middle moves to the middle of the run."""
    watched = opened(watch, film)
    box = watched.page.locator(".track").bounding_box()
    watched.page.mouse.move(box["x"] + 5, box["y"] + 5)
    watched.page.mouse.down()
    watched.page.mouse.move(box["x"] + box["width"] / 2, box["y"] + 5, steps=4)
    watched.page.mouse.up()
    assert watched.page.evaluate(f"{PLAYER}.clock.fraction()") == pytest.approx(0.5, abs=0.01)


def test_jump_buttons_go_to_the_next_of_their_kind(watch: Watch, film: Path) -> None:
    """The button for elections moves from one to the next, and stays at the last one."""
    watched = opened(watch, film)
    watched.page.get_by_role("button", name="speed, save and help").click()
    button = watched.page.get_by_role("button", name="next election")
    for expected in (7, 14, 21, 28, 35):
        button.click()
        at_rest(watched)
        assert index(watched) == expected
    assert button.is_disabled()


def test_both_languages_are_inside(watch: Watch, film: Path) -> None:
    """The user can change the language without Python, and no Chinese text is cut."""
    watched = opened(watch, film)
    watched.page.get_by_role("button", name="中文").click()
    assert watched.page.locator("h2").inner_text() == "失去一个领导者，选出一个领导者"
    assert "同意投票" in watched.page.locator(".caption").inner_text()
    parts = f"[...{HOME}.shadowRoot.querySelectorAll('button, dt, .caption')]"
    cut = (
        f"() => {parts}.filter((e) => e.scrollWidth > e.clientWidth + 1).map((e) => e.textContent)"
    )
    assert watched.page.evaluate(cut) == []


@pytest.mark.parametrize("width", [390, 600, 800, 960, 1280])
def test_no_text_is_small_and_none_lies_outside(watch: Watch, film: Path, width: int) -> None:
    """At a width of 960 px or more, all text has a size of at least 12 px, and on a telephone of at
    least 11 px; at any width, nothing extends beyond the sides.
    """
    watched = opened(watch, film, width=width, height=900)
    sizes = watched.page.evaluate("""() => {
            const root = document.querySelector('.k8sedu-film > div').shadowRoot, sizes = [];
            for (const e of root.querySelectorAll('*')) {
                const hasText = [...e.childNodes].some((n) => n.nodeType === 3 && n.data.trim());
                if (!hasText || !e.getClientRects().length || e.tagName === 'STYLE') continue;
                const scale = e.ownerSVGElement ? e.getCTM().a : 1;
                sizes.push([parseFloat(getComputedStyle(e).fontSize) * scale, e.textContent]);
            }
            return sizes.sort((a, b) => a[0] - b[0]);
        }""")
    if width >= 960 or width < 600:
        assert sizes[0][0] >= (11.99 if width >= 960 else 11), sizes[0]
    assert watched.page.evaluate("document.documentElement.scrollWidth") <= width


def test_a_thumb_moves_a_wide_picture_and_finds_small_shapes(watch: Watch, film: Path) -> None:
    """On a telephone, a picture that is wider than the screen follows a drag, and a touch beside a
    shape selects it.
    """
    page = opened(watch, film, width=390, height=844, has_touch=True, is_mobile=True).page
    page.evaluate(f"{PLAYER}.clock.pause()")
    page.evaluate(f"Object.assign({PLAYER}.camera, {{needs: {{left: 0, right: 590, letters: 9}}}})")
    page.evaluate(f"{PLAYER}.layout.measure()")
    box = page.locator("svg.stage").bounding_box()
    at = f"{PLAYER}.camera.x"
    page.evaluate(f"{at} = 0")
    page.mouse.move(box["x"] + 300, box["y"] + 8)
    page.mouse.down()
    page.mouse.move(box["x"] + 200, box["y"] + 8, steps=4)
    page.mouse.up()
    assert page.evaluate(at) > 50
    node = page.locator("svg.stage .clickable").first.bounding_box()
    page.touchscreen.tap(node["x"] + node["width"] + 9, node["y"] + node["height"] / 2)
    assert page.locator("svg.stage [aria-current=true]").count() == 1


def test_a_telephone_uses_empty_space_before_it_cuts_a_picture(watch: Watch, film: Path) -> None:
    """Two boxes far apart get narrower and move together, with their names in their middle. If the
    names are too long for this, one box moves below the other, but not if a line joins them;
    then they still move together if this helps much.
    """
    watched = opened(watch, film, width=390, height=844, reduced_motion="reduce")
    page = watched.page

    def places(text: str, *line: Shape) -> list[dict[str, float]]:
        """Return where the two boxes and the name in the first one are on the screen."""
        boxes = (Rect("a", 0, 0, 400, 90), Rect("b", 500, 0, 400, 90))
        names = (Label("name", 200, 45, text, size=20), Label("other", 700, 45, text, size=20))
        scene = Scene(shapes=(*boxes, *names, *line), width=904, height=100)
        document = encode(Document(title="boxes", frames=(Frame(0, "", "", scene),)))
        page.evaluate(
            f"(film) => {{ {PLAYER}.model.set('document', film); {PLAYER}.replace() }}", document
        )
        at_rest(watched)
        found = f"['a', 'b', 'name'].map((id) => {PLAYER}.stage.sprites.get(id).element.getBoundingClientRect().toJSON())"
        return list(page.evaluate(found))

    left, right, name = places("a name")
    assert left["top"] == right["top"]
    assert left["right"] < right["left"] < right["right"] < 390
    assert name["x"] + name["width"] / 2 == pytest.approx(left["x"] + left["width"] / 2, abs=1)
    long = "a name that is nearly as wide as its box"
    above, below, _ = places(long)
    assert above["bottom"] < below["top"]
    assert above["left"] == below["left"]
    left, right, _ = places(long, Line("line", 400, 45, 500, 45))
    assert left["top"] == right["top"]
    assert right["right"] > 390
    left, right, _ = places("a name that is too wide for two", Line("line", 400, 45, 500, 45))
    assert right["right"] > 390
    assert right["left"] - left["right"] < 30


@pytest.mark.nightly
def test_films_fit_a_telephone(watch: Watch, film: Path) -> None:
    """Each film has a layout 390 px wide with letters of at least 11 px."""
    watched = opened(watch, film, width=390, height=844, reduced_motion="reduce")
    too_wide = set()
    for name in FILMS:
        watched.page.evaluate(
            f"(film) => {{ {PLAYER}.model.set('document', film); {PLAYER}.replace() }}",
            encode(house_film(name)),
        )
        at_rest(watched)
        is_cut, letters_px = watched.page.evaluate(f"""() => {{
            const {{ camera, film, stageSvg }} = {PLAYER}, letters = film.isPhone ? 13 : camera.needs.letters;
            return [camera.canMove, letters * stageSvg.clientWidth / camera.wide];
        }}""")
        assert letters_px >= 11, name
        if is_cut:
            too_wide.add(name)
    assert not too_wide


def test_a_laboratory_keeps_its_controls_on_a_telephone(watch: Watch, film: Path) -> None:
    """The short film has the sliders of the whole one, and begins where that one does."""
    laboratory = mesos.lab()
    laboratory.set("cluster/cpu", 40)
    laboratory.set("cluster/mem_gb", 40)
    watched = opened(watch, film, width=390, height=844, reduced_motion="reduce")
    live(watched)
    watched.page.evaluate(
        f"(film) => {{ {PLAYER}.model.set('document', film); {PLAYER}.replace() }}",
        encode(laboratory.film),
    )
    at_rest(watched)
    assert watched.page.evaluate(f"{PLAYER}.isShort")
    watched.page.get_by_role("slider", name="A: cpu").fill("2")
    sent = watched.page.wait_for_function("window.sent").json_value()
    assert (sent["control"], sent["value"]) == ("A/cpu", 2)
    assert sent["step"] == len(laboratory.film.frames) - 1 > index(watched)


def test_a_turned_telephone_stays_at_its_step(watch: Watch, film: Path) -> None:
    """The layout changes, but not the time, even if the film has a step at which it begins."""
    watched = opened(watch, film, width=390, height=844, reduced_motion="reduce")
    watched.page.evaluate(f"() => {{ {PLAYER}.model.get('document').start = 2; {PLAYER}.go(9) }}")
    at_rest(watched)
    watched.page.set_viewport_size({"width": 844, "height": 390})
    watched.page.wait_for_function(f"() => !{PLAYER}.isTelephone")
    assert index(watched) == 9


def test_the_card_of_a_laboratory_returns_beside_the_picture(watch: Watch, film: Path) -> None:
    """In a narrow window, the card is below the buttons. If the window gets wide again, the card
    does not cover the picture.
    """
    watched = opened(watch, film, reduced_motion="reduce")
    page = watched.page
    live(watched)
    for width, is_beside in ((390, False), (1100, True)):
        page.set_viewport_size({"width": width, "height": 700})
        page.wait_for_function(f"() => {PLAYER}.root.matches('.beside') === {int(is_beside)} > 0")
        picture = page.locator(".stage").bounding_box()
        for part in (".inset", ".side"):
            box = page.locator(part).bounding_box()
            assert (box["x"] > picture["x"] + picture["width"]) == is_beside
            assert (box["y"] > picture["y"] + picture["height"]) != is_beside


def test_reduced_motion_steps_at_once(watch: Watch, film: Path) -> None:
    """If the system is set to reduced motion, each step is shown without animation."""
    watched = opened(watch, film, reduced_motion="reduce")
    watched.page.keyboard.press("ArrowRight")
    assert watched.page.evaluate(f"{PLAYER}.clock.move") is None
    assert watched.page.evaluate(f"{PLAYER}.stage.glideMs") == 0


def test_dark_follows_the_system_and_jupyterlab(watch: Watch, film: Path) -> None:
    """The theme is that of the system, unless JupyterLab sets a different one, and it can change
    while the page is open.
    """
    watched = opened(watch, film, color_scheme="dark")
    theme = f"{PLAYER}.root.dataset.theme"
    assert watched.page.evaluate(theme) == "dark"
    watched.page.evaluate("document.body.dataset.jpThemeLight = 'true'")
    watched.page.wait_for_function(f"() => {theme} === 'light'")


def test_the_film_follows_the_theme_of_vs_code(watch: Watch, film: Path) -> None:
    """In VS Code and Colab, a widget package defines JupyterLab's background as white, even if the
    system is dark. The title stays readable, and the film has the theme and the background of the
    editor.
    """
    watched = opened(watch, film, color_scheme="dark")
    colours = f"(() => {{ const style = getComputedStyle({PLAYER}.root); return [style.color, style.backgroundColor]; }})()"
    watched.page.add_style_tag(content=":root { --jp-layout-color1: white }")
    pale, dark, black = "rgb(232, 234, 237)", "rgb(17, 20, 24)", "rgb(32, 33, 36)"
    assert watched.page.evaluate(colours) == [pale, dark]
    for kind, background, ink in (
        ("vscode-light", "rgb(253, 246, 227)", black),
        ("vscode-dark", "rgb(31, 31, 31)", pale),
        ("vscode-high-contrast-light", "rgb(255, 255, 255)", black),
        ("vscode-high-contrast", "rgb(0, 0, 0)", pale),
    ):
        watched.page.evaluate(
            """([kind, background]) => {
                document.documentElement.style.setProperty("--vscode-editor-background", background);
                document.body.dataset.vscodeThemeKind = kind;
            }""",
            [kind, background],
        )
        assert watched.page.evaluate(colours) == [ink, background]


@pytest.mark.parametrize(
    "editor",
    ["document.body.dataset.vscodeThemeKind = 'vscode-dark'", "window.google = {colab: {}}"],
    ids=["vscode", "colab"],
)
def test_a_film_does_not_shrink_to_its_output(watch: Watch, film: Path, editor: str) -> None:
    """The box around an output can scroll, but it is only as high as the film. The film gets its
    size from the window.
    """
    page = opened(watch, film, width=1000, height=480).page
    unit = page.evaluate(f"""() => {{
        {editor};
        window.outerHeight = 1000;
        document.querySelector('.k8sedu-film').style.overflowY = 'auto';
        for (let times = 0; times < 3; times++) {PLAYER}.layout.measure();
        return parseFloat({PLAYER}.root.style.getPropertyValue('--drawn'));
    }}""")
    assert unit >= 1


def test_a_menu_is_used_with_the_keyboard(watch: Watch, film: Path) -> None:
    """In a laboratory, Enter opens a node's menu, the arrow keys move in it, Enter sends the action
    to Python, and Escape closes it.
    """
    watched = opened(watch, film)
    live(watched)
    watched.page.get_by_role("button", name="node n2").focus()
    watched.page.keyboard.press("Enter")
    assert watched.page.get_by_role("menuitem").count() == 4
    watched.page.keyboard.press("Escape")
    assert watched.page.get_by_role("menuitem").count() == 0
    watched.page.keyboard.press("Enter")
    watched.page.keyboard.press("ArrowDown")
    watched.page.keyboard.press("Enter")
    assert watched.page.evaluate("window.sent") == {
        "action": "pause",
        "shape": "node/n2",
        "time_us": 0,
        "step": 0,
        "is_playing": False,
    }


def test_a_button_opens_its_box(watch: Watch, film: Path) -> None:
    """An option shows the keys; a click outside closes the list."""
    page = watch().page
    page.goto(film.as_uri())
    choose_option(page, "keys and legend")
    assert page.get_by_role("dialog").is_visible()
    page.locator(".player h2").click()
    assert page.get_by_role("dialog").count() == 0


def test_controls_ask_python(watch: Watch, film: Path) -> None:
    """A control of the laboratory sends its name and value."""
    watched = opened(watch, film)
    live(watched)
    watched.page.get_by_role("button", name="spread timers").click()
    assert watched.page.evaluate("window.sent.control") == "spread"
    watched.page.get_by_role("radio", name="7").check()
    assert watched.page.evaluate("[window.sent.control, window.sent.value]") == ["size", "7"]


def test_python_knows_the_step_before_it_is_asked(watch: Watch, film: Path) -> None:
    """An action while the film plays sends the step first, so that a task judges that step."""
    watched = opened(watch, film)
    live(watched)
    watched.page.evaluate(f"""() => {{
            const {{ model }} = {PLAYER}, order = (window.order = []);
            model.save_changes = () => order.push(["step", model.get("step")]);
            model.send = (message) => order.push(["question", message.step]);
            {PLAYER}.clock.speed = 20;
        }}""")
    watched.page.keyboard.press("Space")
    watched.page.wait_for_function(f"() => {PLAYER}.clock.index > 1")
    watched.page.get_by_role("button", name="spread timers").click()
    at_rest(watched)
    (first, step), (second, asked) = watched.page.evaluate("window.order")
    assert (first, second, step) == ("step", "question", asked)


def test_another_run_keeps_the_instant_and_the_shapes(watch: Watch, film: Path) -> None:
    """When Python sends a new film, the time stays the same, and shapes with the same ID are
    kept.
    """
    watched = opened(watch, film)
    watched.page.keyboard.press("Shift+ArrowRight")
    at_rest(watched)
    kept = watched.page.evaluate(f"""() => {{
            const player = {PLAYER}, before = player.stage.sprites.get("node/n1").element, time = player.clock.time;
            const film = structuredClone(player.model.get("document"));
            film.frames.splice(12);
            player.model.set("document", film);
            player.replace();
            return [player.clock.time === time, player.stage.sprites.get("node/n1").element === before, player.clock.last];
        }}""")
    assert kept == [True, True, 11]


def test_two_players_on_one_page_do_not_meet(watch: Watch, tmp_path: Path) -> None:
    """A key press only affects the player with the focus."""
    fragment = Player(specimen())._repr_mimebundle_()[0]["text/html"]
    page = tmp_path / "two.html"
    page.write_text(
        "<!doctype html><meta charset=utf-8><body onkeydown='window.leaked ="
        f" true'>{fragment}{fragment}",
        encoding="utf-8",
    )
    watched = opened(watch, page)
    watched.page.keyboard.press("ArrowRight")
    steps = watched.page.evaluate(
        "() => [...document.querySelectorAll('.k8sedu-film > div')].map((e) => e.k8sedu.clock.goal)"
    )
    assert steps == [1, 0]
    assert not watched.page.evaluate("window.leaked")
    watched.no_network()


def test_the_film_saves_itself(watch: Watch, film: Path, tmp_path: Path) -> None:
    """The file from the save button can be played like the original."""
    watched = opened(watch, film)
    with watched.page.expect_download() as download:
        choose_option(watched.page, "save as one HTML file")
    copy = tmp_path / "copy.html"
    download.value.save_as(copy)
    again = opened(watch, copy)
    again.page.keyboard.press("End")
    assert index(again) == 39
    again.no_network()


def test_stepping_there_and_back_shows_the_same_picture(watch: Watch, film: Path) -> None:
    """A frame looks the same from whichever direction it is reached."""
    watched = opened(watch, film, reduced_motion="reduce")
    picture = f"() => {PLAYER}.stageSvg.innerHTML"
    for _ in range(6):
        watched.page.keyboard.press("ArrowRight")
    at_rest(watched)
    forward = watched.page.evaluate(picture)
    for key in ("End", "Home", "ArrowRight", "End"):
        watched.page.keyboard.press(key)
        at_rest(watched)
    watched.page.evaluate(f"() => {PLAYER}.go(6)")
    at_rest(watched)
    count = (
        "(html) => new DOMParser().parseFromString(`<svg>${html}</svg>`,"
        " 'text/html').querySelectorAll('g > g, svg > *').length"
    )
    assert watched.page.evaluate(count, watched.page.evaluate(picture)) == watched.page.evaluate(
        count, forward
    )
    assert sorted(watched.page.evaluate(picture).split("<")) == sorted(forward.split("<"))


def test_the_player_draws_what_the_still_draws(watch: Watch, film: Path) -> None:
    """JavaScript and Python draw every circle, box and letter at the same position."""
    watched = opened(watch, film, reduced_motion="reduce")
    watched.page.evaluate(f"() => {PLAYER}.go(9)")
    at_rest(watched)
    places = """(root) => {
        const told = (e) => ['cx', 'cy', 'r', 'x', 'y', 'width'].map((a) => Number(e.getAttribute(a) ?? 0).toFixed(1));
        const drawn = [...root.querySelectorAll('circle, text, rect:not(.ring)')];
        return drawn.map((e) => [e.tagName, e.textContent, ...told(e)].join(' ')).sort();
    }"""
    shown = watched.page.evaluate(f"() => ({places})({PLAYER}.stageSvg)")
    watched.page.set_content(Player(specimen()).still(9))
    drawn = watched.page.evaluate(f"() => ({places})(document.querySelector('svg > g'))")
    assert shown == drawn


def test_a_named_part_keeps_its_colour(watch: Watch) -> None:
    """What a step does not change turns gray, except shapes with the `spotlight` part."""
    resting = [Rect(f"n{number}", 60 * number, 0, 50, 50, fill="blue") for number in range(8)]
    crown = Rect("n0/crown", 0, 60, 9, 9)
    frames = [
        Frame(x, "", "", Scene(shapes=(*resting, crown, Rect("new", x, 90, 9, 9)), caption=str(x)))
        for x in (0, 50)
    ]
    film = Document(title="crowns", frames=frames, pace="step", spotlight="crown")
    watched = playing(watch, film, is_live=False)
    watched.page.keyboard.press("s")
    go(watched, 1)
    colored = watched.page.locator(".stage > :not(.dim)")
    assert colored.evaluate_all("(all) => all.map((each) => each.sprite.id)") == ["n0", "new"]


def test_a_shape_moves_to_another_group(watch: Watch) -> None:
    """A shape whose group is gone in the next film is drawn in its new group."""

    def inside(name: str) -> Document:
        group = Group(name, 0, 0, (Group("pod", 40, 40, (Label("pod/name", 0, 0, "web"),)),))
        return Document(title=name, frames=(Frame(0, "", "", Scene(shapes=(group,))),))

    watched = playing(watch, inside("node-1"))
    answer(watched, inside("node-2"))
    at_rest(watched)
    assert watched.page.locator(".stage text").all_text_contents() == ["web"]
    watched.no_failed_requests()
