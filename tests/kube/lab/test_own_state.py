"""No experiment gets into a puzzle's design through the editor or a slider."""

from dataclasses import replace

import pytest
from support.puzzle_beds import make_cluster_rush

from k8sedu import kube

EXPERIMENTS = [
    "set image deployment/web web=web:3",
    "set env deployment/web DEBUG=1",
    "label deployment web tried=yes",
    "create configmap notes --from-literal=a=b",
    "autoscale deployment web --min=5 --max=6",
    "delete service web",
]
TOLERATION = "patch deployment/web -p 'spec: {template: {spec: {tolerations: [%s]}}}'"


def read_editor(lab) -> str:
    return next(control.value for control in lab.film.controls if control.id == "edit")


def edit_design(experiments: list[str]):
    """Return the design after a line of the design among experiments, and an edit."""
    lab = make_cluster_rush().lab(controls=["replicas"])
    for line in [*experiments[:1], "scale deployment/web --replicas=3", *experiments[1:]]:
        lab.type(line)
    lab.press("edit", value=read_editor(lab).replace("replicas: 3", "replicas: 7"))
    return lab.design


@pytest.mark.parametrize("experiments", [EXPERIMENTS, EXPERIMENTS[::-1]])
def test_an_edit_gives_the_same_design_after_experiments(experiments: list[str]) -> None:
    """The design's own lines are in the edited text."""
    design = edit_design(experiments)
    assert design == edit_design([])
    assert "replicas: 7" in design.files["edit-1.yaml"]


def test_a_slider_copies_no_experiment() -> None:
    """Its patch replaces a whole list, to which an experiment has added an item."""
    own = "{key: own, operator: Exists, effect: NoExecute, tolerationSeconds: 1}"
    puzzle = make_cluster_rush()
    start = puzzle.start.fork(f"at 5s {TOLERATION % own}", duration="6s")
    slider = kube.FieldControl("seconds", "tolerations[0].tolerationSeconds")
    lab = replace(puzzle, start=start, design=["patch deployment/web"]).lab(controls=[slider])
    lab.type((TOLERATION % f"{own}, {{key: tried, operator: Exists}}").replace("ment/web", " web"))
    lab.press(slider.id, value=5)
    (line,) = lab.design.lines
    assert ("tolerationSeconds: 5" in line, "tried" in line) == (True, False)


def test_the_editor_shows_the_cluster_if_an_edit_is_an_experiment() -> None:
    """Nothing can leak then."""
    lab = replace(make_cluster_rush(), design=["scale"]).lab(controls=["replicas"])
    lab.type(EXPERIMENTS[0])
    assert "web:3" in read_editor(lab)
