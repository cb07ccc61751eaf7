"""Write a Kustomize overlay for production, and leave the base alone."""

from collections.abc import Mapping
from random import Random
from typing import Any

from k8sedu.kube.practice.attempt import Attempt, Folder
from k8sedu.kube.practice.conditions import is_unharmed, keeps_files, runs_image
from k8sedu.kube.practice.manifests import deployment, namespaces, service
from k8sedu.kube.practice.rendered import describe_wrong_setting, drift, objects_in, settings_of
from k8sedu.kube.practice.task import Check, Inspection, Mistake, Script, Task
from k8sedu.language import Words

OVERLAY = "overlays/production"
KUSTOMIZATION = f"{OVERLAY}/kustomization.yaml"
BUILD = f"kubectl kustomize {OVERLAY}"
APPLY = f"kubectl apply -k {OVERLAY}"
HEAD = "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n"
PRODUCTION = f"{HEAD}namespace: production\n"
RESOURCES = "resources:\n- deployment.yaml\n- service.yaml\n"
ON_BASE = "resources:\n- ../../base\n"
CHANGES = (
    ("Deployment", "a new annotation", "新增的注解", "changed-in-the-base"),
    ("Deployment", "a new container setting", "新增的容器设置", "/changed/in/the/base"),
    ("Deployment", "a new variable", "新增的环境变量", "CHANGED_IN_THE_BASE"),
    ("Service", "a new annotation", "新增的注解", "changed-in-the-base"),
)
"""What `add_base_changes` adds to a copy of the base: the kind, the change in both languages, and
the text that must appear in the overlay's output.
"""
PATCH = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {app}
spec:
  template:
    spec:
      containers:
      - name: {app}
        env:
        - name: LOG_LEVEL
          value: {level}
"""
HAS_SETTINGS = Words("the overlay has the production settings", "overlay 包含生产环境的设置")
INHERITS = Words("the overlay inherits changes to the base", "base 的改动会传到 overlay")
RUNS = Words("the cluster matches the overlay", "集群与 overlay 一致")
BASE_IS_KEPT = Words("the files of the base are unchanged", "base 的文件没有改动")


def read_overlay_output(folder: Folder) -> dict[str, dict[str, Any]] | Words:
    """Return the objects that the overlay produces, or why there are none."""
    if not any(path.startswith(f"{OVERLAY}/") for path in folder.files):
        return Words(f"There are no files in {OVERLAY}.", f"{OVERLAY} 里还没有文件。")
    output = folder.outputs[0]
    if output.error:
        return Words(f"`{BUILD}` fails: {output.error}", f"`{BUILD}` 失败了：{output.error}")
    return objects_in(output.text) or Words(f"`{BUILD}` prints nothing.", f"`{BUILD}` 没有输出。")


def has_settings(app: str, wanted: Mapping[str, str]) -> Check:
    """Check the Deployment that the overlay produces, and the namespace of its Service."""

    def problem(attempt: Attempt) -> Words | None:
        objects = read_overlay_output(attempt.folder)
        if isinstance(objects, Words):
            return objects
        for name in (f"Deployment {app}", f"Service {app}"):
            if objects.get(name, {}).get("metadata", {}).get("namespace") != "production":
                return Words(
                    f"The overlay produces no {name} in the namespace production.",
                    f"overlay 没有生成位于命名空间 production 的 {name}。",
                )
        mismatch = describe_wrong_setting(settings_of(objects, app, "LOG_LEVEL"), wanted)
        if mismatch is None:
            return None
        return Words(
            f"The overlay's Deployment has {mismatch.en}",
            f"overlay 生成的 Deployment 中，{mismatch.zh}",
        )

    return Check(HAS_SETTINGS, problem)


def add_base_changes(manifest: str) -> str:
    """Return a manifest of the base with the `CHANGES`. The new variable comes last, so that a
    patch can still address `LOG_LEVEL` by its index.
    """
    annotation, folder, variable, _ = (marker for *_, marker in CHANGES)
    last_line = "          value: debug\n"
    extra_lines = f"        - name: {variable}\n          value: x\n        workingDir: {folder}\n"
    annotated_metadata = f"metadata:\n  annotations:\n    {annotation}: 'true'\n"
    return manifest.replace("metadata:\n", annotated_metadata, 1).replace(
        last_line, last_line + extra_lines
    )


def inherits(app: str) -> Check:
    """Check that a change to each manifest of the base appears in the overlay's output."""

    def problem(attempt: Attempt) -> Words | None:
        if isinstance(read_overlay_output(attempt.folder), Words):
            return Words(
                "There is no working overlay that could inherit from the base.",
                "还没有可用的 overlay，base 的改动无从继承。",
            )
        objects = objects_in(attempt.folder.outputs[1].text)
        for kind, en, zh, marker in CHANGES:
            if marker not in str(objects.get(f"{kind} {app}")):
                return Words(
                    f"If {kind} {app} gets {en} in the base, the overlay does not inherit it.",
                    f"base 里 {kind} {app} {zh}不会出现在 overlay 的输出里。",
                )
        return None

    return Check(INHERITS, problem)


def check_cluster_matches_overlay(attempt: Attempt) -> Words | None:
    """Return how the cluster differs from the overlay's output."""
    objects = read_overlay_output(attempt.folder)
    if isinstance(objects, Words):
        return Words(
            "There is no working overlay to compare with the cluster.",
            "还没有可用的 overlay，无法与集群比较。",
        )
    difference = drift(attempt.after, objects, "default")
    if difference is None:
        return None
    return Words(
        f"The cluster does not match the overlay: {difference.en}",
        f"集群与 overlay 不一致：{difference.zh}",
    )


def workload(app: str, tag: str, level: str, replicas: int) -> str:
    """Return the manifest of the application's Deployment."""
    variables = f"env:\n- name: LOG_LEVEL\n  value: {level}"
    return deployment(app, f"{app}:{tag}", replicas=replicas, container=variables)


def list_overlay_mistakes(app: str, tag: str, level: str, count: int) -> tuple[Mistake, ...]:
    """Return the tempting answers."""
    image = f"{app}:{tag}"
    production_manifest = workload(app, tag, level, count)
    copies = {
        KUSTOMIZATION: PRODUCTION + RESOURCES,
        f"{OVERLAY}/deployment.yaml": production_manifest,
        f"{OVERLAY}/service.yaml": service(app),
    }
    target = f"deployment/{app} -n production"
    edit_base = Mistake(
        Words(
            "Edit the base. Staging gets the production settings the next time it is applied.",
            "直接修改 base。下次应用 staging 时，它也会用上生产环境的设置。",
        ),
        session=Script(
            APPLY,
            {KUSTOMIZATION: PRODUCTION + ON_BASE, "base/deployment.yaml": production_manifest},
        ),
        fails=(BASE_IS_KEPT.en,),
    )
    copy_manifests = Mistake(
        Words(
            "Copy the manifests into the overlay. Later fixes to the base never reach production.",
            "把清单复制到 overlay 里。以后 base 的修复就到不了生产环境。",
        ),
        session=Script(APPLY, copies),
        fails=(INHERITS.en,),
    )
    adjustments = f"""
                {APPLY}
                kubectl scale {target} --replicas={count}
                kubectl set image {target} {app}={image}
                kubectl set env {target} LOG_LEVEL={level}"""
    adjust_with_kubectl = Mistake(
        Words(
            "Adjust the Deployment with kubectl afterwards. The next `apply -k` undoes that.",
            "事后用 kubectl 调整 Deployment。下一次 `apply -k` 会把它改回去。",
        ),
        session=Script(adjustments, {KUSTOMIZATION: PRODUCTION + ON_BASE}),
        fails=(HAS_SETTINGS.en, RUNS.en),
    )
    return (edit_base, copy_manifests, adjust_with_kubectl)


def task(random: Random) -> Task:
    """Return the task: write and apply an overlay."""
    app = random.choice(("wiki", "notes", "gallery"))
    count = random.randint(3, 5)
    tag = f"2.{random.randint(1, 9)}"
    level = random.choice(("warn", "error"))
    image = f"{app}:{tag}"
    manifests = {
        "base/deployment.yaml": workload(app, "dev", "debug", 1),
        "base/service.yaml": service(app),
    }
    base = {"base/kustomization.yaml": HEAD + RESOURCES, **manifests}
    changed_base = {path: add_base_changes(text) for path, text in manifests.items()}
    overlay = {
        KUSTOMIZATION: (
            f"{PRODUCTION}{ON_BASE}replicas:\n- name: {app}\n  count: {count}\n"
            f'images:\n- name: {app}\n  newTag: "{tag}"\npatches:\n- path: log-level.yaml\n'
        ),
        f"{OVERLAY}/log-level.yaml": PATCH.format(app=app, level=level),
    }
    title = Words("One base, two environments", "一个 base，两套环境")
    story = Words(
        f"`{app}` runs in the namespace `staging`, from the Kustomize overlay in"
        " `overlays/staging`. Today it goes into production. All environments share the"
        " manifests in `base`, so that a fix there reaches each of them.",
        f"`{app}` 运行在命名空间 `staging` 里，来自 `overlays/staging` 这个 Kustomize overlay。今天它要上"
        "生产环境。所有环境共用 `base` 里的清单，这样在那里修一次，每个环境都能用上。",
    )
    goal = Words(
        f"Write the overlay `{OVERLAY}` on top of the base, and apply it. The overlay must set"
        f" the namespace `production`, {count} replicas, the image `{image}`, and the value"
        f" `{level}` for the container's `LOG_LEVEL`. What runs must match the overlay. Do not"
        " change the base or what runs in staging.",
        f"在 base 之上编写 overlay `{OVERLAY}` 并应用。overlay 要设置命名空间 `production`、{count} 个副本、"
        f"镜像 `{image}`，并把容器的 `LOG_LEVEL` 的值设为 `{level}`。实际运行的内容要与 overlay 一致。"
        "不要改动 base，也不要影响 staging 里运行的内容。",
    )
    files = {
        **base,
        "overlays/staging/kustomization.yaml": f"{HEAD}namespace: staging\n{ON_BASE}",
    }
    hidden_files = {"namespaces.yaml": namespaces("staging", "production")}
    setup = Script("kubectl apply -k overlays/staging")
    inspections = (Inspection(BUILD), Inspection(BUILD, changed_base))
    settings_correct = has_settings(
        app, {"replicas": str(count), "image": image, "LOG_LEVEL": level}
    )
    checks = (
        settings_correct,
        inherits(app),
        Check(RUNS, check_cluster_matches_overlay),
        runs_image(app, image, count, "production"),
        keeps_files(base, name=BASE_IS_KEPT),
        is_unharmed(Words("staging", " staging"), ("Deployment staging/", "Service staging/")),
    )
    hints = (
        Words(
            "How does `overlays/staging/kustomization.yaml` refer to the base?",
            "`overlays/staging/kustomization.yaml` 是怎样引用 base 的？",
        ),
        Words(
            "A kustomization has the fields `namespace`, `replicas` (with `name` and `count`) and"
            " `images` (with `name` and `newTag`). The variable needs an entry in `patches`.",
            "kustomization 有 `namespace`、`replicas`（含 `name` 和 `count`）和 `images`（含 `name` 和"
            " `newTag`）这几个字段。环境变量要通过 `patches` 修改。",
        ),
        Words(
            "A patch is a partial Deployment with its name, the container's name, and the new"
            f" `env`. List its file as `- path: FILE`. Preview with `{BUILD}`, then run `{APPLY}`.",
            "补丁是一个不完整的 Deployment，只写它的名字、容器的名字和新的 `env`，再用 `- path: 文件名` 列出。"
            f"先用 `{BUILD}` 预览，再运行 `{APPLY}`。",
        ),
    )
    solution = Script(f"{BUILD}\n{APPLY}\nkubectl get pods -n production", overlay)
    lesson = Words(
        "Safer: `kubectl diff -k FOLDER` shows what an overlay would change before you apply it.",
        "更稳妥：应用之前，先用 `kubectl diff -k 文件夹` 看看 overlay 会改动什么。",
    )
    return Task(
        title=title,
        group="workloads",
        level="medium",
        minutes=8,
        story=story,
        goal=goal,
        programs=("kubectl",),
        files=files,
        hidden_files=hidden_files,
        prepare="at 0s apply -f namespaces.yaml",
        setup=setup,
        begin_s=30,
        settle_s=30,
        watch_s=5,
        inspections=inspections,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=list_overlay_mistakes(app, tag, level, count),
        lesson=lesson,
    )
