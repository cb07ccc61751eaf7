"""The numbers about customers that charts, captions and explanations all state."""

from collections.abc import Iterable

from k8sedu.language import Words, inflect, join_with_and, say
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.scenes.axis import duration
from k8sedu.trace import LineRecord

MAX_NAMES = 3


def name_pods(pods: Iterable[str]) -> Words:
    """Return the labels of a few Pods, or the number of many.

    >>> name_pods(["b", "a", "b"]).en, name_pods("abcd").en
    ('a and b', '4 Pods')
    """
    names = sorted(set(pods))
    if len(names) > MAX_NAMES:
        return say("{n} Pods", "{n} 个 Pod", n=len(names))
    return join_with_and(map(label_name, names))


def count_customers(count: int) -> Words:
    """Return a number of customers.

    >>> count_customers(1).en, count_customers(1_200).en
    ('1 customer', '1,200 customers')
    """
    return Words(f"{count:,} {inflect(count, 'customer')}", f"{count:,} 位顾客")


def write_time(time_us: float) -> Words:
    """Return a time or a duration.

    >>> write_time(2_400).en, write_time(21_540_000).zh
    ('2.4 ms', '21.5 秒')
    """
    text = duration(time_us) if time_us else "0 s"
    return Words(text, text.replace("ms", "毫秒").replace("s", "秒"))


def write_rate(per_s: float) -> str:
    """Return a number per second, without its unit.

    >>> write_rate(2.04), write_rate(0.128), write_rate(44.6), write_rate(5_012.3)
    ('2', '0.13', '45', '5,012')
    """
    return f"{per_s:,.0f}" if per_s >= 10 else f"{per_s:.2g}"


def write_apart(rate: float, other: float) -> tuple[str, str]:
    """Return two rates with enough digits to differ."""
    if write_rate(rate) != write_rate(other):
        return write_rate(rate), write_rate(other)
    return f"{rate:,.2f}", f"{other:,.2f}"


def write_losses(lost: int, total: int) -> Words:
    """Return how many of some customers are lost.

    >>> write_losses(0, 40).en, write_losses(3, 40).en
    ('none of 40 customers lost', '3 of 40 customers lost')
    """
    if not total:
        return Words("no customers", "没有顾客")
    templates = "{lost:,} of {customers} lost", "{customers}中流失 {lost:,} 位"
    if not lost:
        templates = "none of {customers} lost", "{customers}无一流失"
    return say(*templates, lost=lost, customers=count_customers(total))


def write_beginning(line: LineRecord) -> str:
    """Return a line of the script as a picture quotes it when it runs."""
    if line.kind == "request" and "method" in line.arguments:
        # Its text has a whole manifest, which may be a Secret.
        return f"{line.arguments.method} {line.arguments.target}"
    return line.beginning.removeprefix("kubectl ")
