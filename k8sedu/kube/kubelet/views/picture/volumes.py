"""Draw what a Pod's containers share: the network above them, and the volumes below them.

A volume that ends with the Pod is inside the Pod's frame, and any other one is outside.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.kubelet.views.picture.layout import LINE, LINK, PodPlan
from k8sedu.kube.kubelet.views.picture.texts import choose_text, measure_text
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.text_styles import (
    body_right,
    body_text,
    bold_text,
    muted_right,
    muted_text,
)
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Group, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen

INSET = 8.0
LINK_SPACING = 9.0
VOLUME = Words("volume", "卷")
FROM_OBJECTS = Words("read-only files from the API", "来自 API 的只读文件")
WITH_POD = Words("lasts as long as the Pod", "与 Pod 同生共灭")
LIFETIMES = {
    "emptyDir": WITH_POD,
    "ephemeral": WITH_POD,
    "hostPath": Words("stays on this node", "留在这个节点上"),
    "persistentVolumeClaim": Words("outlives the Pod", "比 Pod 存在得更久"),
    **dict.fromkeys(("configMap", "secret", "downwardAPI", "projected"), FROM_OBJECTS),
}
"""Kind of volume → how long its files last."""


def describe_network(pod: Frozen) -> tuple[list[Words], Words]:
    """Return the texts for a Pod's network from the longest to the shortest, and who holds it."""
    if not pod.pause:
        return [Words("no network", "没有网络")], Words("no pause container", "没有 pause 容器")
    holder = Words("held by the pause container", "由 pause 容器持有")
    if pod.get("has_host_network"):
        return [Words("the node's own network", "节点自己的网络")], as_bilingual("hostNetwork")
    forms = "one network: {ip} and localhost", "同一个网络：{ip} 和 localhost"
    address = as_bilingual(pod.ip)
    if old_ip := pod.get("old_ip"):
        address = say("{new} (was {old})", "{new}（原为 {old}）", new=pod.ip, old=old_ip)
    return [say(*forms, ip=address), address], holder


def draw_network(plan: PodPlan, pod: Frozen, *, is_target: bool) -> Iterator[Shape]:
    """Draw the network, and the line with the ports of each container that runs."""
    box = plan.network
    prefix = f"network/{plan.name}"
    texts, holder = describe_network(pod)
    text = choose_text(texts, box.w - 2 * INSET - (0 if plan.is_narrow else widest(holder) + INSET))
    stroke = "line" if pod.pause else "grey"
    shapes = (
        _draw_bar(prefix, box, "orange" if is_target else stroke, is_missing=not pod.pause),
        body_text(f"{prefix}/text", box.x + INSET, box.y + 11, text),
        *_draw_remark(prefix, plan, box, [holder], measure_text(text)),
    )
    yield Group(prefix, 0, 0, shapes, layer=2, label=Words("the Pod's network", "Pod 的网络"))
    for name, container in pod.containers.items() if plan.has_links else ():
        if container.state in ("running", "stopping") and pod.pause:
            place = plan.containers[name]
            x = _find_link_x(plan, place, 0)
            port_id = f"port/{plan.name}/{name}"
            yield Line(f"{port_id}/line", x, box.y + box.h, x, place.y, stroke="muted", layer=1)
            if ports := " ".join(f":{port}" for port in container.get("ports", ())):
                text = fit(ports, place.x + place.w - x - 6)
                yield muted_text(f"{port_id}/text", x + 6, place.y - LINK / 2, text, layer=1)


def describe_volume(spec: Frozen, name: str, *, is_gone: bool) -> list[Words]:
    """Return the texts for a volume's kind and lifetime, from the longest to the shortest."""
    kind = spec.volumes[name]
    lifetime = LIFETIMES.get(kind)
    if is_gone:
        lifetime = Words("deleted with the Pod", "已随 Pod 删除")
    if lifetime is None:
        return [as_bilingual(kind)]
    scope, _, source = spec.get("places", {}).get(name, "").partition(":")
    kinds = [kind]
    if scope == "node":
        kinds = [f"{kind} {source}", kind]
    elif scope == "claim":
        kinds = [
            f"PersistentVolumeClaim {source.partition('/')[2]}",
            "PersistentVolumeClaim",
            "PVC",
        ]
    return [
        *(say("{a}: {b}", "{a}：{b}", a=text, b=lifetime) for text in kinds),
        as_bilingual(kinds[-1]),
    ]


def list_files(frame: Frozen, spec: Frozen, volume: str) -> list[str]:
    """Return the files that containers have written to a volume."""
    paths = frame.get("files", {}).get(spec.get("places", {}).get(volume), ())
    return [path.lstrip("/") for path in paths]


def draw_volumes(plan: PodPlan, frame: Frozen) -> Iterator[Shape]:
    """Draw the volumes and their mounts. Of a Pod that is gone, only the outer volumes remain."""
    pod = frame.pods.get(plan.name)
    for name, box in plan.volumes.items():
        is_gone = pod is None and not plan.is_outside(name)
        if name:
            yield _draw_volume(plan, name, frame, is_gone=is_gone)
        else:
            prefix = f"volume/{plan.name}/+"
            forms = "{n} more volumes: {names}", "另外 {n} 个卷：{names}"
            text = say(*forms, n=len(plan.more_volumes), names=", ".join(plan.more_volumes))
            label = muted_text(f"{prefix}/text", box.x + INSET, box.y + 11, fit(text, box.w - 16))
            bar = _draw_bar(prefix, box, "line", is_missing=is_gone)
            yield Group(prefix, 0, 0, (bar, label), layer=2, label=text)
    for name, container in pod.containers.items() if pod and plan.has_links else ():
        yield from _draw_mounts(plan, name, container)


def _draw_volume(plan: PodPlan, name: str, frame: Frozen, *, is_gone: bool) -> Group:
    box = plan.volumes[name]
    prefix = f"volume/{plan.name}/{name}"
    y = box.y + 11
    name_x = box.x + INSET + widest(VOLUME) + 4
    label = fit(name, box.w / 4)
    files_x = name_x + widest(label, weight=600) + 10
    stroke = "grey" if plan.is_outside(name) or is_gone else "line"
    shapes: list[Shape] = [
        _draw_bar(prefix, box, stroke, is_missing=is_gone),
        body_right(f"{prefix}/word", name_x - 4, y, VOLUME),
        bold_text(f"{prefix}/name", name_x, y, label, label=name if label != name else None),
    ]
    used_width = files_x - box.x
    if files := [] if is_gone else list_files(frame, plan.spec, name):
        room = box.x + box.w - files_x - INSET - (8 if plan.is_narrow else 215)
        count = say("{n} files", "{n} 个文件", n=len(files))
        text = choose_text([", ".join(files), count] if len(files) > 1 else files, room)
        width = measure_text(text) + 8
        shapes.append(Rect(f"{prefix}/paper", files_x, y - 8, width, 16, r=3, fill="tint:yellow"))
        shapes.append(body_text(f"{prefix}/files", files_x + 4, y, text, label=", ".join(files)))
        used_width += width
    remarks = describe_volume(plan.spec, name, is_gone=is_gone)
    shapes += _draw_remark(prefix, plan, box, remarks, used_width)
    return Group(prefix, 0, 0, tuple(shapes), layer=2, label=say("volume {n}", "卷 {n}", n=name))


def _draw_bar(prefix: str, box: Box, stroke: str, *, is_missing: bool) -> Rect:
    width = 2.5 if stroke == "orange" else 1
    return Rect(
        f"{prefix}/bar", *box, r=5, fill="paper", stroke=stroke, width=width, dashed=is_missing
    )


def _draw_remark(
    prefix: str, plan: PodPlan, box: Box, texts: Sequence[Words], used_width: float
) -> Iterator[Shape]:
    """Draw the gray text of a bar on its right, or on a phone in a second line."""
    if plan.is_narrow:
        text = choose_text(texts, box.w - 2 * INSET)
        yield muted_text(f"{prefix}/remark", box.x + INSET, box.y + 11 + LINE, text)
    else:
        text = choose_text(texts, box.w - used_width - 3 * INSET)
        yield muted_right(f"{prefix}/remark", box.x + box.w - INSET, box.y + 11, text)


def _find_link_x(plan: PodPlan, container: Box, depth: int) -> float:
    """The line to a lower volume is further left, so that it crosses no path."""
    first_x = container.x + 14 + LINK_SPACING * max(len(plan.volumes) - 1, 0)
    return first_x - LINK_SPACING * depth


def _draw_mounts(plan: PodPlan, name: str, container: Frozen) -> Iterator[Shape]:
    place = plan.containers[name]
    paths = dict.fromkeys(container.mounts, "")
    for volume, path in zip(container.mounts, container.get("paths", ()), strict=False):
        paths[volume] = f"{paths[volume]} {path}".lstrip()
    bars = list(plan.volumes.values())
    for depth, (volume, box) in enumerate(plan.volumes.items()):
        if volume not in paths:
            continue
        prefix = f"mount/{plan.name}/{name}/{volume}"
        x = _find_link_x(plan, place, depth)
        # A line stops short of each bar that it only passes.
        tops = [place.y + place.h, *(bar.y + bar.h + 3 for bar in bars[:depth])]
        bottoms = [*(bar.y - 3 for bar in bars[:depth]), box.y]
        for number, (top, bottom) in enumerate(zip(tops, bottoms, strict=True)):
            yield Line(f"{prefix}/line/{number}", x, top, x, bottom, stroke="muted", layer=1)
        yield Circle(f"{prefix}/dot", x, box.y, 2.5, fill="muted", layer=3)
        text = fit(paths[volume], place.x + place.w - x - 6)
        yield muted_text(f"{prefix}/path", x + 6, box.y - LINK / 2, text, layer=1)
