"""What the cluster's prompt says to a wrong line. An error of kubectl keeps its real words."""

from collections.abc import Callable
from pkgutil import resolve_name

from k8sedu.errors import K8sEduError
from k8sedu.kube.kubectl import Result
from k8sedu.kube.kubectl.verbs import TOP_LEVEL_COMMANDS
from k8sedu.language import Words
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.prompts import PromptGuide

KUBECTL = ("kubectl", "k")
POD_QUESTIONS = ("get pods", "get pod POD", "describe pod POD", "logs POD")
OTHER_COMMANDS = (
    "get nodes",
    "delete deployment NAME",
    "cordon NODE",
    "uncordon NODE",
    "exec POD -- ls",
)
NO_ANSWER = Words("", "")


def build_guide(lab: Explorer, enter: Callable[[str], Result | None], now_us: int) -> PromptGuide:
    """Return the guide to a prompt, where `enter` runs a line and returns any output."""

    def run_line(text: str) -> None:
        if (answer := enter(text)) and answer.exit:
            raise K8sEduError(answer.problem)

    lines = resolve_name("k8sedu.kube.sim.lines:LINES")  # loads NumPy, so not before it is needed
    forms = (*lines.list_forms(), *POD_QUESTIONS, *OTHER_COMMANDS, *TOP_LEVEL_COMMANDS)
    return PromptGuide(lab, run_line, forms, now_us, KUBECTL)


def explain_failure(guide: PromptGuide, text: str, answer: Result) -> Words:
    """Return kubectl's error with a sentence below it. For any other output, return nothing: a
    program in a container may fail although the line is right.
    """
    if not answer.problem.lower().startswith("error"):
        return NO_ANSWER
    return guide.annotate(text, "\n".join([*answer.lines, answer.problem]), "kubectl")
