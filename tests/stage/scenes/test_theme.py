import pytest

from k8sedu.stage.scenes.theme import (
    HEALTH,
    PALETTE,
    PAPER,
    RoleError,
    Theme,
    canonical,
    color_versions,
    colour,
    contrast,
    roles,
)

THEMES: tuple[Theme, ...] = ("light", "dark")


@pytest.mark.parametrize("name", PALETTE)
def test_text_upon_a_colour_is_readable(name: str) -> None:
    """The text on each coloured background has a contrast of at least 4.5 : 1."""
    assert contrast(colour(f"on:{name}"), colour(name)) >= 4.5


@pytest.mark.parametrize("theme", THEMES)
@pytest.mark.parametrize("text", ["ink", "muted"])
@pytest.mark.parametrize("paper", ["paper", "card"])
def test_text_on_paper_is_readable(theme: Theme, text: str, paper: str) -> None:
    """Normal and secondary text has a contrast of at least 4.5 : 1 on both backgrounds of both
    themes.
    """
    assert contrast(colour(text, theme), colour(paper, theme)) >= 4.5


@pytest.mark.parametrize("theme", THEMES)
@pytest.mark.parametrize("name", PALETTE)
def test_ink_on_a_tint_is_readable(theme: Theme, name: str) -> None:
    """Normal text on a pale box has a contrast of at least 4.5 : 1."""
    assert contrast(colour("ink", theme), colour(f"tint:{name}", theme)) >= 4.5


def test_terms_cycle_through_six_colours() -> None:
    """Consecutive terms have different colours, and term 7 has the colour of term 1."""
    six = [colour(f"term-{term}") for term in range(1, 7)]
    assert len(set(six)) == 6
    assert colour("term-7") == six[0]


def test_every_role_has_a_colour_in_both_themes() -> None:
    """Every role that the player uses has a colour."""
    assert all(colour(role, theme).startswith("#") for role in roles() for theme in THEMES)
    assert set(PAPER["light"]) == set(PAPER["dark"])


@pytest.mark.parametrize("role", ["pink", "term-x", "glow:blue", ""])
def test_an_unknown_role_is_named(role: str) -> None:
    """The error for an unknown role contains its name."""
    with pytest.raises(RoleError, match=repr(role)):
        canonical(role)


def test_a_version_keeps_a_color_that_is_not_one_of_health() -> None:
    """`web:3` looks the same in two runs, and neighboring versions differ even without numbers."""
    assert (
        color_versions(["web:1", "web:2", "web:3"])["web:3"] == color_versions(["web:3"])["web:3"]
    )
    colors = list(color_versions(["v1", "v5", "latest", "canary", "v9"]).values())
    assert len(set(colors[:4])) == len(set(colors[1:])) == 4
    assert not {color for color, _ in HEALTH.values()}.intersection(colors)
