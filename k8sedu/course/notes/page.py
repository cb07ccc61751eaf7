"""Create the page of the notes: each sentence with its verdict and the run that proves it.

Left out: the notes themselves, which belong to their author. Only the part of a sentence that is
needed to find it is quoted.
"""

from collections import Counter
from collections.abc import Callable, Iterator

from k8sedu.course.lesson_list import LESSONS, Lesson
from k8sedu.course.notes.claims import ANSWERED, CORRECTED, RIGHT, Chapter, Claim, example
from k8sedu.language import Words

TITLE = Words("The notes, sentence by sentence", "笔记，逐句核对")
LEAD = Words(
    "This page is for people who have learned Kubernetes from notes, in class or on their own. It"
    " works through one set of such notes, confirming or correcting each sentence and answering"
    " each open question with a run. To repeat a run, paste its code into a notebook after the"
    " setup code at the top of its section.",
    "这一页写给靠笔记学习 Kubernetes 的人，不管是上课还是自学。它从第一个标题到最后一个，"
    "逐句核对这样一份笔记：对的确认，错的纠正，"
    "没有解决的问题给出答案，并且都有一次运行作证。把这些行粘贴到 notebook 里就能重现，"
    "先粘贴标题下面的开头几行。",
)
VERDICTS = {
    RIGHT: Words("✓ right", "✓ 对"),
    CORRECTED: Words("✗ corrected", "✗ 纠正"),
    ANSWERED: Words("? answered", "? 解答"),
}
COUNTED = Words(
    "{} sentences: {} right, {} corrected, {} open questions answered.",
    "共 {} 句：{} 句对，{} 句纠正，解答 {} 个问题。",
)
type Link = Callable[[Lesson], str]
"""Returns the link to a lesson, or an empty string for a planned one."""


def make_docs_linker(language: str) -> Link:
    """Return the function that creates the links to lessons for a page in `docs/`."""
    folder = "../notebooks/zh" if language == "zh" else "../notebooks"
    return lambda lesson: f"{folder}/{lesson.file}" if lesson.ready else ""


def page(chapters: tuple[Chapter, ...], language: str = "en", link: Link | None = None) -> str:
    """Return the whole page as Markdown."""
    link = link or make_docs_linker(language)
    verdicts = Counter(claim.verdict for chapter in chapters for claim in chapter.claims)
    totals = COUNTED.in_(language).format(
        verdicts.total(), *(verdicts[verdict] for verdict in VERDICTS)
    )
    parts = [f"# {TITLE.in_(language)}", LEAD.in_(language), totals]
    for chapter in chapters:
        parts += _render_chapter(chapter, language, link)
    return "\n\n".join(parts) + "\n"


def _render_chapter(chapter: Chapter, language: str, link: Link) -> Iterator[str]:
    yield f"## {chapter.title.in_(language)}"
    if chapter.begin:
        yield _render_code_block(chapter.begin)
    for claim in chapter.claims:
        yield _render_claim(claim, language, link)


def _render_claim(claim: Claim, language: str, link: Link) -> str:
    lesson = next(lesson for lesson in LESSONS if lesson.name == claim.lesson)
    target = link(lesson)
    name = Words(f"lesson {lesson.number}", f"第 {lesson.number} 课").in_(language)
    lesson_link = f"[{name}]({target})" if target else name
    quoted = Words(f"**“{claim.says.en}”**", f"**“{claim.says.zh}”**").in_(language)
    comma = Words(", ", "，").in_(language)
    verdict = VERDICTS[claim.verdict].in_(language)
    headline = f"{quoted} {verdict}{comma}{lesson_link}"
    return f"{headline}\n\n{claim.answer.in_(language)}\n\n{_render_code_block(claim.run)}"


def _render_code_block(text: str) -> str:
    return f"```pycon\n{example(text)}\n```"
