"""Raise an error as soon as code needs something that a page cannot do.

Python in a browser has no network, no threads and no other programs. Some calls would fail with a
confusing message, and a server would wait forever. So these functions raise an error with a clear
sentence instead.

Source: https://pyodide.org/en/stable/usage/wasm-constraints.html
Left out: files. The reader's files do not exist in a page, and Python already reports that.
"""

import sys
from functools import reduce
from importlib import import_module
from importlib.util import find_spec
from typing import NoReturn

from k8sedu.errors import K8sEduError
from k8sedu.language import Words

CANNOT = Words(
    "a page cannot {}; it works in the notebook: k8sedu lab",
    "网页无法{}；请在笔记本中运行：k8sedu lab",
)
SERVE = Words("serve other programs", "为其他程序提供服务")
CONNECT = Words("open connections", "建立网络连接")
PROGRAMS = Words("start other programs", "启动其他程序")
THREADS = Words("start threads", "启动线程")
LOOP = Words("run its own event loop", "运行自己的事件循环")
INPUT = Words("ask for input while a cell runs", "在单元格运行时读取输入")
FILES = Words("open files that the cell has not written", "打开不是由单元格写出的文件")
JUPYTER = Words("run Jupyter's own commands", "执行 Jupyter 自己的命令")

CALLS = {
    "builtins:input": INPUT,
    "builtins:breakpoint": INPUT,
    "asyncio:run": LOOP,
    "threading:Thread.start": THREADS,
    "os:system": PROGRAMS,
    "subprocess:Popen.__init__": PROGRAMS,
    "socketserver:BaseServer.__init__": SERVE,
    "socket:socket.__init__": CONNECT,
    "k8sedu.etcd:serve": SERVE,
    "k8sedu.etcd:follow": SERVE,
    "k8sedu.kube:serve": SERVE,
    "k8sedu.kube:follow": SERVE,
}
"""Functions that raise an error in a page. Laboratories load some of the modules that define them,
but never call these functions.
"""
MODULES = {"k8sedu.host.http_server": SERVE, "multiprocessing": PROGRAMS, "webbrowser": PROGRAMS}
"""Modules that cannot be imported."""


class CellError(K8sEduError, RuntimeError):
    """Raised if a cell's code needs something that a page does not have."""


def describe_page_limit(activity: Words) -> str:
    """Return the sentence that says what a page cannot do.

    >>> describe_page_limit(THREADS)
    'a page cannot start threads; it works in the notebook: k8sedu lab'
    """
    return CANNOT.in_().format(activity.in_())


def set_limits() -> None:
    """Make this Python raise errors for everything that a page cannot do. This cannot be undone, so
    only a page calls this function.
    """
    for name, activity in CALLS.items():
        module, _, path = name.partition(":")
        if find_spec(module):  # a Raft page does not ship the Kubernetes modules
            *owners, function = path.split(".")
            owner = reduce(getattr, owners, import_module(module))
            setattr(owner, function, _make_failing_stub(activity))
    sys.modules |= dict.fromkeys(MODULES)  # type: ignore[arg-type] # None is how Python writes "cannot be imported"


def _make_failing_stub(activity: Words) -> object:
    def refuse(*_: object, **__: object) -> NoReturn:
        raise CellError(describe_page_limit(activity))

    return refuse
