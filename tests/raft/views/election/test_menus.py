from k8sedu.language import Words
from k8sedu.raft.sim import simulate
from k8sedu.raft.views.election.menus import MENUS, controls
from k8sedu.stage.animation.document import Slider


def test_controls_show_the_run() -> None:
    """Every slider shows the run's parameter, which is within its range."""
    trace = simulate(size=4, seed=1, duration_ms=5, spares=1)
    shown = {
        control.id: control
        for control in controls(trace.parameters, {"demo": Words("demo", "演示")}, loss=0.25)
    }
    values = {name: control.value for name, control in shown.items() if isinstance(control, Slider)}
    assert values == {
        "size": 4,
        "spares": 1,
        "loss": 25,
        "delay": 6.0,
    }
    assert shown["timeouts"].value == (150, 300)
    assert all(
        control.low <= control.value <= control.high
        for control in shown.values()
        if isinstance(control, Slider)
    )


def test_menus_speak_both_languages() -> None:
    """Every menu item has its own Chinese text. An action without a label is a direct click."""
    lines = [action.label for menu in MENUS.values() for action in menu if action.label]
    assert all(isinstance(label, Words) and label.en != label.zh for label in lines)
