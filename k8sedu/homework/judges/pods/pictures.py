"""The pictures with which the questions on Pods open."""

from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.homework.judges.pictures import Picture
from k8sedu.homework.judges.pods.outputs import OBSERVED_S, simulate_watch_output, states_in
from k8sedu.homework.judges.pods.probes import DAY_SEED, Day
from k8sedu.homework.judges.pods.scenes import generate_failing_pods
from k8sedu.homework.judges.timelines import States, draw_curve, draw_states
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.kube.views.recent_curves import Lane
from k8sedu.language import Words, as_bilingual, say


def without_probes(scene: Mapping[str, Any]) -> Picture:
    """Draw what the application does, and that the kubelet notices none of it."""
    day = Day.of(scene, DAY_SEED)
    rows: dict[Words, States] = {
        as_bilingual(scene["app"]): day.states,
        as_bilingual("Pod"): [(0.0, POD_LOOKS["Ready"])],
    }
    title = Words("Without probes, the Pod is always ready", "没有探针，Pod 始终处于就绪状态")
    caption = say(
        "{app} needs up to {slowest} s to start, is busy for up to {busy} s, and later hangs.",
        "{app} 启动最多要 {slowest} 秒，最长会忙 {busy} 秒，后来彻底卡死。",
        slowest=day.starts,
        **scene,
    )
    return Picture(draw_states(rows, day.end), title, caption)


def five_pods(scene: Mapping[str, Any]) -> Picture:
    """Draw what kubectl has printed, and nothing that it does not know."""
    output = simulate_watch_output(*generate_failing_pods(seed=scene["seed"]), OBSERVED_S)
    rows = {as_bilingual(name): states_in(lines) for name, lines in output.items()}
    title = Words("What kubectl reports in the first minute", "kubectl 在第一分钟里报告的状态")
    return Picture(draw_states(rows, OBSERVED_S), title)


def first_minute(scene: Mapping[str, Any]) -> Picture:
    """Draw the measurements, and leave the rest of the Pod's lifetime empty."""
    measured = scene["measured"]
    # A scale that ends at the final usage would reveal it.
    _, _, last_memory_mi = measured[-1]
    lane = memory_lane(measured, 2 * last_memory_mi)
    title = say("How much memory after {lasts} s?", "{lasts} 秒后需要多少内存？", **scene)
    caption = say(
        "Measured: {a[2]} MiB after {a[0]} s, and {b[2]} MiB after {b[0]} s.",
        "测量结果：第 {a[0]} 秒为 {a[2]} MiB，第 {b[0]} 秒为 {b[2]} MiB。",
        a=measured[0],
        b=measured[-1],
    )
    return Picture(draw_curve(lane, scene["lasts"]), title, caption)


def memory_lane(measured: Sequence[Sequence[float]], top_mi: float) -> Lane:
    """Return the curve of the memory in these measurements."""
    curve = {round(second * 1e6): round(memory * 1024) for second, _, memory in measured}
    name = Words("memory", "内存")
    top_ki = round(top_mi) * 1024
    return Lane(
        name,
        role="blue",
        curves=[curve],
        top=top_ki,
        format=lambda ki: f"{ki // 1024} MiB",
        holds=False,
    )
