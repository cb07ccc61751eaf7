"""An index of selectors by a single label, so that only a few of a thousand selectors have to be
evaluated.

Most selectors contain a condition such as `app=web` or `app in (web, db)`. It is the *anchor* of
the selector: a Pod without one of these values cannot match. So selectors are stored by anchor and
Pods by label, and only the few candidates are fully evaluated.

Source: none; search engines call it an inverted index.
"""

from collections.abc import Hashable, Iterator, Mapping

from k8sedu.kube.api.selectors import Selector

type Pair = tuple[str, str]


def anchors(selector: Selector) -> tuple[Pair, ...] | None:
    """Return labels, at least one of which every matching Pod must have; None if the selector has
    no condition that requires this.

    >>> from k8sedu.kube.api.selectors import parse
    >>> anchors(parse("app in (web, db), !old")), anchors(parse("!old"))
    ((('app', 'db'), ('app', 'web')), None)
    """
    if selector.selects_nothing:
        return ()
    anchor = next(
        (requirement for requirement in selector.requirements if requirement.operator == "In"), None
    )
    return (
        None
        if anchor is None
        else tuple((anchor.key, value) for value in dict.fromkeys(anchor.values))
    )


class BySelector[Item: Hashable]:
    """An index of items that each have a selector. Labels are used to look them up.

    >>> from k8sedu.kube.api.selectors import parse
    >>> index = BySelector()
    >>> for text in ("app=web", "app=db", "!old"):
    ...     index.add(parse(text), text)
    >>> list(index.candidates({"app": "web"}))
    ['!old', 'app=web']
    """

    def __init__(self) -> None:
        self._by_pair: dict[Pair, dict[Item, None]] = {}
        self._others: dict[Item, None] = {}

    def add(self, selector: Selector, item: Item) -> None:
        """Add an item under the anchors of its selector."""
        pairs = anchors(selector)
        if pairs is None:
            self._others[item] = None
        for pair in pairs or ():
            self._by_pair.setdefault(pair, {})[item] = None

    def remove(self, selector: Selector, item: Item) -> None:
        """Remove an item."""
        pairs = anchors(selector)
        if pairs is None:
            del self._others[item]
        for pair in pairs or ():
            _remove_item(self._by_pair, pair, item)

    def candidates(self, labels: Mapping[str, str]) -> Iterator[Item]:
        """Yield each item whose selector may match these labels, once."""
        yield from self._others
        for pair in labels.items():
            yield from self._by_pair.get(pair, ())


class ByLabels[Item: Hashable]:
    """An index of items that each have labels. A selector is used to look them up.

    >>> from k8sedu.kube.api.selectors import parse
    >>> index = ByLabels()
    >>> for name, labels in (("a", {"app": "web"}), ("b", {"app": "db"}), ("c", {})):
    ...     index.add(labels, name)
    >>> list(index.candidates(parse("app=web"))), list(index.candidates(parse("!old")))
    (['a'], ['a', 'b', 'c'])
    """

    def __init__(self) -> None:
        self._all: dict[Item, None] = {}
        self._by_pair: dict[Pair, dict[Item, None]] = {}

    def add(self, labels: Mapping[str, str], item: Item) -> None:
        """Add an item under each of its labels."""
        self._all[item] = None
        for pair in labels.items():
            self._by_pair.setdefault(pair, {})[item] = None

    def remove(self, labels: Mapping[str, str], item: Item) -> None:
        """Remove an item."""
        del self._all[item]
        for pair in labels.items():
            _remove_item(self._by_pair, pair, item)

    def candidates(self, selector: Selector) -> Iterator[Item]:
        """Yield each item that the selector may match, once."""
        pairs = anchors(selector)
        if pairs is None:
            yield from self._all
        for pair in pairs or ():
            yield from self._by_pair.get(pair, ())


def _remove_item[Item: Hashable](
    by_pair: dict[Pair, dict[Item, None]], pair: Pair, item: Item
) -> None:
    del by_pair[pair][item]
    if not by_pair[pair]:
        del by_pair[pair]
