"""A `$` in a user's value stays text in every chart, and the user's own formulas stay formulas."""

import ast
from pathlib import Path

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from matplotlib.cbook import is_math_text

import k8sedu
from k8sedu import borg, etcd, raft
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain, list_texts
from k8sedu.trace.verbs import verbs_of
from k8sedu.workload.arrivals import make_default
from k8sedu.workload.views.charts import wait_cdf

VALUES = ["$5-$10", "$HOME_$USER_"]
"""As formulas, the first would lose its signs, and the second is an error."""


def list_formulas(ax):
    """Draw a chart, and return the texts that matplotlib has typeset."""
    ax.figure.draw_without_rendering()
    texts = [text for text in list_texts(ax.figure) if text.get_parse_math()]
    return [text.get_text() for text in texts if is_math_text(text.get_text())]


def shows(ax, value):
    return any(value in text.get_text() for text in list_texts(ax.figure))


@pytest.mark.parametrize("value", VALUES)
@pytest.mark.parametrize("is_given", [False, True])
def test_a_value_in_a_headline(value, is_given):
    """The Axes may be the user's, whose title exists before the chart."""
    run = etcd.run_commands(f"put price {value}")
    ax = run.plot(at=run[1], ax=plt.subplots()[1] if is_given else None)
    assert shows(ax, value)
    assert list_formulas(ax) == []


def simulate_borg(value):
    workload = make_default(0)
    jobs = [job._replace(name=f"{value}{job.name}", user=value) for job in workload.jobs[:3]]
    return borg.simulate(workload._replace(jobs=tuple(jobs)), duration="6s")


RUNS = {
    "etcd": lambda value: etcd.simulate(
        f"at 2s c1: lease grant 5; at 2s c2: watch {value}; at 3s c1: put {value} {value} lease 1",
        duration="4s",
    ),
    "raft": lambda value: raft.simulate(f"at 1s request price={value}", duration="2s"),
    "borg": simulate_borg,
}


@pytest.mark.parametrize("system", RUNS)
def test_no_view_has_a_formula(system):
    """At least one view shows the value."""
    run = RUNS[system](VALUES[1])
    drawn_count = 0
    for view in verbs_of(run.system).views:
        try:
            ax = run.plot(view)
        except k8sedu.K8sEduError:  # the run has nothing for this view
            continue
        assert list_formulas(ax) == [], view
        drawn_count += shows(ax, VALUES[1])
    assert drawn_count


def test_every_chart_of_a_system_keeps_its_text_plain():
    """A user may call a chart's function directly, and not through `run.plot`."""
    package = Path(k8sedu.__file__).parent
    paths = [path for path in package.rglob("*.py") if package / "stage" not in path.parents]
    sources = [path.read_text(encoding="utf-8") for path in paths]
    decorators = {
        node.name: [ast.unparse(decorator) for decorator in node.decorator_list]
        for source in sources
        if "Axes" in source
        for node in ast.parse(source).body
        if isinstance(node, ast.FunctionDef)
        and node.returns
        and "Axes" in ast.unparse(node.returns)
    }
    unguarded = [name for name in decorators if "keep_text_plain()" not in decorators[name]]
    assert "wait_cdf" in decorators
    assert [name for name in unguarded if not name.startswith("_")] == []


def test_a_chart_that_is_called_directly():
    """The labels of the runs are in its legend."""
    ax = wait_cdf(dict.fromkeys(VALUES, borg.simulate(duration="5s")))
    assert shows(ax, VALUES[1])
    assert list_formulas(ax) == []


def test_titles_and_labels_of_a_comparison():
    """Both are written after the chart itself."""
    run = raft.simulate(duration="1s")
    rows = k8sedu.compare(dict.fromkeys(VALUES, run)).plot(title=VALUES[1])
    assert shows(rows[0], VALUES[0])
    assert list_formulas(rows[0]) == []


def test_ticks_and_legends_but_not_a_logarithmic_axis():
    """Matplotlib writes the powers of ten as formulas."""
    with keep_text_plain():
        ax = charts.axes()
        ax.bar(VALUES, [1, 1000], label=VALUES[1], log=True)
        ax.legend()
    formulas = list_formulas(ax)
    assert formulas
    assert all("mathdefault" in formula for formula in formulas)


def test_the_users_formulas_stay():
    """They are in another Axes of the figure, or are added afterwards."""
    _, (own, ax) = plt.subplots(2)
    own.set_title("$a$")
    own.semilogy([1, 1000])
    run = etcd.run_commands(f"put price {VALUES[1]}")
    run.plot(at=run[1], ax=ax)
    ax.set_title("$b$")
    ax.set_xlabel("$c$")
    ax.text(0, 0, "$d$")
    assert {"$a$", "$b$", "$c$", "$d$", r"$\mathdefault{10^{1}}$"} <= {*list_formulas(ax)}
    assert mpl.rcParams["text.parse_math"]
