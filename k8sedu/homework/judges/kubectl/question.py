"""The checks and the picture of the assignment with the real kubectl."""

from collections.abc import Mapping
from typing import Any

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.judges.kubectl import repairs
from k8sedu.homework.judges.kubectl.shops import APP, NO_ROOM, shop_of
from k8sedu.homework.judges.pictures import Picture
from k8sedu.kube import views
from k8sedu.language import Words

ORDINALS = (("first", "一"), ("second", "二"), ("third", "三"))
COMPARE = (
    "compare the Service and the Deployment with the handbook, and read the Pods' events",
    "把 Service 和 Deployment 与手册比较，并查看 Pod 的事件",
)


def checks(handbook: Mapping[str, Any], *, more: int = 0) -> list[Criterion]:
    """Return the checks of a session. Each application needs `more` Pods than its handbook says."""
    shop = {**handbook, "more": more}
    labels = [(f"the {en} application answers", f"第{zh}个应用有回答") for en, zh in ORDINALS]
    room = Criterion(
        ("there is room for Pods", "集群容得下 Pod"),
        repairs.has_room(shop),
        ("look at the events of missing or Pending Pods", "查看缺少的或 Pending 的 Pod 的事件"),
    )
    applications = [
        Criterion(label, repairs.serves(shop, index), COMPARE, weight=4)
        for index, label in enumerate(labels)
    ]
    same_objects = Criterion(
        ("repaired, not replaced", "是修好，不是换新"),
        repairs.keeps_objects(shop),
        ("use edit, patch, set or scale", "请使用 edit、patch、set 或 scale"),
        weight=6,
    )
    no_harm = Criterion(
        ("data and neighbors are not affected", "数据和邻居都没有受损"),
        repairs.harms_nobody(shop),
        ("leave the claims and reports as they are", "不要改动申领和 reports"),
        weight=3,
    )
    few_changes = Criterion(
        ("few changes were enough", "改动不多"),
        repairs.changes_little(shop),
        ("once you know all four problems, start over", "找到全部四个故障后，可以从头再来"),
        weight=3,
    )
    return [room, *applications, same_objects, no_harm, few_changes]


def picture(handbook: Mapping[str, Any], *, more: int = 0) -> Picture:
    """Draw the shop as it should run. The broken shop would give away its problems."""
    shop = shop_of(handbook)
    apps = [app._replace(replicas=app.replicas + more) for app in shop.apps]
    correct_files = {f"{app.name}.yaml": APP.format(**app._asdict()) for app in apps}
    harmless_lines = tuple(line for line in shop.lines if line not in NO_ROOM.values())
    healthy = shop._replace(files=shop.files | correct_files, lines=harmless_lines)
    run = repairs.open_shop(healthy, handbook["seed"]).trace()
    title = Words("Your shop as it should run", "你的商店正常运行时的样子")
    return Picture(views.cluster_scene(run), title, time_us=run.duration_us)
