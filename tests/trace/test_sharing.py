from k8sedu.trace import Frozen
from k8sedu.trace.sharing import Shared


def test_a_part_is_built_again_only_after_a_change() -> None:
    """Each name has its own part, and each new value creates a new part, even if the value occurred
    before.
    """
    built = []

    def build(count: int, words: tuple[str, ...]) -> Frozen:
        built.append(count)
        return Frozen(count=count, words=words)

    shared = Shared(build)
    first = shared.get("a", 1, ("x",))
    assert shared.get("a", 1, ("x",)) is first
    assert shared.get("b", 1, ("x",)) == first
    assert [shared.get("a", count, ()).count for count in (1, 2, 1)] == [1, 2, 1]
    assert built == [1, 1, 1, 2, 1]
