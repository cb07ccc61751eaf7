"""Refuse a node whose behavior depends on more than its variables and its messages.

A search repeats and copies runs, so the same events must give the same result. This module reads
the compiled code before anything runs, and names the line. Whatever it cannot see, such as a global
list that a handler appends to, shows when a search repeats a run and gets another result.
"""

import dis
import inspect
from collections import deque
from collections.abc import Iterator
from functools import lru_cache
from types import CodeType, FunctionType, ModuleType
from typing import Any

from k8sedu.language import Words
from k8sedu.protocol.errors import CodeError, refusal
from k8sedu.protocol.node import Node

_RANDOMNESS = Words(
    "but the search must make all random choices; for a random timeout, write "
    "self.set_timer(name, 150, 300)",
    "但所有随机选择都必须由搜索来做；需要随机超时，请写 self.set_timer(name, 150, 300)",
)
_CLOCK = Words(
    "but a node has no clock and cannot wait; use self.set_timer(name, ms)",
    "但节点没有时钟，也不能等待；请使用 self.set_timer(name, ms)",
)
_OUTSIDE = Words(
    "but a node can only use its variables, messages and timers",
    "但节点只能使用自己的变量、消息和计时器",
)
_GLOBAL = Words(
    "but nodes must not share a global variable; set it on self in __init__",
    "但节点之间不能共享全局变量；请在 __init__ 中把它设为 self 的属性",
)
_MODULES = {
    **dict.fromkeys(("random", "secrets", "uuid"), _RANDOMNESS),
    **dict.fromkeys(("time", "datetime"), _CLOCK),
    **dict.fromkeys(("threading", "asyncio", "socket", "subprocess"), _OUTSIDE),
}


def check_node(name: object, node: object) -> None:
    """Check one node of a system.

    Raises:
        CodeError: the node cannot be searched.
    """
    if not isinstance(name, str) or not name:
        raise refusal(
            "a node is named {name!r}, expected a string such as 'n1'",
            "有一个节点的名字是 {name!r}，应为 'n1' 这样的字符串",
            name=name,
        )
    if not isinstance(node, Node):
        raise refusal(
            "{name} is {node!r:.60}, expected an instance of a subclass of Node",
            "{name} 是 {node!r:.60}，应为 Node 的某个子类的实例",
            name=name,
            node=node,
        )
    cls: type = type(node)
    _check_class(cls)
    _check_durable(node)
    for key in vars(node):
        if hasattr(Node, key):
            raise refusal(
                "the variable self.{key} hides Node.{key}; give it another name",
                "变量 self.{key} 遮盖了 Node.{key}；请换一个名字",
                key=key,
            )


def unrepeatable() -> CodeError:
    """Return the error for a run that ended differently when it was repeated."""
    return refusal(
        "the same events gave a different result the second time; check for a variable that nodes "
        "share, a clock, or code that depends on the order of a set",
        "同样的事件第二次得到了不同的结果；请检查是否用了节点共享的变量、时钟，或依赖集合顺序的代码",
    )


def own_members(cls: type) -> Iterator[tuple[str, Any]]:
    """Yield the names and values that a node's class and its parents add to `Node`."""
    for parent in cls.__mro__:
        if parent not in Node.__mro__:
            yield from vars(parent).items()


def _check_durable(node: Node) -> None:
    durable: object = node.durable
    if isinstance(durable, str):
        raise refusal(
            "durable is the string {key!r}, expected a tuple with a comma: ({key!r},)",
            "durable 是字符串 {key!r}，应为带逗号的元组：({key!r},)",
            key=durable,
        )
    for key in node.durable:
        if key not in vars(node):
            raise refusal(
                "durable names {key!r}, but {cls}.__init__ does not set that variable",
                "durable 中有 {key!r}，但 {cls}.__init__ 没有设置这个变量",
                key=key,
                cls=type(node).__name__,
            )


@lru_cache(maxsize=64)
def _check_class(cls: type) -> None:
    visited: set[FunctionType] = set()
    for key, value in own_members(cls):
        # A name in capitals is a constant by convention.
        is_variable = key != "durable" and not key.isupper() and not key.startswith(("__", "_abc"))
        is_slot = inspect.ismemberdescriptor(value)
        if is_variable and (is_slot or isinstance(value, list | dict | set | deque)):
            raise refusal(
                "{cls}.{key} is defined on the class, which all nodes share; set it in __init__",
                "{cls}.{key} 定义在所有节点共享的类上；请在 __init__ 中设置它",
                cls=cls.__name__,
                key=key,
            )
        is_handler = key == "start" or key.startswith("on_")
        if is_handler and (
            inspect.iscoroutinefunction(value) or inspect.isgeneratorfunction(value)
        ):
            raise refusal(
                "{key} uses async or yield, but a handler cannot wait; send a message and return",
                "{key} 使用了 async 或 yield，但处理函数不能等待；请发送消息后直接返回",
                key=key,
            )
        _check_function(getattr(value, "__func__", value), visited)


def _check_function(function: object, visited: set[FunctionType]) -> None:
    """Check a function, and the functions of the same file that it calls."""
    if not isinstance(function, FunctionType) or function in visited:
        return
    visited.add(function)
    for instruction in _walk_instructions(function.__code__):
        value = None
        if instruction.opname == "LOAD_GLOBAL":
            value = function.__globals__.get(instruction.argval)
        if objection := _find_objection(instruction, value):
            raise refusal(
                "{function} uses {name} in line {line}, {why}",
                "{function} 在第 {line} 行使用了 {name}，{why}",
                function=function.__name__,
                name=instruction.argval,
                line=instruction.positions.lineno if instruction.positions else None,
                why=objection,
            )
        if isinstance(value, FunctionType) and value.__globals__ is function.__globals__:
            _check_function(value, visited)


def _walk_instructions(code: CodeType) -> Iterator[dis.Instruction]:
    yield from dis.get_instructions(code)
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _walk_instructions(constant)


def _find_objection(instruction: dis.Instruction, value: Any) -> Words | None:
    """Return why an instruction is refused. `value` is the global that it loads, if any."""
    if instruction.opname == "STORE_GLOBAL":
        return _GLOBAL
    if instruction.opname == "IMPORT_NAME":
        return _MODULES.get(instruction.argval)
    if instruction.opname != "LOAD_GLOBAL":
        return None
    if value is None:
        # The name is not a global of the file, so it may be a built-in.
        return _OUTSIDE if instruction.argval in ("input", "open") else None
    # Find the module behind a name, also after `from random import randint`.
    origin = getattr(value, "__self__", None) or value  # `randint` is a method of a generator
    if isinstance(origin, ModuleType):
        return _MODULES.get(origin.__name__)
    return _MODULES.get(getattr(origin, "__module__", ""))
