"""The checks and pictures of the assignment on controllers."""

from collections.abc import Mapping
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.judges import controllers
from k8sedu.homework.judges.controllers import NAMES, Case, Document, data, pods, search, shops
from k8sedu.homework.judges.pictures import Picture
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.views.cluster.film import film as kube_film
from k8sedu.language import Words

if TYPE_CHECKING:
    from k8sedu.stage.animation.document import Frame

__all__ = ["data_checks", "picture", "pod_checks", "search", "search_checks"]

FOREIGN = "example.com/audit"
"""Another controller's finalizer. The notebook's `shops` has it, too."""


def pod_checks(given: Mapping[str, Any], names: str = "") -> list[Criterion]:
    """Return the checks of a controller for Pods, with the student's own shops."""
    student_shops = shops(*given["shops"], size=given["size"])
    return [
        Criterion(
            ("a new shop gets its Pods", "新商店得到自己的 Pod"),
            pods(student_shops, "new", names=names),
            ("the numbers in the names start at 0", "名称里的编号从 0 开始"),
            weight=2,
        ),
        Criterion(
            ("a shop can change its size", "商店可以改变大小"),
            pods(student_shops, "resized unseen", names=names),
            ("create missing Pods, and delete extra ones", "缺少的要创建，多余的要删除"),
            weight=3,
        ),
        Criterion(
            ("two shops leave each other alone", "两个商店互不干扰"),
            pods(student_shops, "two shops", names=names),
            (
                "both api.create and api.list take an owner",
                "api.create 和 api.list 都有 owner 参数",
            ),
            weight=3,
        ),
    ]


def data_checks(given: Mapping[str, Any], names: str = "") -> list[Criterion]:
    """Return the checks of a controller for Buckets, with the student's own shops."""
    student_shops = shops(*given["shops"], size=given["size"])
    audited_shops = [
        {**shop, "metadata": shop["metadata"] | {"finalizers": [FOREIGN]}} for shop in student_shops
    ]
    return [
        Criterion(
            ("a new shop gets its bucket", "新商店得到自己的存储桶"),
            data(student_shops, "new", names=names),
            ("check the Bucket's name, and give it no owner", "检查存储桶的名称，不要给它属主"),
            weight=2,
        ),
        Criterion(
            ("a deleted shop goes away with its bucket", "删除商店时，存储桶一起消失"),
            data(student_shops, "deleted", finalizer=given["finalizer"], names=names),
            ("keep your finalizer until the Bucket is deleted", "保留你的终结器，直到存储桶被删除"),
            weight=2,
        ),
        Criterion(
            ("a shop can have other finalizers", "商店可以有别的终结器"),
            data(audited_shops, "deleted", names=names),
            ("add and remove only your own finalizer", "只添加和移除你自己的终结器"),
            weight=2,
        ),
        Criterion(
            ("a shop can be deleted at any moment", "随时可以删除商店"),
            data(student_shops, "deleted early", names=names),
            (
                "the finalizer comes first, and a new Bucket may not be in the cache yet",
                "先写终结器；新的存储桶可能还不在缓存里",
            ),
            weight=2,
        ),
    ]


def search_checks(kind: str, names: str = "") -> list[Criterion]:
    """Return the check that searches. Its shops are the same for all, and so is its verdict."""
    judge = controllers.never_breaks(kind, shops("web", "blog", size=2), names=names)
    hint = ("judge.search animates such a run", "judge.search 会用动画展示这样的运行")
    return [Criterion(("the search finds no mistake", "搜索找不到错误"), judge, hint, 4)]


def picture(given: Mapping[str, Any], kind: str, names: str = "") -> Picture:
    """Draw the student's first shop with the Pods or the Bucket that it needs."""
    shop = shops(*given["shops"], size=given["size"])[0]
    frame = _draw_desired_state(Case(kind, names or NAMES[kind], (("shop.yaml", to_text(shop)),)))
    name = given["shops"][0]
    objects = "Pods" if kind == "Pod" else kind
    title = Words(f"The shop {name} and its {objects}", f"商店 {name} 和它的 {kind}")
    return Picture(frame.scene, title, time_us=frame.time_us)


@lru_cache(maxsize=16)  # a class has only a few different shops
def _draw_desired_state(case: Case) -> Frame:
    def create_objects(shop: Document, api: Any) -> int:
        for name in controllers.names_of(case.names, shop):
            manifest: Document = {"kind": case.kind, "metadata": {"name": name}}
            if case.kind == "Pod":
                manifest["spec"] = {"containers": [{"name": "shop", "image": "shop:1"}]}
            if api.get(case.kind, name) is None:
                api.create(manifest, owner=shop if case.kind == "Pod" else None)
        return 1  # ask for another call in a second, because a new Bucket triggers none

    run = controllers.simulate_story(create_objects, case, ["at 1s apply shop.yaml"])
    return kube_film(run, since_s=run.duration_us / 1e6).frames[-1]
