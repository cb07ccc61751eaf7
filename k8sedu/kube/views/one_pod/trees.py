"""One object in etcd's two trees: a step for each of its revisions.

Left out: steps for the writes to other keys, which are only counted, and the comparison that guards
each write.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from functools import cache, partial
from typing import cast

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.run_frames import ReplayFrame
from k8sedu.etcd.views.key_labels import KEY_ROOM, printable
from k8sedu.etcd.views.trees.film import LEGEND
from k8sedu.etcd.views.trees.moments import RECORD, Moment
from k8sedu.etcd.views.trees.parts import PARTS
from k8sedu.etcd.views.trees.scene import NO_WALK, Painter
from k8sedu.etcd.views.trees.search import record_at
from k8sedu.kube.api.kinds import KINDS, registry_key
from k8sedu.kube.apiserver.etcd_log import EtcdLog
from k8sedu.kube.apiserver.object_history import History, Version
from k8sedu.kube.views.one_pod.milestones import milestones_of, summarize
from k8sedu.kube.views.one_pod.steps import Candidate, film_of
from k8sedu.language import Words, plural, say, sentences
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.story import Point
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.text_metrics import fit, text_width

NOTE = Words("Keys (as kind/name) and values are abridged", "键简写为“类别/名称”，值已省略")
KIND_WORDS = {
    "Pod": "pod",
    "Node": "node",
    "Event": "event",
    "EndpointSlice": "slice",
    "Endpoints": "svc-ep",
    "PriorityClass": "priority",
}
"""Other kinds have kubectl's short name."""


def trees_film(log: EtcdLog, history: History) -> Document:
    """Return the animation of an object's key and records."""
    history = log.complete(history)
    milestones = milestones_of(history)
    labels = label_objects(log.stores[history[-1].revision]["keys"])
    painters = cache(Painter)  # a painter reads only the pages that are new to it
    steps = []
    for before, milestone in zip([None, *history], milestones, strict=False):
        version = milestone.version
        draw = partial(_draw_revision, painters, log, labels, version.revision)
        steps.append(
            Candidate(version.time_us, milestone.point, _describe_write(version, before), draw)
        )
    headline, sentence = summarize(milestones)
    steps.append(steps[-1]._replace(point=Point(0, "ending", headline, "end"), sentence=sentence))
    title = say("{name} in etcd’s two trees", "etcd 两棵树中的 {name}", name=history.title)
    return film_of(title, steps, LEGEND, PARTS)


def label_objects(keys: Iterable[str]) -> Labels:
    """Return distinct labels of the form kind/name. Events and look-alikes get numbers.

    >>> list(label_objects(["/registry/events/a/web.1886", "/registry/minions/node-1"]).values())
    ['event #1', 'node/node-1']
    """
    word_by_prefix = {}
    for kind in KINDS.values():
        short_name = kind.SHORT[0] if kind.SHORT else kind.KIND.lower()
        word_by_prefix[registry_key(kind, "", "")] = KIND_WORDS.get(kind.KIND) or short_name
    by_kind: dict[str, dict[str, str]] = {}
    for key in sorted(keys):
        folder = printable(key.removeprefix("/registry/").partition("/")[0])
        word = next(
            (word_by_prefix[prefix] for prefix in word_by_prefix if key.startswith(prefix)), folder
        )
        names = by_kind.setdefault(fit(word, 0.6 * KEY_ROOM), {})
        names[key] = printable(key.rpartition("/")[2])
    labels = Labels()
    for word, names in by_kind.items():
        name_width = KEY_ROOM - text_width(f"{word}/")
        # With the kind among them, the names keep the first words that they share.
        shortened = label_names([*names.values(), word], name_width) if word == "pod" else Labels()
        texts = {key: fit(shortened[name], name_width) for key, name in names.items()}
        counts = Counter(texts.values())
        for number, (key, text) in enumerate(texts.items(), 1):
            is_unclear = word == "event" or counts[text] > 1
            labels[key] = f"{word} #{number}" if is_unclear else f"{word}/{text}"
    return labels


def _describe_write(version: Version, before: Version | None) -> Words:
    forms = (
        "{who} sends it to the API server, and etcd appends a record.",
        "{who} 把它发给 API 服务器，etcd 追加一条记录。",
    )
    if version.writer == "kube-apiserver":
        forms = (
            "The API server changes it, and etcd appends a record.",
            "API 服务器修改它，etcd 追加一条记录。",
        )
    if version.is_gone:
        forms = (
            "{who} asks the API server to delete it, and etcd appends a tombstone.",
            "{who} 请求 API 服务器删除它，etcd 追加墓碑。",
        )
    sentence = say(*forms, who=version.writer)
    count = version.revision - before.revision - 1 if before else 0
    forms = (
        "Since revision {n}: {writes} to other keys.",
        "修订版本 {n} 之后对其他键有 {count} 次写入。",
    )
    other_writes = say(
        *forms, writes=plural(count, "write"), count=count, n=version.revision - count - 1
    )
    return sentences(sentence, other_writes) if count else sentence


def _draw_revision(
    painters: Callable[[Form], Painter], log: EtcdLog, labels: Labels, revision: int, form: Form
) -> Scene:
    frame = cast("ReplayFrame", log.stores[revision].evolve(walk=NO_WALK))
    record = record_at(frame, Revision(revision, 0))
    command = ("put", record.key, record.value) if record.value else ("delete", record.key)
    moment = Moment(
        frame,
        frame,
        kind="pages_append",
        command=words_of(*command),
        key=record.key,
        anchor=record.revision,
        reached=RECORD,
        records=(record,),
        stages=("pages_append",),
        run_labels=labels,
    )
    return painters(form).picture(moment, note=NOTE)
