"""The commands of kubectl, the flags of each one, and the functions that run them.

The API server only handles objects. Commands such as `scale` or `drain` exist only in kubectl.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/cmd.go.
Left out: everything that needs a terminal (`port-forward`, `edit`), and kubeconfig files.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl import (
    applying,
    authorizing,
    changing,
    containers,
    creating,
    debugging,
    deleting,
    diffing,
    discovering,
    draining,
    events,
    explaining,
    getting,
    nodes,
    patching,
    rollout,
    setting,
    top,
    waiting,
)
from k8sedu.kube.kubectl.call import Call, Command, KubectlContext, OutputItem, PendingCommand
from k8sedu.kube.kubectl.describe import describe
from k8sedu.kube.kubectl.flags import Flag, known_flags
from k8sedu.kube.kubectl.generators import GENERATORS
from k8sedu.kube.kubectl.tables import table
from k8sedu.text.spelling import nearest

type Follow = Callable[[Call, PendingCommand], Iterator[OutputItem]]


class Verb(NamedTuple):
    """A command, its flags, and the function that continues it if it has to wait."""

    run: Command
    flags: str
    follow: Follow | None = None
    default_timeout: str = "0"
    """The timeout if no `--timeout` is given; 0 for none."""


CONTEXT = "k8sedu"
GLOBAL_KUBECTL_FLAGS = "namespace,n= output,o= as= as-group= "
"""Flags that every command accepts."""
WITH_VALUE = frozenset({"-n", "--namespace", "--as", "--as-group"})
"""The flags of every command that take their value from the next word."""
SHOWING = "filename,f= selector,l= field-selector= all-namespaces,A "
"""Flags that select the objects to show."""
CHOOSING = SHOWING + "all "
"""Flags that select the objects to change."""
WRITING = "dry-run=?client field-manager= template= show-managed-fields "
"""Flags that every command accepts if it changes objects."""
WAITING = "timeout= "
SETTING = CHOOSING + WRITING + "local record "
"""Flags of the commands that change one part of an object."""
APPLYING = "filename,f= recursive,R server-side force-conflicts "


def set_context(call: Call) -> Iterator[OutputItem]:
    """Set the namespace for later commands. This is the only kubeconfig setting here.

    Raises:
        CommandError: a different setting or a different context is given.
    """
    if call.words or not call.has("current") or not call.text("namespace"):
        raise CommandError("config set-context only supports --current --namespace=NAME")
    yield KubectlContext(call.text("namespace"))
    yield f'Context "{CONTEXT}" modified.'


def use_context(call: Call) -> Iterator[OutputItem]:
    """Switch to a context. Only one context exists, so this changes nothing.

    Raises:
        CommandError: no context or a different one is named.
    """
    name = " ".join(call.words)
    if name != CONTEXT:
        raise CommandError(f'no context exists with the name: "{name}"')
    yield f'Switched to context "{CONTEXT}".'


def current_context(_: Call) -> Iterator[OutputItem]:
    """Show the current cluster."""
    yield CONTEXT


def contexts(call: Call) -> Iterator[OutputItem]:
    """Show the clusters, and the namespace for commands without `--namespace`."""
    if call.text("output") == "name":
        yield CONTEXT
        return
    namespace = "" if call.default_namespace == "default" else call.default_namespace
    titles = ("CURRENT", "NAME", "CLUSTER", "AUTHINFO", "NAMESPACE")
    row = ("*", CONTEXT, CONTEXT, "kubernetes-admin", namespace)
    yield from table([row] if call.has("no-headers") else [titles, row])


VERBS: Mapping[str, Verb] = {
    "annotate": Verb(changing.annotate, SETTING + "overwrite list resource-version="),
    "api-resources": Verb(
        discovering.api_resources,
        "api-group= namespaced verbs= categories= sort-by= no-headers cached",
    ),
    "api-versions": Verb(discovering.api_versions, ""),
    "apply": Verb(applying.apply, WRITING + APPLYING + "validate=?strict record"),
    "apply set-last-applied": Verb(
        applying.set_last_applied, WRITING + "filename,f= create-annotation"
    ),
    "apply view-last-applied": Verb(applying.view_last_applied, CHOOSING),
    "auth can-i": Verb(authorizing.can_i, "all-namespaces,A list quiet,q subresource= no-headers"),
    "auth whoami": Verb(authorizing.who_am_i, ""),
    "config current-context": Verb(current_context, ""),
    "config get-contexts": Verb(contexts, "no-headers"),
    "config set-context": Verb(set_context, "current"),
    "config use-context": Verb(use_context, ""),
    "cordon": Verb(nodes.cordon, WRITING + "selector,l="),
    "autoscale": Verb(
        creating.autoscale, CHOOSING + WRITING + "min=# max=# cpu= cpu-percent=# memory= name="
    ),
    "create": Verb(
        applying.create, WRITING + "filename,f= validate=?strict save-config recursive,R record"
    ),
    "create token": Verb(
        authorizing.token, "duration= audience= bound-object-kind= bound-object-name="
    ),
    "debug": Verb(debugging.debug, "image= container,c= target= stdin,i tty,t profile="),
    "delete": Verb(
        deleting.delete,
        CHOOSING
        + WRITING
        + WAITING
        + "cascade=?background grace-period=# now force wait ignore-not-found",
        deleting.wait_until_gone,
    ),
    "describe": Verb(describe, SHOWING),
    "diff": Verb(diffing.diff, APPLYING + "field-manager="),
    "drain": Verb(
        draining.drain,
        WRITING
        + WAITING
        + "selector,l= pod-selector= ignore-daemonsets delete-emptydir-data force grace-period=# "
        "disable-eviction",
        draining.continue_draining,
    ),
    "events": Verb(events.events, "for= types= all-namespaces,A no-headers template="),
    "exec": Verb(containers.execute, "container,c= stdin,i tty,t quiet,q"),
    "explain": Verb(explaining.explain, "recursive api-version="),
    "expose": Verb(
        creating.expose,
        WRITING
        + "filename,f= selector= port= target-port= protocol= type= name= cluster-ip= labels,l= "
        "session-affinity= external-ip= load-balancer-ip=",
    ),
    "get": Verb(
        getting.get,
        SHOWING
        + "label-columns,L= sort-by= show-labels show-kind no-headers ignore-not-found chunk-size=#"
        " raw= template= show-managed-fields subresource=",
    ),
    "label": Verb(changing.label, SETTING + "overwrite list resource-version="),
    "logs": Verb(containers.logs, "container,c= previous,p follow,f tail=# prefix all-containers"),
    "patch": Verb(patching.patch, SETTING + "patch,p= patch-file= type= subresource="),
    "replace": Verb(applying.replace, WRITING + "filename,f= validate=?strict force"),
    "rollout history": Verb(rollout.show_history, CHOOSING + "revision=#"),
    "rollout pause": Verb(rollout.pause, CHOOSING + "field-manager= template= show-managed-fields"),
    "rollout restart": Verb(
        rollout.restart, CHOOSING + "field-manager= template= show-managed-fields"
    ),
    "rollout resume": Verb(
        rollout.resume, CHOOSING + "field-manager= template= show-managed-fields"
    ),
    "rollout status": Verb(
        rollout.status, CHOOSING + WAITING + "watch,w revision=#", rollout.continue_rollout_status
    ),
    "rollout undo": Verb(rollout.undo_rollout, CHOOSING + WRITING + "to-revision=#"),
    "run": Verb(
        creating.run,
        WRITING
        + "image= port=# env= labels,l= restart= command expose annotations= image-pull-policy="
        " privileged overrides= override-type= attach stdin,i tty,t rm",
    ),
    "scale": Verb(
        changing.scale,
        CHOOSING + WRITING + WAITING + "replicas=# current-replicas=# resource-version= record",
    ),
    "set env": Verb(
        setting.set_env, CHOOSING + WRITING + "local list resolve containers,c= from= keys= prefix="
    ),
    "set image": Verb(setting.set_image, SETTING),
    "set selector": Verb(setting.set_selector, SETTING + "resource-version="),
    "set serviceaccount": Verb(setting.set_service_account, SETTING),
    "set subject": Verb(
        setting.set_subject, CHOOSING + WRITING + "local user= group= serviceaccount="
    ),
    "set resources": Verb(setting.set_resources, SETTING + "requests= limits= containers,c="),
    "taint": Verb(nodes.taint, "selector,l= all overwrite " + WRITING),
    "top node": Verb(top.nodes, "selector,l= sort-by= no-headers"),
    "top pod": Verb(top.pods, CHOOSING + "sort-by= no-headers containers sum"),
    "version": Verb(discovering.version, "client"),
    "wait": Verb(waiting.wait, CHOOSING + WAITING + "for=", waiting.continue_kubectl_wait, "30s"),
    "uncordon": Verb(nodes.uncordon, WRITING + "selector,l="),
    **{
        f"create {kind}": Verb(creating.creating(kind), WRITING + generator.flags)
        for kind, generator in GENERATORS.items()
    },
}
"""All commands that are available here."""


SHORT = {generator.short: kind for kind, generator in GENERATORS.items() if generator.short}
SHORT |= {"pods": "pod", "po": "pod", "nodes": "node", "no": "node"}
"""Short and alternative names for the second word."""
UNSUPPORTED_COMMANDS = (
    "alpha",
    "apply edit-last-applied",
    "attach",
    "auth reconcile",
    "certificate",
    "cluster-info",
    "completion",
    *(f"config delete-{what}" for what in ("cluster", "context", "user")),
    *(f"config {what}" for what in ("get-clusters", "get-users", "rename-context", "view")),
    *(f"config {what}" for what in ("set", "set-cluster", "set-credentials", "unset")),
    "cp",
    "edit",
    "kustomize",
    "options",
    "plugin",
    "port-forward",
    "proxy",
)
"""Commands that only the real kubectl has."""
TOP_LEVEL_COMMANDS = tuple(dict.fromkeys(name.partition(" ")[0] for name in VERBS))
"""The first words of all commands."""


def help_about(words: list[str]) -> list[str] | None:
    """Return the output of `--help`: all commands, or the flags of one command; None if help is not
    requested.

    >>> help_about(["uncordon", "--help"])[0]
    'Mark a node as schedulable again.'
    """
    help_words = {"help", "--help", "-h"}
    if not help_words.intersection(words[: words.index("--")] if "--" in words else words):
        return None
    command = [word for word in words if word not in help_words]
    if not command:
        return ["kubectl has these commands:", *(f"  {name}" for name in sorted(VERBS))]
    name = verb_of(command)[0]
    subcommands = [verb for verb in VERBS if verb.startswith(f"{name} ")]
    flags = {
        flag.name: flag for flag in known_flags(GLOBAL_KUBECTL_FLAGS + VERBS[name].flags).values()
    }
    flag_lines = [_format_flag_help(flag) for flag in flags.values()]
    subcommand_lines = (
        ["kubectl also has these commands:", *(f"  {verb}" for verb in subcommands)]
        if subcommands
        else []
    )
    first_paragraph = (VERBS[name].run.__doc__ or "").partition("\n\n")[0]
    summary = " ".join(first_paragraph.split())
    return [summary, f"Flags of kubectl {name}:", *flag_lines, *subcommand_lines]


def _format_flag_help(flag: Flag) -> str:
    short = f"-{flag.short}, " if flag.short else "    "
    placeholder = "=…" if flag.takes else ""
    return f"  {short}--{flag.name}{placeholder}"


def _move_command_first(words: list[str]) -> list[str]:
    """Move the flags that precede a command or subcommand behind its arguments. They stay before
    `--`, because the words after it belong to the container.
    """
    end = words.index("--") if "--" in words else len(words)
    start = 0
    while start < end and words[start].startswith("-"):
        # The command is not known yet, so, as in kubectl, a bare flag is assumed to take a value.
        is_bare = re.fullmatch(r"-\w|--[^=]+", words[start]) is not None
        is_last = (
            start + 1 == end
            or words[start + 1].startswith("-")
            or words[start + 1] in TOP_LEVEL_COMMANDS
        )
        start += 2 if words[start] in WITH_VALUE or (is_bare and not is_last) else 1
    return [*words[start:end], *words[:start], *words[end:]] if start < end else []


def verb_of(words: list[str]) -> tuple[str, list[str]]:
    """Separate the command from its arguments.

    >>> verb_of(["-n", "shop", "rollout", "status", "deployment/web"])
    ('rollout status', ['deployment/web', '-n', 'shop'])
    >>> verb_of(["--as", "ann", "get", "pods"])
    ('get', ['pods', '--as', 'ann'])
    >>> verb_of(["-n", "shop", "exec", "web", "--", "ls", "-l"])
    ('exec', ['web', '-n', 'shop', '--', 'ls', '-l'])

    Raises:
        CommandError: there is no such command.
    """
    words = _move_command_first(words)
    if not words:
        raise CommandError(f"no command, expected one of {', '.join(TOP_LEVEL_COMMANDS)}")
    first = words[0]
    arguments = _move_command_first(words[1:])
    second = SHORT.get(arguments[0], arguments[0]) if arguments else ""
    if f"{first} {second}" in VERBS:
        return f"{first} {second}", arguments[1:]
    if f"{first} {second}" in UNSUPPORTED_COMMANDS:
        first = f"{first} {second}"
    if first in VERBS and (first != "create" or not second or words[1].startswith("-")):
        return first, words[1:]
    subcommands = [name.partition(" ")[2] for name in VERBS if name.startswith(f"{first} ")]
    if not subcommands:
        if first in UNSUPPORTED_COMMANDS:
            alternatives = "patch, set, apply" if first == "edit" else ", ".join(TOP_LEVEL_COMMANDS)
            raise CommandError(
                f"kubectl {first} is not part of this model, expected one of {alternatives}"
            )
        suggestion = nearest(first, TOP_LEVEL_COMMANDS)
        raise CommandError(
            f'unknown command "{first}" for "kubectl"'
            + (f"\n\nDid you mean this?\n\t{suggestion}" if suggestion else "")
        )
    if first == "create" and second:
        raise CommandError(
            f"Unexpected args: [{' '.join(words[1:])}]\nSee 'kubectl create -h' for help and"
            " examples"
        )
    if second:
        raise CommandError(
            f"unknown command \"{second}\"\nSee 'kubectl {first} -h' for help and examples"
        )
    raise CommandError(
        f'unknown command "{first}", expected {first} with one of {", ".join(subcommands)}'
    )
