"""Find the code that draws an answer, such as a plot, for the person who marks it."""

from collections.abc import Sequence

from k8sedu.homework.answers.own_code import Piece


def plots(code: Sequence[Piece]) -> dict[str, tuple[int, int]]:
    """Map the grade_id of each code answer that a person marks to its first and last piece of
    code. Answers without code are left out.

    >>> plots([Piece("setup", "x = 1"), Piece("q1", "plot(x)", draws="q1")])
    {'q1': (1, 1)}
    """
    spans: dict[str, tuple[int, int]] = {}
    for index, piece in enumerate(code):
        if piece.draws:
            first, _ = spans.get(piece.draws, (index, index))
            spans[piece.draws] = (first, index)
    return spans
