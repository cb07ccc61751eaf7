"""Tests for the syntax of scripts: functions, `case`, `read`, here-documents and redirected loops
print what bash prints.
"""

import subprocess
from pathlib import Path

import pytest

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.shell import script_clock
from k8sedu.kube.images.shell.running import Script, finish
from k8sedu.kube.kubelet.volumes import Files, Site
from k8sedu.kube.rest.terminal import is_complete, list_persistent_commands

SCRIPTS = (
    "for x in a.txt b run '*' ''; do case $x in *.txt) echo text;; b|run) echo two;;"
    " '*') echo star;; '') ;; *) echo other;; esac; done",
    'H=db-0\ncase "$H" in\n  (*-0)\n    echo primary\n    ;;\n  *) echo replica\nesac',
    "false; case a in b) echo b;; esac; echo $?; case a in a) false;; esac; echo $?",
    "p='a*'; case ab in \"$p\") echo no;; $p) case 5 in [0-9]) echo digit;; esac;; esac",
    "for i in 1 2 3 4; do case $i in 1) continue;; 3) break;; esac; echo $i; done",
    "for i in 1 2; do for j in a b c; do echo $i$j; break; done; done",
    "for i in 1 2; do for j in a b; do echo $i$j; break 2; done; done; echo $?",
    'log() { echo "[$1] $2 $#"; }; log info "a b"; echo "[$1]" $#',
    "function up {\n  return 3\n}\nup; echo $?; if up; then echo a; else echo b; fi; ! up; echo $?",
    'f() { local x=$1 y; y=2; g; }; g() { echo "$x"; z=3; }; x=0; f "a b"; echo $x $y $z',
    'f() { for w in "$@"; do echo "<$w>"; done; shift; echo $# $1; }; f "a b" c',
    "f() { [ $1 -le 1 ] && { echo 1; return; }; echo $(($1 * $(f $(($1 - 1))))); }; f 5",
    "die() { echo $1; exit 4; }; false || die gone; echo never",
    "set -e; f() { false; echo a; }; f || echo b; (exit 1) || echo c; f; echo never",
    "f() { echo a; echo b; }; f > out; f >> out; f | wc -l; cat out; A=1 f | tail -n 1",
    "f() { while true; do return 2; done; }; f; echo $?; g() (x=1); g; echo $x.",
    "bye() { echo bye; }; trap bye EXIT; main() { exec echo a; }; echo b",
    "printf 'a 1 x\\nb 2\\n' > in; while read k v; do echo $v=$k; n=$k; done < in; echo $n",
    "printf ' a\\\\b \\nlast' > in; while IFS= read -r l; do echo \"<$l>\"; done < in; echo $l",
    "echo a,,c | while IFS=, read x y z; do echo $z.$y.$x; n=1; done; echo $n.",
    "seq 3 | { read a; read b; echo $b $a; }; seq 2 | sh -c 'read a; echo got $a'",
    "while read l; do echo $l; done < missing; echo $?",
    "for i in 3 1 2; do echo $i; done | sort | while read n; do echo n$n; done > out; cat out",
    "echo old > out; { echo a; echo b >&2; } > out 2>&1; cat out",
    'A=1; cat <<EOF > out\nx=$A "$(echo "b")" \\$A \'c\'\nEOF\ncat out',
    "cat <<'END' | wc -l\n$A\n\nEND\ncat <<-E\n\ta\n\tE\ncat <<E\nE\nread a b <<< '1 2'; echo $b",
    "while read a; do echo $a$a; done <<EOF\n1\n2\nEOF",
    "H=web-db-2.x.y; echo ${H##*-} ${H#*-} ${H%.*} ${H%%.*} ${H#no}",
    "for ((i=0; i<5; i++)); do [ $i = 1 ] && continue; [ $i = 3 ] && break; echo $i; done",
    "f() { x=$1; echo $x; }; f a & wait; { echo b; } > out & wait; cat out; echo $x.",
    "x=$(exit 3) || echo $?; set -- a b; for w; do echo $w; done",
)


def container() -> Inside:
    """Return a container that has just started."""
    return Inside(Site(Pod(), Container(name="app"), "1"), Files(), {})


@pytest.mark.needs("bash")
@pytest.mark.parametrize("text", SCRIPTS)
def test_a_script_prints_what_bash_prints(text: str, tmp_path: Path) -> None:
    """The output and the exit code are those of bash."""
    real = subprocess.run(
        ["bash", "-c", text], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    output = finish(Script(["sh", "-c", text]), container())
    assert (output.text, output.code) == (real.stdout, real.returncode)


def test_time_passes_in_functions_and_in_redirected_loops() -> None:
    """Each line reaches its file when it is printed, not at the end of the loop."""
    text = "tick() { echo $1; sleep 5; }; seq 3 | while read n; do tick $n; done > /log"
    script, inside, seen = Script(["sh", "-c", text]), container(), []
    while script.next_ms is not None:
        script.go_on(inside._replace(now_ms=script.next_ms))
        seen.append((script.now_ms, inside.read("/log")))
    assert seen[:3] == [(0, "1\n"), (5_000, "1\n2\n"), (10_000, "1\n2\n3\n")]


@pytest.mark.parametrize(
    "loop", ["while true; do tick; done", "sh -c 'while true; do echo b >> /log; sleep 2; done'"]
)
def test_a_loop_in_the_background_runs_beside_the_script(loop: str) -> None:
    """The loop keeps its own time, and ends with the script."""
    text = f"tick() {{ echo b >> /log; sleep 2; }}; {loop} & sleep 3; echo a >> /log; sleep 2"
    script, inside = Script(["sh", "-c", text]), container()
    output = finish(script, inside)
    assert (inside.read("/log"), output.takes_ms, script.next_ms) == ("b\nb\na\nb\n", 5_000, None)


def test_files_follow_the_user_and_the_mode() -> None:
    """Only root writes to the folders of an image, and a ConfigMap is not executable by default."""
    mounts = [{"name": name, "mountPath": f"/{name}"} for name in "ab"]
    volumes = [
        {"name": name, "configMap": {"name": "c", "defaultMode": mode}}
        for name, mode in (("a", 0o644), ("b", 0o755))
    ]
    app = {"image": "busybox", "volumeMounts": mounts, "securityContext": {"runAsUser": 1000}}
    pod, files = Pod.of({"spec": {"containers": [app], "volumes": volumes}}), Files()
    files.fill("ConfigMap", "c", {"run": "echo ran"})
    inside = Inside(Site(pod, pod.spec.containers[0], "1"), files, {})
    output = finish(Script(["sh", "-c", "touch /tmp/x /etc/x; /a/run; /b/run; sh /a/run"]), inside)
    assert output.text == "ran\nran\n"
    assert output.error.splitlines() == [
        "touch: /etc/x: Permission denied",
        "sh: /a/run: Permission denied",
    ]


def test_endless_recursion_does_not_block_the_simulation(monkeypatch: pytest.MonkeyPatch) -> None:
    """The script fails, or pauses like any endless loop."""
    monkeypatch.setattr(script_clock, "MAX_INNER_STEPS", 2_000)
    output = finish(Script(["sh", "-c", "f() { f; }; f"]), container())
    assert (output.code, "recursion" in output.error) == (2, True)
    script = Script(["sh", "-c", "f() { echo $(f) $(f); }; f; sleep 1"])
    script.go_on(container())
    assert script.next_ms


def test_an_interactive_shell_waits_for_the_end_and_keeps_functions() -> None:
    """A function that you type is still there in the next line."""
    for text in ("f() {\n", "case a in\n", "case a in\na) ls\n", "cat <<EOF\na\n"):
        assert not is_complete(text)
    assert list_persistent_commands("f() {\necho a\n}") == ["f() {\necho a\n}"]
