"""Save the state of a running simulation, and return to it later.

A simulation is a web of objects, closures and bound methods, so a copy of it would be slow and
would have to rebuild every reference. Instead, `SavedState` notes the contents of each mutable
object, and `restore` writes them back into the same objects. All references stay valid, and no
model needs code of its own for it.

Left out: two copies at the same time, and state that Python does not reveal, such as the position
of an iterator or a thread. Such an object raises an error; it is never skipped.
"""

from array import array
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable
from enum import Enum
from fractions import Fraction
from functools import partial
from gc import get_referents
from itertools import compress
from operator import attrgetter, is_, itemgetter
from random import Random
from re import Pattern
from types import (
    BuiltinFunctionType,
    CellType,
    CodeType,
    FunctionType,
    GeneratorType,
    GenericAlias,
    MemberDescriptorType,
    MethodDescriptorType,
    MethodType,
    ModuleType,
    NoneType,
)
from typing import Any, NamedTuple, NoReturn
from weakref import ReferenceType

from k8sedu.errors import K8sEduError
from k8sedu.sim.faults import Fault
from k8sedu.sim.policies import Policy
from k8sedu.sim.recorder import Sealed
from k8sedu.trace import Frozen, Step
from k8sedu.trace.script import LineRecord

VALUES: tuple[type, ...] = (
    *(NoneType, int, float, str, bytes, range, Fraction, Enum, Pattern),
    *(
        type,
        ModuleType,
        CodeType,
        GenericAlias,
        MethodDescriptorType,
        attrgetter,
        itemgetter,
        ReferenceType,
    ),
    *(Frozen, Step, Sealed, Fault, LineRecord),
    Policy,  # a user's function can refer to anything, and its variables are the user's own
)
"""Types whose objects never change, and contain nothing that does."""
_UNSET = object()
_DEFINED_IN_PYTHON = 1 << 9
"""The flag `Py_TPFLAGS_HEAPTYPE` of a class."""


class HiddenStateError(K8sEduError):
    """Raised for an object whose state cannot be saved or restored."""


class Access(NamedTuple):
    """How to save one aspect of an object, such as its items or its attributes."""

    read: Callable[[Any], Any]
    """Returns the contents of an object."""
    write: Callable[[Any, Any], object] | None = None
    """Writes contents back; None if they cannot change."""
    has_parts: bool = True
    """Whether the contents can refer to other objects."""


class Accesses(dict[type, tuple[Access, ...]]):
    """Type → the accesses that together cover the state of its objects; none for a value.

    Args:
        values: more types that are immutable at every level. They are not searched, so name those
            of which a long run has thousands, such as log entries.
    """

    def __init__(self, *values: type) -> None:
        super().__init__({object: ()})
        self._values = (*VALUES, *values)

    def __missing__(self, kind: type) -> tuple[Access, ...]:
        self[kind] = () if issubclass(kind, self._values) else _accesses_of(kind)
        return self[kind]


class SavedState:
    """The state of an object and of everything that it refers to; O(mutable objects and items).

    >>> queue = [1]
    >>> saved = SavedState({"add": lambda item: queue.append(item), "queue": queue}, Accesses())
    >>> queue.append(2)
    >>> saved.restore()["queue"] is queue, queue
    (True, [1])

    Args:
        root: the object.
        accesses: how to save each type.
        without: objects that keep their later state, such as a counter that only has to increase.

    Raises:
        HiddenStateError: an object has state that cannot be saved.
    """

    def __init__(self, root: Any, accesses: Accesses, *, without: Iterable[object] = ()) -> None:
        self.root = root
        self._saved: list[tuple[Callable[[Any, Any], object], list[Any], list[Any]]] = []
        """A way to write, the objects to which it applies, and their contents."""
        # The objects are kept with their ids, because Python reuses the id of a freed object.
        seen = {id(instance): instance for instance in without}
        # A breadth-first search. Each level is grouped by type, and each group is saved at once.
        level = [root]
        while level:
            tuples = []
            groups = defaultdict(list)
            # Skip the objects without accesses. Most are such values, so this filter runs in C.
            for instance in compress(level, map(accesses.__getitem__, map(type, level))):
                # Tuples are numerous, and alone they form no cycle, so `seen` can omit them.
                if type(instance) is tuple:
                    tuples.append(instance)
                elif id(instance) not in seen:
                    seen[id(instance)] = instance
                    groups[type(instance)].append(instance)
            level = get_referents(*tuples)
            for kind, objects in groups.items():
                for access in accesses[kind]:
                    level += self._save_objects(objects, access)

    def _save_objects(self, objects: list[Any], access: Access) -> list[Any]:
        """Save objects of one type, and return everything that they refer to."""
        contents = list(map(access.read, objects))
        if access.write is not None:
            self._saved.append((access.write, objects, contents))
        return get_referents(*contents) if access.has_parts else []

    def objects(self) -> list[Any]:
        """Return the mutable objects whose state is saved."""
        return [instance for _, objects, _ in self._saved for instance in objects]

    def restore(self) -> Any:
        """Give all objects their saved state, and return the root. This works any number of times.

        Raises:
            HiddenStateError: a generator has moved on. The objects are then of no further use.
        """
        for write, objects, contents in self._saved:
            for instance, content in zip(objects, contents, strict=True):
                write(instance, content)
        return self.root


def _accesses_of(kind: type) -> tuple[Access, ...]:
    """Return the accesses for a type: those of its built-in base, and those for its attributes."""
    # NumPy is recognized by name, so that this module does not have to import it.
    if kind.__module__ == "numpy" and kind.__name__ != "ndarray":
        return ()  # a number or the type of an array
    if kind.__module__ == "numpy":
        return (Access(_read_array, _write_array, has_parts=False),)
    base = next(base for base in kind.__mro__ if base in _BUILT_IN or not _is_plain_class(base))
    # An unknown class written in C may keep state that Python cannot see.
    if base not in _BUILT_IN:
        return (Access(_refuse_to_save),)
    derived_classes = kind.__mro__[: kind.__mro__.index(base)]
    return (*_BUILT_IN[base], *_attribute_accesses(derived_classes))


def _refuse_to_save(instance: object) -> NoReturn:
    raise HiddenStateError(f"the state of a {type(instance).__qualname__} cannot be saved")


def _is_plain_class(kind: type) -> bool:
    """Return whether a class keeps its state in attributes, as every `class` statement does."""
    if kind.__basicsize__ == object.__basicsize__ and not kind.__itemsize__:
        return True  # it has no room for more, like `Generic`, which is built in
    names = vars(kind)
    has_attributes = "__slots__" in names or bool(kind.__dictoffset__)
    has_own_memory = isinstance(names.get("__new__"), BuiltinFunctionType)
    return bool(kind.__flags__ & _DEFINED_IN_PYTHON) and has_attributes and not has_own_memory


def _attribute_accesses(classes: tuple[type, ...]) -> Iterable[Access]:
    """Yield the accesses for the attributes that these classes add to their built-in base."""
    if classes and classes[0].__dictoffset__:
        # No writer is needed: the search reaches `__dict__` next, and saves it like any dict.
        yield Access(lambda instance: (vars(instance),))
    slots = [
        slot
        for kind in classes
        for slot in vars(kind).values()
        if isinstance(slot, MemberDescriptorType)
    ]
    if slots:
        yield Access(partial(_read_slots, slots), partial(_write_slots, slots))


def _read_slots(slots: list[MemberDescriptorType], instance: object) -> list[Any]:
    contents = []
    for slot in slots:
        try:
            contents.append(slot.__get__(instance))
        except AttributeError:
            contents.append(_UNSET)
    return contents


def _write_slots(slots: list[MemberDescriptorType], instance: object, contents: list[Any]) -> None:
    for slot, value in zip(slots, contents, strict=True):
        # Set first, because deleting a slot that is already empty would raise an error.
        slot.__set__(instance, value)
        if value is _UNSET:
            slot.__delete__(instance)


def _write_list(items: list[Any], contents: list[Any]) -> None:
    items[:] = contents


def _write_dict(items: dict[Any, Any], contents: dict[Any, Any]) -> None:
    # Leave an unchanged dict alone. It may be a table that all simulations share, which another
    # thread is reading.
    is_unchanged = (
        len(items) == len(contents)
        and all(map(is_, items.values(), contents.values(), strict=False))
        and all(map(is_, items, contents, strict=False))
    )
    if not is_unchanged:
        dict.clear(items)
        dict.update(items, contents)


def _make_writer(
    clear: Callable[[Any], None], fill: Callable[[Any, Any], None]
) -> Callable[..., None]:
    """Return a function that replaces the items of a container."""

    def write(container: Any, contents: Any) -> None:
        clear(container)
        fill(container, contents)

    return write


def _read_cell(cell: CellType) -> list[Any]:
    return get_referents(cell)  # nothing if the variable has no value yet


def _write_cell(cell: CellType, contents: list[Any]) -> None:
    # An empty cell is restored like an empty slot: set, then deleted.
    cell.cell_contents = contents[0] if contents else None
    if not contents:
        del cell.cell_contents


def _read_array(array: Any) -> Any:
    if array.dtype.hasobject:
        raise HiddenStateError("the state of an array of objects cannot be saved")
    return array.copy() if array.flags.writeable else None


def _write_array(array: Any, contents: Any) -> None:
    if contents is not None and array.flags.writeable:
        array[...] = contents


def _read_random(random: Random) -> tuple[Any, ...]:
    """Return the state with its 625 numbers in an array, which takes a tenth of their memory."""
    version, numbers, next_gauss = random.getstate()
    return version, array("I", numbers), next_gauss


def _write_random(random: Random, contents: tuple[Any, ...]) -> None:
    version, numbers, next_gauss = contents
    random.setstate((version, tuple(numbers), next_gauss))


def _read_generator(generator: Any) -> list[Any]:
    """Return where a generator is paused, and its variables."""
    frame = generator.gi_frame
    if frame is None:
        return [-1]  # the generator has finished
    # Unlike `f_locals`, the referents include the iterators of its loops.
    return [
        frame.f_lasti,
        *(referent for referent in get_referents(generator) if referent is not frame),
    ]


def _check_generator(generator: Any, contents: list[Any]) -> None:
    """Check that a generator is paused where it was, with the same variables, since it cannot be
    moved back. The loop of a process returns to such a point whenever it waits for work.
    """
    position, *variables = _read_generator(generator)
    saved_position, *saved_variables = contents
    if (
        position != saved_position
        or len(variables) != len(saved_variables)
        or not all(map(is_, variables, saved_variables, strict=False))
    ):
        raise HiddenStateError(f"the generator {generator.__qualname__} cannot be moved back")


_ITEMS = Access(dict.copy, _write_dict)
_BUILT_IN: dict[type, tuple[Access, ...]] = {
    object: (),
    tuple: (Access(tuple),),
    frozenset: (Access(tuple),),
    list: (Access(list.copy, _write_list),),
    dict: (_ITEMS,),
    Counter: (_ITEMS,),
    defaultdict: (_ITEMS, Access(lambda instance: (instance.default_factory,))),
    OrderedDict: (Access(dict, _make_writer(OrderedDict.clear, OrderedDict.update)),),
    set: (Access(tuple, _make_writer(set.clear, set.update)),),
    deque: (Access(tuple, _make_writer(deque.clear, deque.extend)),),
    bytearray: (Access(bytes, _make_writer(bytearray.clear, bytearray.extend), has_parts=False),),
    Random: (Access(_read_random, _write_random, has_parts=False),),
    CellType: (Access(_read_cell, _write_cell),),
    FunctionType: (Access(attrgetter("__closure__", "__defaults__", "__kwdefaults__")),),
    MethodType: (Access(attrgetter("__self__", "__func__")),),
    BuiltinFunctionType: (Access(lambda method: (method.__self__,)),),
    partial: (Access(attrgetter("func", "args", "keywords")),),
    GeneratorType: (Access(_read_generator, _check_generator),),
}
