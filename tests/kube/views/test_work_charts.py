"""Tests for the charts of DaemonSets and Jobs."""

import pytest

from k8sedu.kube.views.pod_spans import RunError
from k8sedu.kube.views.work_charts import job_timeline, node_timeline
from k8sedu.stage.scenes.theme import Theme
from k8sedu.trace import Trace

LOOKS: tuple[tuple[str, Theme], ...] = (("en", "light"), ("zh", "dark"))


@pytest.mark.parametrize(("language", "theme"), LOOKS)
def test_each_node_has_a_lane(daemons: Trace, language: str, theme: Theme) -> None:
    """The lanes include nodes that are added and removed; versions are labelled, and each update
    briefly leaves a node without its Pod.
    """
    ax = node_timeline(daemons, language=language, theme=theme)
    assert [label.get_text() for label in ax.get_yticklabels()] == [
        "node-1",
        "node-2",
        "node-3",
        "node-4",
    ]
    assert {"log:1", "log:2"} <= {text.get_text() for text in ax.texts}
    assert len(ax.lines) >= 8


@pytest.mark.parametrize(("language", "theme"), LOOKS)
def test_each_try_has_a_lane(work: Trace, language: str, theme: Theme) -> None:
    """There are four Pods for three indexes, and two for the Job that fails after two attempts; the
    chart can be restricted to one Job.
    """
    ax = job_timeline(work, language=language, theme=theme)
    assert len(ax.get_yticks()) == 6
    assert any("BackoffLimitExceeded" in text.get_text() for text in ax.texts)
    assert len(job_timeline(work, job="render").get_yticks()) == 4


def test_a_run_without_such_an_object_is_refused(daemons: Trace, work: Trace) -> None:
    """The error says what was expected."""
    with pytest.raises(RunError, match="without a Job, expected a run that creates one"):
        job_timeline(daemons)
    with pytest.raises(
        RunError, match="got the Job 'x', expected default/render, default/hopeless"
    ):
        job_timeline(work, job="x")
