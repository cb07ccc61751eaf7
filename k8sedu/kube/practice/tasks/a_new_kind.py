"""A CustomResourceDefinition from scratch, with a schema that rejects wrong objects."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

DEFINITION = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backups.{group}
spec:
  group: {group}
  scope: {scope}
  names:
    kind: Backup
    plural: backups
    shortNames: [bk]
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
"""
SCHEMA = """\
        required: [spec]
        properties:
          spec:
            type: object
            required: [database]
            properties:
              database:
                type: string
              keep:
                type: integer
                minimum: 1
                maximum: {most}
"""
NO_SCHEMA = "        x-kubernetes-preserve-unknown-fields: true\n"
LONG_NAME = "EU_West.orders-" + "0123456789" * 10
"""Any string is a valid name of a database."""
INVALID = ("", "spec: {keep: 1}", "spec: {database: 7}", "spec: {database: null}")
ACCEPTS = Words("valid Backups are accepted with their fields", "合法的 Backup 被接受，字段完整")
REJECTS = Words("invalid Backups are rejected", "不合法的 Backup 被拒绝")
NAMED = Words("backups are namespaced, with the short name bk", "backups 属于命名空间，简称 bk")


def task(random: Random) -> Task:
    """Return the task: teach the API server a new kind, and its rules."""
    group = random.choice(("shop.example", "campus.example", "clinic.example"))
    max_keep = random.choice((7, 14, 30))
    valid = _list_valid_specs(max_keep)
    invalid = _list_invalid_specs(max_keep)
    header = f"apiVersion: {group}/v1\nkind: Backup\nmetadata:\n  name: "
    test_files = {
        f"tried-{number}.yaml": f"{header}tried-{number}\n{body}\n"
        for number, body in enumerate((*valid, *invalid))
    }
    dry_run_flags = "--dry-run=server -o jsonpath={.spec.database}/{.spec.keep}"

    def write_crd(scope: str, schema: str) -> str:
        return (DEFINITION + schema).format(group=group, scope=scope, most=max_keep)

    story = Words(
        "The database team is writing an operator, and wants to describe each backup as an"
        " object. Their first one is in `nightly.yaml`, but `kubectl apply` fails with `no"
        ' matches for kind "Backup"`.',
        "数据库组正在写一个 Operator，想把每个备份描述成一个对象。第一个对象写在 `nightly.yaml` 里，"
        '可是 `kubectl apply` 报错 `no matches for kind "Backup"`。',
    )
    goal = Words(
        f"Define the namespaced kind `Backup` in `{group}/v1`, with the plural `backups` and"
        " the short name `bk`. Every Backup must have a string `spec.database`. `spec.keep` is"
        f" an optional integer from 1 to {max_keep}. The API server must reject Backups that break"
        " these rules.",
        f"在 `{group}/v1` 里定义属于命名空间的类别 `Backup`，复数形式是 `backups`，简称是 `bk`。每个 "
        f"Backup 都必须有字符串 `spec.database`。`spec.keep` 可以不写，是 1 到 {max_keep} 的整数。违反这些"
        "规则的 Backup 必须被 API 服务器拒绝。",
    )
    files = {"nightly.yaml": f"{header}nightly\nspec:\n  database: orders\n  keep: 3\n"}
    hidden_files = {
        "backups-crd.yaml": write_crd("Namespaced", SCHEMA),
        "no-schema.yaml": write_crd("Namespaced", NO_SCHEMA),
        "optional-spec.yaml": write_crd("Namespaced", SCHEMA.partition("\n")[2]),
        "cluster-wide.yaml": write_crd("Cluster", SCHEMA),
        **test_files,
    }
    afterwards = (
        "".join(f"at 1s create -f {file} {dry_run_flags}\n" for file in test_files)
        + f"at 1s get crd backups.{group} -o jsonpath={{.spec.scope}}/{{.spec.names.shortNames}}"
    )
    checks = _build_checks(valid, invalid)
    hints = (
        Words(
            "Which object adds a kind to the API server? `kubectl api-resources"
            " --api-group=apiextensions.k8s.io`",
            "哪种对象能给 API 服务器增加新的类别？`kubectl api-resources "
            "--api-group=apiextensions.k8s.io`",
        ),
        Words(
            f"The CustomResourceDefinition must be named `backups.{group}`. It needs `group`,"
            " `scope`, `names` and `versions`, each with `name`, `served`, `storage` and"
            " `schema.openAPIV3Schema`.",
            f"CustomResourceDefinition 的名字必须是 `backups.{group}`。它需要 `group`、`scope`、"
            "`names` 和 `versions`，每个版本要有 `name`、`served`、`storage` 和 "
            "`schema.openAPIV3Schema`。",
        ),
        Words(
            "Use `type`, `minimum` and `maximum` for the fields. You need `required` twice: for"
            " `database` in `spec`, and for `spec` itself.",
            "字段用 `type`、`minimum` 和 `maximum` 来约束。`required` 要写两处：一处要求 `spec` 里有 "
            "`database`，一处要求有 `spec` 本身。",
        ),
    )
    solution = """
            at 120s apply -f backups-crd.yaml
            at 125s apply -f nightly.yaml
            at 130s get bk"""
    no_schema = Mistake(
        Words(
            "Preserve unknown fields instead of writing a schema. Then any typo is stored.",
            "不写模式（schema），只保留未知字段。这样任何笔误都会被存下来。",
        ),
        session="at 10s apply -f no-schema.yaml",
        fails=(REJECTS.en,),
    )
    optional_spec = Mistake(
        Words(
            "Require `database`, but not `spec`. A Backup without any `spec` is accepted.",
            "只要求 `database`，不要求 `spec`。完全没有 `spec` 的 Backup 也会被接受。",
        ),
        session="at 10s apply -f optional-spec.yaml",
        fails=(REJECTS.en,),
    )
    cluster_scope = Mistake(
        Words(
            "Use `scope: Cluster`. All teams would share one set of names.",
            "写成 `scope: Cluster`。所有团队就得共用一套名字。",
        ),
        session="at 10s apply -f cluster-wide.yaml",
        fails=(NAMED.en,),
    )
    lesson = Words(
        "Safer: test a schema with objects that it should reject, using `--dry-run=server`.",
        "更稳妥：用 `--dry-run=server` 拿本该被拒绝的对象来测试模式。",
    )
    return Task(
        title=Words("A new kind", "一种新的资源"),
        group="cluster",
        level="medium",
        minutes=9,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare="at 0s apply -f nightly.yaml",
        begin_s=5,
        settle_s=5,
        afterwards=afterwards,
        watch_s=2,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(no_schema, optional_spec, cluster_scope),
        lesson=lesson,
    )


def _list_valid_specs(max_keep: int) -> dict[str, str]:
    """Return the specs that must be accepted, each with the start of what kubectl prints."""
    with_keep = {
        f"spec: {{database: a, keep: {keep}}}": f"a/{keep}" for keep in range(1, max_keep + 1)
    }
    without_keep = {f"spec: {{database: {name}}}": f"{name}/" for name in ("c", LONG_NAME)}
    return with_keep | without_keep


def _list_invalid_specs(max_keep: int) -> tuple[str, ...]:
    """Return the specs that must be rejected."""
    amounts = (0, -1, max_keep + 1, 1000, 1.5, "all")
    return (*INVALID, *(f"spec: {{database: a, keep: {keep}}}" for keep in amounts))


def _build_checks(valid: dict[str, str], invalid: tuple[str, ...]) -> tuple[Check, ...]:
    """Return the checks. The judge has tried to create the valid Backups, then the invalid ones."""

    def check_accepts_valid(attempt: Attempt) -> Words | None:
        for (body, fields), result in zip(valid.items(), attempt.printed, strict=False):
            if not "".join(result.lines).startswith(fields):
                return Words(
                    f"A Backup with `{body}` is rejected or loses a field.",
                    f"带有 `{body}` 的 Backup 被拒绝了，或者丢了字段。",
                )
        return None

    def check_rejects_invalid(attempt: Attempt) -> Words | None:
        for body, result in zip(invalid, attempt.printed[len(valid) :], strict=False):
            # The real kubectl prints this phrase for an object that fails validation.
            if "is invalid" in result.problem:
                continue
            if not body:
                return Words(
                    "No rule rejects a Backup without spec.", "没有规则拒绝缺少 spec 的 Backup。"
                )
            return Words(
                f"No rule rejects a Backup with `{body}`.", f"没有规则拒绝带有 `{body}` 的 Backup。"
            )
        return None

    def check_scope_and_short_name(attempt: Attempt) -> Words | None:
        if attempt.answer.startswith("Namespaced/") and '"bk"' in attempt.answer:
            return None
        return Words(
            "There is no namespaced resource backups with the short name bk in this group.",
            "这个 API 组里没有属于命名空间、简称为 bk 的资源 backups。",
        )

    return (
        Check(NAMED, check_scope_and_short_name),
        Check(ACCEPTS, check_accepts_valid),
        Check(REJECTS, check_rejects_invalid),
    )
