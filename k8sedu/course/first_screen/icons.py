"""A small picture for each part, and for some lessons. `screen.css` has the colors."""


def _draw_box(x: int, y: int, width: int, height: int, css_class: str) -> str:
    return f'<rect x="{x}" y="{y}" width="{width}" height="{height}" rx="3" class="{css_class}"/>'


def _draw_dot(x: int, y: int, radius: int, css_class: str) -> str:
    return f'<circle cx="{x}" cy="{y}" r="{radius}" class="{css_class}"/>'


def _draw_line(path: str, css_class: str) -> str:
    return f'<path d="{path}" class="stroke {css_class}"/>'


SHAPES = {
    "raft": (
        _draw_line("M32 12L8 32M32 12L56 32M32 12L19 55M32 12L45 55", "blue thin"),
        *(_draw_dot(x, y, 7, "outline") for x, y in ((8, 32), (56, 32), (19, 55), (45, 55))),
        _draw_dot(32, 11, 9, "blue"),
    ),
    "etcd": (
        _draw_box(1, 4, 26, 56, "blue pale"),
        _draw_box(37, 4, 26, 56, "purple pale"),
        _draw_line("M3 55H12V46H21V37H43V27H52V17H61", "ink"),
    ),
    "two_trees": (
        _draw_line("M7 44L16 18L24 44M40 44L48 18L57 44", "ink thin"),
        *(_draw_box(x, y, 13, 13, "blue") for x, y in ((9, 10), (1, 40), (17, 40))),
        *(_draw_box(x, y, 13, 13, "purple") for x, y in ((42, 10), (34, 40), (50, 40))),
    ),
    "lease": (_draw_line("M3 10L17 30V10L31 30V10L57 52", "green"), _draw_dot(57, 52, 6, "red")),
    "managers": (
        *(_draw_box(x, 4, 18, 56, "outline") for x in (1, 23, 45)),
        _draw_box(4, 38, 12, 19, "sky"),
        _draw_box(4, 22, 12, 14, "purple"),
        _draw_box(26, 44, 12, 13, "sky"),
        _draw_box(26, 20, 12, 22, "orange"),
        _draw_box(48, 30, 12, 27, "sky"),
    ),
    "cluster": (
        _draw_line("M32 14L10 28M32 14V28M32 14L54 28", "ink thin"),
        _draw_box(18, 3, 28, 12, "ink"),
        *(_draw_box(x, 28, 18, 33, "outline") for x in (1, 23, 45)),
        *(_draw_box(x, y, 12, 12, "blue") for x, y in ((4, 31), (4, 46), (26, 31), (48, 31))),
    ),
    "pods": (
        _draw_box(3, 4, 58, 35, "outline"),
        _draw_box(9, 11, 21, 21, "blue"),
        _draw_box(34, 11, 21, 21, "blue pale"),
        _draw_line("M3 53H20L25 45L32 61L37 50L40 53H61", "green"),
    ),
    "replicaset": (
        _draw_box(1, 16, 62, 32, "outline"),
        *(_draw_box(x, 24, 15, 16, "blue") for x in (6, 24)),
        _draw_box(43, 24, 15, 16, "blue pale"),
    ),
    "deployment": (
        *(_draw_box(x, 4, 18, 18, "blue pale") for x in (1, 23, 45)),
        _draw_line("M32 26V37M26 32L32 38L38 32", "ink"),
        *(_draw_box(x, 42, 18, 18, "purple") for x in (1, 23, 45)),
    ),
    "pod": (
        _draw_box(1, 6, 62, 52, "outline"),
        *(_draw_box(x, 12, 22, 24, "blue") for x in (7, 35)),
        _draw_box(7, 42, 50, 10, "sky"),
    ),
    "statefulset": (
        _draw_line("M10 26V44M32 26V44M54 26V44", "ink thin"),
        *(_draw_box(x, 8, 18, 18, "blue") for x in (1, 23, 45)),
        *(_draw_dot(x, 48, 9, "orange") for x in (10, 32, 54)),
    ),
    "daemonset": (
        *(_draw_box(x, 6, 18, 52, "outline") for x in (1, 23, 45)),
        *(_draw_box(x, 42, 12, 13, "green") for x in (4, 26, 48)),
    ),
    "hpa": (
        *(_draw_box(x, y, 16, 60 - y, "blue") for x, y in ((3, 46), (24, 34), (45, 20))),
        _draw_line("M3 36L30 22L60 5", "orange"),
    ),
    "controllers": (
        _draw_line(
            "M6 32A26 26 0 1 1 58 32A26 26 0 1 1 6 32M1 35L6 28L11 35M53 29L58 36L63 29", "blue"
        ),
        _draw_box(16, 27, 9, 10, "blue"),
        _draw_box(27, 27, 9, 10, "blue"),
        _draw_box(38, 27, 9, 10, "outline"),
    ),
    "scheduling": (
        *(_draw_box(17, y, 45, 11, "outline") for y in (7, 26, 45)),
        _draw_box(17, 26, 26, 11, "sky"),
        _draw_box(17, 45, 45, 11, "orange"),
        _draw_line("M3 9L10 16M10 9L3 16", "red"),
        _draw_line("M2 32L5 35L11 28M2 51L5 54L11 47", "green"),
    ),
    "networking": (
        _draw_line("M5 32H50M28 32C42 32 36 11 50 11M28 32C42 32 36 53 50 53", "orange"),
        _draw_dot(5, 32, 4, "orange"),
        _draw_box(17, 25, 14, 14, "outline"),
        *(_draw_box(49, y, 14, 14, "green") for y in (4, 25, 46)),
    ),
    "operations": (
        _draw_box(1, 6, 62, 52, "outline"),
        _draw_line("M7 27H57", "orange thin"),
        _draw_line("M7 48L16 44L24 48L34 18L43 46L50 43L57 47", "blue"),
        _draw_dot(34, 18, 5, "red"),
    ),
    "protocols": (
        _draw_line("M8 14V61M32 14V61M56 14V61", "ink thin"),
        *(_draw_box(x, 3, 14, 11, "blue") for x in (1, 25, 49)),
        _draw_line("M8 21L56 33M50 28L56 33L48 35", "orange"),
        _draw_line("M32 42L8 53M13 47L8 53L16 53", "green"),
    ),
}


def icon(part: str) -> str:
    """Return the picture of a part as SVG, which screen readers skip."""
    return f'<svg class="icon" viewBox="0 0 64 64" aria-hidden="true">{"".join(SHAPES[part])}</svg>'
