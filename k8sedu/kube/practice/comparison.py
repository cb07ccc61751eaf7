"""A page with two films side by side: the student's session, and a good solution.

A click on a Pod in a film shows why it exists.
"""

from dataclasses import replace
from html import escape

from k8sedu.kube.practice.judge import Verdict
from k8sedu.kube.practice.rehearsal import work_of
from k8sedu.kube.practice.sheet import html_of, solution_commands
from k8sedu.kube.practice.task import Task
from k8sedu.kube.views.cluster.film import film
from k8sedu.language import Words, language
from k8sedu.stage.animation.excerpts import retitle_film
from k8sedu.stage.browser.embedding import page_part
from k8sedu.stage.widgets.player import PAGE
from k8sedu.trace import Trace

STYLE = """\
<style>
body { font: 17px/1.5 system-ui, sans-serif; color: #202429; padding: 0 16px 40px }
@media (prefers-color-scheme: dark) { body { color: #E6E9EC } }
header { max-width: 70ch; margin: 24px auto }
h1 { font-size: 28px; line-height: 1.2 } header p { margin: 8px 0 }
main { display: grid; gap: 32px; grid-template-columns: repeat(auto-fit, minmax(min(100%, 640px), 1fr)) }
section { min-width: 0 }
header pre { font-size: 14px; white-space: pre-wrap; overflow-wrap: anywhere }
.holds::before { content: "✓ "; color: #009E73 } .fails::before { content: "✗ "; color: #D55E00 }
</style>
"""


def comparison_page(task: Task, verdict: Verdict, *, seed: int) -> str:
    """Return an HTML page that compares an attempt with a good solution."""
    model_verdict = work_of(task, task.solution, seed=seed).judged()
    checks = "".join(
        f'<p class="{"holds" if problem is None else "fails"}">{html_of(problem or check.name)}</p>'
        for check, problem in verdict.problems
    )
    films = "".join(
        f"<section>{_render_film(title, attempt.trace, task)}</section>"
        for title, attempt in ((YOURS, verdict.attempt), (GOOD, model_verdict.attempt))
    )
    title = escape(task.title.in_())
    head = PAGE.format(title=title) + STYLE
    lesson = f"<p><b>{html_of(task.lesson)}</b></p>"
    hint = f"<p>{escape(CLICK.in_())}</p>"
    header = f"<header><h1>{title}</h1>{checks}{lesson}{_render_solution_script(task, seed)}{hint}</header>"
    return f"{head}{header}<main>{films}</main>\n</body>\n</html>\n"


def _render_solution_script(task: Task, seed: int) -> str:
    """Return the solution's commands if it uses real programs. A film shows only requests."""
    if not task.programs:
        return ""
    commands = "\n".join(solution_commands(task, seed=seed))
    return f"<p>{escape(GOOD.in_())}</p><pre>{escape(commands)}</pre>"


def _render_film(title: Words, trace: Trace, task: Task) -> str:
    """Return the film of a session as a part of a page. It begins when the student takes over."""
    document = film(trace, since_s=task.begin_s, start_s=task.begin_s, language=language())
    return page_part(replace(retitle_film(document, title), start=0))


YOURS = Words("Your session", "你的操作")
GOOD = Words("A model solution", "参考解法")
CLICK = Words(
    "Play or step through both. Click a Pod to see why it exists.",
    "两个动画都可以播放或逐步查看。点击 Pod，可以看到它为什么存在。",
)
