r"""Removes what a terminal adds to the output of kubectl: the prompt and the command, warnings
above the first line, colors.

If you copy the content of a terminal window, or redirect both output streams into one file, you get
all of that together with the YAML. None of it can be mistaken for an object, so it is removed. Each
removed line leaves an empty one, so the other lines keep their numbers.

Left out: warnings between two objects, where they cannot be distinguished from the content of a
manifest.
"""

import re

ESCAPE_SEQUENCE = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")
"""Matches a control sequence of a terminal, such as `ESC[31m` for red."""
CHATTER = re.compile(
    r"""
    # klog: W0312 12:00:00.123456   4711 warnings.go:70]
    [IWEF]\d{4}\ \d\d:\d\d:\d\d
    # Warning: policy/v1beta1 PodSecurityPolicy is deprecated
    | ([Ww]arning|WARNING|WARN|INFO|NOTE|DEPRECATED)(:|\[)
    # A log line of k3s or docker: time="2026-03-12T12:00:00Z"
    | time="\d{4}-
    # Notices of kubectl, the shell and its plugins
    | (Flag\ --|Defaulted\ container|Switched\ to|Now\ using|Using\ |Found\ existing\ alias
       |Alias\ tip|Last\ login|Script\ started)
    # A command such as `kubectl get pods`, unless it is the value of a YAML key
    | (?!\s*[\w.-]+:\s) .* \b(kubectl|oc|k3s|microk8s|minikube|kind)\ .*
      \b(get|create|run|apply|describe|config|exec)\b
    # Other commands count only after a prompt: $ cat pod.yaml
    | .* [$#%>❯➜»]\ ?(sudo\ )?(cat|type|more|less|bat|Get-Content|ssh|k|kc)\ \S
    """,
    re.VERBOSE,
)
"""Matches a line that a terminal may show above the YAML."""
PROMPT = re.compile(r"(\S*[@~\\/]\S*.*[$#%>]|[$%➜❯]|PS\ .*>|\^C)\s*")
"""Matches a line such as `me@host:~$`, `$` or `^C`, which often ends text from a terminal."""
LONGEST_PROMPT = 500
"""The number of characters at the end of a text that are searched for a prompt."""


def strip_terminal_output(text: str) -> str:
    r"""Return the text without terminal output at its start and end; line numbers stay the same.

    >>> strip_terminal_output(
    ...     "$ kubectl get node n1 -o yaml\nWarning: v1 is old\n"
    ...     "apiVersion: v1\nkind: Node\nme@host:~$ "
    ... )
    '\n\napiVersion: v1\nkind: Node\n'
    """
    if "\x1b" in text:
        text = ESCAPE_SEQUENCE.sub("", text)
    skipped_lines = 0
    start = 0
    while start < len(text):
        newline = text.find("\n", start)
        end = len(text) if newline < 0 else newline + 1
        line = text[start:end].strip()
        if line and CHATTER.match(line) is None:
            break
        skipped_lines = skipped_lines + 1
        start = end
    if text[:start].strip():
        text = "\n" * skipped_lines + text[start:]
    last_line = text[-LONGEST_PROMPT:].rstrip().rpartition("\n")[2]
    return text[: text.rindex(last_line)] if last_line and PROMPT.fullmatch(last_line) else text
