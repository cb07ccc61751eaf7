"""Tests for `-o go-template`, compared with kubectl 1.35.2."""

import pytest

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.go_template import fill

OBJECT = {"kind": "ConfigMap", "metadata": {"name": "c"}, "data": {"a": "1", "b": "2"}}
FILLED = {
    "{{range $k, $v := .data}}{{$k}}={{$v}};{{end}}": "a=1;b=2;",
    '{{range .data}}{{if eq . "1"}}{{continue}}{{end}}{{.}}{{end}}': "2",
    "{{range .data}}{{.}}{{break}}{{end}}": "1",
    "{{range .nosuch}}a{{else}}none{{end}}": "none",
    "{{with .nosuch}}a{{else with .data}}{{.a}}{{else}}c{{end}}": "1",
    "{{$x := 1}}{{if true}}{{$x = 2}}{{end}}{{$x}}": "2",
    "{{$x := 1}}{{if true}}{{$x := 2}}{{end}}{{$x}}": "1",
    '{{.data.a | printf "%s-%s" "x"}}': "x-1",
    '{{print "a" 1 2 "b" true false}}': "a1 2btrue false",
    '{{slice "hello" 1 3}} {{slice "hello" 2}} {{slice "hello"}}': "el llo hello",
    '{{"a"}} {{- "b" -}}   c': "abc",
    '{{define "a"}}[{{.}}]{{end}}{{template "a" .kind}}': "[ConfigMap]",
    "{{.metadata.name}} {{range .data}}{{$.kind}}{{end}}": "c ConfigMapConfigMap",
    '{{if and (eq .kind "ConfigMap") (ne .data.a "2")}}ok{{end}}': "ok",
    "{{.data}} {{.nosuch}} {{len .data}}": "map[a:1 b:2] <no value> 2",
    r"""{{js "it's <b>"}} {{html "<a>"}}""": r"it\'s \u003Cb\u003E &lt;a&gt;",
}
REFUSED = {
    "{{.data.a": "error parsing template {{.data.a, template: output:1: unclosed action",
    "{{if .a}}": "error parsing template {{if .a}}, template: output:1: unexpected EOF",
    "a\n{{nosuch}}": (
        'error parsing template a\n{{nosuch}}, template: output:2: function "nosuch" not defined'
    ),
    "{{$y}}": 'error parsing template {{$y}}, template: output:1: undefined variable "$y"',
    "{{break}}": (
        "error parsing template {{break}}, template: output:1: {{break}} outside {{range}}"
    ),
    "{{.a-b}}": "error parsing template {{.a-b}}, template: output:1: bad character U+002D '-'",
    "a\nb {{.data.a.b}}": (
        r'error executing template "a\nb {{.data.a.b}}": template: output:2:9: executing "output"'
        r" at <.data.a.b>: "
        "can't evaluate field b in type interface {}"
    ),
}


@pytest.mark.parametrize("template", FILLED)
def test_a_template_is_filled_in(template: str) -> None:
    """A range visits a map in the order of its keys, a variable is valid within its block, and
    missing values are marked.
    """
    assert fill(template, OBJECT) == FILLED[template]


@pytest.mark.parametrize("template", REFUSED)
def test_a_template_is_refused(template: str) -> None:
    """The error contains the line, and the position if an object does not match."""
    with pytest.raises(CommandError) as refusal:
        fill(template, OBJECT)
    assert str(refusal.value) == REFUSED[template]
