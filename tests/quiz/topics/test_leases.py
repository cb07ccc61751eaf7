"""The quiz on leases, solved from its printed text with arithmetic instead of a lessor."""

import re

from support import quizzes


def numbers(text: str) -> list[int]:
    """Return the numbers in a text, except those that name a client or a lease."""
    return [int(number) for number in re.findall(r"(?<!lease )\b\d+", text)]


def test_the_variants_keep_the_laws_of_every_quiz() -> None:
    """They differ, are legible, and no rule of thumb answers them."""
    assert quizzes.broken(quizzes.drawn("leases")) == []


def test_every_answer_follows_from_the_printed_text() -> None:
    """Lease 1 counts from its last renewal, and lease 2 from the election."""
    for variant in quizzes.drawn("leases"):
        _, ttl_1, ttl_2, _, _, start, timeout = numbers(variant.situation.en)
        _, last_1, _, healed, _, _, _, _, _, elected = numbers(variant.description.en)
        _, _, *keys, _ = numbers(variant.questions[3].text.en)
        assert [asked.right.text for asked in variant.questions] == [
            (f"at {last_1 + ttl_1} s", f"第 {last_1 + ttl_1} 秒"),
            (f"at {elected + ttl_2 + timeout} s", f"第 {elected + ttl_2 + timeout} 秒"),
            (f"{healed - last_1 - ttl_1} s", f"{healed - last_1 - ttl_1} 秒"),
            str(start + 2 + sum(count > 0 for count in keys)),
        ]


def test_every_variant_has_the_same_course_of_events() -> None:
    """Lease 1 ends during the partition and before the crash, which lease 2 lives to see."""
    for variant in quizzes.drawn("leases"):
        _, ttl_1, ttl_2, *_ = numbers(variant.situation.en)
        times = numbers(variant.description.en)
        _, last_1, cut, healed, _, _, last_2, died, crash, elected = times
        assert last_1 < cut < last_1 + ttl_1 < crash < elected < healed
        assert last_2 < died < crash < last_2 + ttl_2


def test_the_figure_shows_each_described_time_at_its_place_on_the_axis() -> None:
    """The figure and its description agree, and the axis is linear."""
    for variant in quizzes.drawn("leases")[:20]:
        figure = variant.figure
        labels = [shape for shape in figure.shapes if shape.id.startswith("time/")]
        assert sorted(int(label.text) for label in labels) == sorted(
            numbers(variant.description.en)
        )
        zero, end = figure.find("tick/0").x1, figure.find("tick/30").x1
        assert all(label.x == zero + (end - zero) * int(label.text) / 30 for label in labels)
