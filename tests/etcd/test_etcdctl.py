"""Tests for the syntax of etcdctl: each command line gives the request that etcdctl would send."""

import pytest

from k8sedu import etcd
from k8sedu.etcd.commands import CommandError, parse
from k8sedu.etcd.etcdctl import short_form
from k8sedu.language import using_language

INPUT = 'mod("a") = "2"\nval("b") != "x y"\n\nput a 1\ndel b\n\nget a\n'
TXN = 'txn if mod a = 2 and value b != "x y" then put a 1 and delete b else get a'


@pytest.mark.parametrize(
    ("real", "short"),
    [
        ("etcdctl put a 'two words' --lease=1f", 'put a "two words" lease 31'),
        ("ETCDCTL_API=3 etcdctl put -- a -1", "put a -1"),
        ("get --rev 5 --prefix /pods/ --consistency=s", "get /pods/ prefix at 5 serializable"),
        ("del a c", "delete a to c"),
        ("etcdctl watch a --rev=3", "watch a from 3"),
        ("etcdctl compaction --physical 3", "compact 3"),
        ("etcdctl lease grant 5", "grant 0 5"),
        ("etcdctl lease keep-alive --once a", "keep_alive 10"),
        (INPUT, TXN),
        (f"etcdctl txn -i\n{INPUT}", TXN),
        (f"etcdctl txn <<< '{INPUT}\n'", TXN),
        (f"etcdctl txn <<EOF\n{INPUT}\nEOF", TXN),
        ('c("a") > "0"\n\n\nput a 1', "txn if create a > 0 then else put a 1"),
        ('txn if mod("a") = "2" and val b != \'x y\' then put a 1 and del b else get a', TXN),
        (
            'etcdctl txn if mod_revision a==2 and value b != "x y" then put a 1 and delete b else get a',
            TXN,
        ),
        ("txn then put a 'b and c' --lease 1f", 'txn then put a "b and c" lease 31'),
        ('txn if value a = "x==y" then del a', 'txn if value a = "x==y" then delete a'),
        ("put a --rev=2", 'put a "--rev=2"'),
    ],
)
def test_a_command_line_gives_its_request(real: str, short: str) -> None:
    """Options may come first, lease IDs are hexadecimal, and a short command keeps its meaning."""
    assert parse(short_form(real)) == parse(short)


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("etcdctl get a --limit=1", "--limit"),
        ("etcdctl put a 'b", "quotation"),
        ("etcdctl put a b --lease=x", "hexadecimal"),
        ("etcdctl txn", "conditions"),
        ("txn if a then put a 1", "got 'a', expected a condition"),
        ("txn if mod a = 2 then put a 1 --prev-kv", "--prev-kv of put"),
        ("etcdctl", "unknown command"),
    ],
)
def test_an_error_names_its_cause(line: str, cause: str) -> None:
    """No option is silently ignored."""
    with pytest.raises(CommandError, match=cause):
        etcd.run_commands([line])


def test_the_lab_accepts_etcdctl() -> None:
    """A read of the past returns the old value."""
    lab = etcd.lab(["etcdctl put a 1", "etcdctl del a"])
    lab.run("etcdctl get a --rev=2")
    assert lab.trace[-1].detail.value == "1"


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("fetch a", "无法识别命令"),
        ("put a", "格式应为"),
        ("txn if a then put a 1", "不是条件"),
        ("get a --limit=1", "不支持 get 的 --limit 选项"),
        ("put a 1 --lease=xyz", "应为十六进制数"),
        ("del 'a", "引号或转义不完整"),
    ],
)
def test_an_error_is_in_the_chosen_language(command: str, reason: str) -> None:
    """A Chinese lesson explains a mistake in Chinese."""
    with using_language("zh"), pytest.raises(CommandError, match=reason):
        parse(short_form(command))
