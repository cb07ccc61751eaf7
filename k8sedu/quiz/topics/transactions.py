"""Transactions: seven of them reach etcd one after another.

Every variant has two sellers who compare the current revision, three who compare an older one, a
lock on a key that does not exist, and an update with two conditions. At least one `else` branch
writes, and at least one only reads. The store runs the very text that the student reads.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations, product
from random import Random
from typing import NamedTuple

from k8sedu.etcd.api import KeyValue, TxnResponse
from k8sedu.etcd.commands import parse
from k8sedu.etcd.store.mvcc import Store
from k8sedu.language import Words, say, sentences
from k8sedu.quiz.balance import add_distractors
from k8sedu.quiz.model import Choice, Question, Text, Topic, Variant, question
from k8sedu.quiz.topics.distractors import listed, names_choice, number_question, pair_choice
from k8sedu.quiz.topics.givens import figure_of
from k8sedu.stage.scenes.shapes import Label, Line, Rect, Shape

STATES = ("busy", "done", "full", "idle", "late", "open", "paid", "sold")
FIELDS = ("create_revision", "mod_revision", "version")
COLUMNS = (60, 155, 275, 415, 530)
ROW = 26


class Transaction(NamedTuple):
    """A transaction's name and its three parts, in the words of `k8sedu.etcd.commands`."""

    name: str
    conditions: str
    then: str
    otherwise: str


class Sale(NamedTuple):
    """The givens of a variant.

    Args:
        start: the revision before the first transaction.
        sold: the number of tickets that the first and the second seller sell.
        states: what the `then` and the `else` branch of `update` write to `/status`.
        outdated: the sellers who compare an older revision. Generator 1 has none.
    """

    start: int
    tickets: KeyValue
    status: KeyValue
    sold: tuple[int, int]
    states: tuple[str, str]
    first: Transaction
    second: Transaction
    lock: Transaction
    update: Transaction
    outdated: tuple[Transaction, ...] = ()

    @property
    def total(self) -> Words:
        """The number of transactions, as a word."""
        return Words("seven", "七") if self.outdated else Words("four", "四")

    @property
    def transactions(self) -> list[Transaction]:
        """The transactions in the order in which etcd applies them."""
        return sorted((self.first, self.second, self.lock, self.update, *self.outdated))


def draw(random: Random, *, is_legacy: bool = False) -> Variant:
    """Return a variant."""
    store = _store(random)
    sale = _sale(random, store, is_legacy=is_legacy)
    responses = {
        each.name: store.txn(
            parse(f"txn if {each.conditions} then {each.then} else {each.otherwise}")
        )
        for each in sale.transactions
    }
    listing = "\n".join(
        f"{each.name}  if   {each.conditions}\n    then {each.then}\n    else {each.otherwise}"
        for each in sale.transactions
    )
    questions = (
        _successes(sale, responses),
        _values(random, sale, store),
        _final_revision(random, sale, store, responses),
        _shared_revision(sale, store, responses),
    )
    return Variant(
        situation=_situation(sale),
        listing=listing,
        figure=figure_of(_shapes(sale), 3 * ROW + 6),
        description=sentences(_described(sale.status), _described(sale.tickets)),
        questions=questions,
        facts=sale,
    )


def _store(random: Random) -> Store:
    """Return a store in which both keys were written several times, though not last."""
    puts = [("/tickets", str(random.randint(30, 90)))] * random.randint(2, 6)
    puts += [("/status", random.choice(STATES))] * random.randint(2, 6)
    other = [("/other", "")]
    puts += other * random.randint(5, 50)
    random.shuffle(puts)
    store = Store()
    for key, value in other * 10 + puts + other * 2:
        store.put(key, value)
    return store


def _record(store: Store, key: str) -> KeyValue:
    return store.range(key).kvs[0]


def _sale(random: Random, store: Store, *, is_legacy: bool) -> Sale:
    tickets = _record(store, "/tickets")
    status = _record(store, "/status")
    one, two, lock, update = random.sample(range(1, 5 if is_legacy else 8), 4)
    early, late = random.sample(range(1, 10), 2)
    old = status.value.decode()
    then, otherwise = random.sample([state for state in STATES if state != old], 2)
    waiting = 0 if is_legacy else random.randint(0, 3)
    # Some `else` branch must write, so the update may succeed only if a seller's does.
    seen = status.mod_revision if waiting and random.randrange(3) else status.create_revision
    conditions = [f"value /status = {old}", f"mod /status = {seen}"]
    random.shuffle(conditions)
    branches = (f"put /status {then}", f"put /status {otherwise}")
    first_seller = _seller(min(one, two), tickets, early)
    second_seller = _seller(max(one, two), tickets, late)
    take_lock = f"put /lock c{lock} and put /job c{lock}"
    lock_txn = Transaction(f"T{lock}", "mod /lock = 0", take_lock, "get /lock")
    update_txn = Transaction(f"T{update}", " and ".join(conditions), *branches)
    sale = Sale(
        store.revision,
        tickets,
        status,
        sold=(early, late),
        states=(then, otherwise),
        first=first_seller,
        second=second_seller,
        lock=lock_txn,
        update=update_txn,
    )
    return sale if is_legacy else _with_five_sellers(random, sale, waiting)


def _with_five_sellers(random: Random, sale: Sale, waiting: int) -> Sale:
    """Replace the sellers. Any but the last may win, and some of the losers write in `else`."""
    numbers = [n for n in range(1, 8) if f"T{n}" not in (sale.lock.name, sale.update.name)]
    first = numbers.pop(random.randrange(4))
    second = random.choice([number for number in numbers if number > first])
    writers = random.sample(numbers, waiting)
    numbers.remove(second)
    sold = [*sale.sold, *random.sample([n for n in range(1, 10) if n not in sale.sold], 3)]
    older = sale.tickets._replace(mod_revision=sale.tickets.create_revision)
    sellers = []
    for number, count in zip((first, second, *numbers), sold, strict=True):
        tickets = older if number in numbers else sale.tickets
        name, seen, then, read = _seller(number, tickets, count)
        otherwise = f"put /wait c{number}" if number in writers else read
        sellers.append(Transaction(name, f"mod /status > 0 and {seen}", then, otherwise))
    return sale._replace(first=sellers[0], second=sellers[1], outdated=tuple(sellers[2:]))


def _seller(number: int, tickets: KeyValue, sold: int) -> Transaction:
    then = f"put /tickets {int(tickets.value) - sold} and put /buyer c{number}"
    return Transaction(f"T{number}", f"mod /tickets = {tickets.mod_revision}", then, "get /tickets")


def _situation(sale: Sale) -> Words:
    if not sale.outdated:
        return _legacy_situation(sale)
    return Words(
        f"An etcd store is at revision {sale.start}. The figure shows two of its keys; the other keys"
        " below do not exist. etcd applies the transactions in the order T1 to T7, and gets no"
        " other request. In a condition, `mod` is the key's `mod_revision`.",
        f"一个 etcd 存储当前的修订版本（revision）是 {sale.start}。图中是其中的两个键，下面出现的其他键都不存在。"
        "etcd 按 T1 到 T7 的顺序执行事务，此外没有任何请求。条件中的 `mod` 指键的 `mod_revision`。",
    )


def _legacy_situation(sale: Sale) -> Words:
    first = sale.first.name
    second = sale.second.name
    early, late = sale.sold
    english = (
        f"An etcd store is at revision {sale.start}. The figure shows two of its keys; `/buyer`,"
        " `/job` and `/lock` do not exist. Four clients each send one transaction, and etcd applies"
        f" them in the order T1 to T4. {first} and {second} come from two sellers who both read"
        f" the number of tickets left beforehand, and want to sell {early} and {late} of them,"
        " respectively. No client sends anything else. In a condition, `mod` is the key's"
        " `mod_revision`."
    )
    chinese = (
        f"一个 etcd 存储当前的修订版本（revision）是 {sale.start}。图中是其中的两个键；"
        "`/buyer`、`/job` 和 `/lock` 都不存在。四个客户端各发出一个事务，etcd 按 T1 到 T4 的顺序执行。"
        f"{first} 和 {second} 来自两个售票员，他们事先都读取了余票数，分别要卖出 {early} 张和"
        f" {late} 张票。此外没有任何请求。条件中的 `mod` 指键的 `mod_revision`。"
    )
    return Words(english, chinese)


def _described(record: KeyValue) -> Words:
    key = record.key.decode()
    value = record.value.decode()
    fields = listed(f"{field} {getattr(record, field)}" for field in FIELDS)
    return Words(
        f"{key} has the value {value}, {fields.en}.", f"{key} 的值是 {value}，{fields.zh}。"
    )


def _shapes(sale: Sale) -> Iterator[Shape]:
    yield Rect("head", 4, 3, 582, ROW, fill="wash:blue")
    names: list[Text] = [Words("key", "键"), Words("value", "值"), *FIELDS]
    for column, name in enumerate(names):
        yield Label(f"head/{column}", COLUMNS[column], 3 + ROW / 2, name, weight=700)
    for row, record in enumerate((sale.status, sale.tickets), 1):
        numbers = (str(getattr(record, field)) for field in FIELDS)
        for column, cell in enumerate((record.key.decode(), record.value.decode(), *numbers)):
            yield Label(f"cell/{row}/{column}", COLUMNS[column], 3 + ROW * (row + 0.5), cell)
    for rule in range(4):
        yield Line(f"rule/{rule}", 4, 3 + ROW * rule, 586, 3 + ROW * rule, stroke="muted", width=1)


def _stale(sale: Sale) -> Words:
    first = sale.first.name
    second = sale.second.name
    seen = sale.tickets.mod_revision
    overtaken = Words(
        f"{first} succeeds and changes `/tickets`, so its `mod_revision` is no longer {seen} when"
        f" etcd checks {second}, and {second} fails.",
        f"{first} 成功并修改了 `/tickets`，轮到 {second} 时它的 `mod_revision` 已不再是 {seen}，"
        f"所以 {second} 失败。",
    )
    if not sale.outdated:
        return overtaken
    names = listed(each.name for each in sale.outdated)
    older = say("{n} expect an older revision and fail.", "{n} 比较旧修订版本，都会失败。", n=names)
    return sentences(overtaken, older)


def _successes(sale: Sale, responses: dict[str, TxnResponse]) -> Question:
    second = sale.second.name
    lock = sale.lock.name
    asked = [each.name for each in sale.transactions if each != sale.update]
    succeeded = {name for name in asked if responses[name].succeeded}
    missing = Words(
        f"The `mod_revision` of a key that does not exist is 0, so {lock} succeeds.",
        f"不存在的键，其 `mod_revision` 是 0，所以 {lock} 成功。",
    )
    both = sentences(_stale(sale), missing)
    text = Words(
        f"Which of {listed(asked).en} succeed, that is, run their `then` branch?",
        f"{listed(asked).zh} 中，哪些事务会成功，即执行 `then` 分支？",
    )
    wrong = [
        names_choice(succeeded | {second}, _stale(sale)),
        names_choice(succeeded - {lock}, missing),
        names_choice((succeeded | {second}) - {lock}, both),
    ]
    right = names_choice(succeeded, both)
    slips = (names_choice(pair, both) for pair in combinations(asked, 2))
    return add_distractors(question("successes", text, right=right, wrong=wrong), wrong, slips)


def _values(random: Random, sale: Sale, store: Store) -> Question:
    left = int(_record(store, "/tickets").value)
    state = _record(store, "/status").value.decode()
    second = sale.second.name
    update = sale.update.name
    no_retry = Words(f"etcd does not retry {second}.", f"etcd 不会重试 {second}。")
    counts = {
        int(sale.tickets.value) - sale.sold[1]: _stale(sale),
        left - sale.sold[1]: sentences(_stale(sale), no_retry),
    }
    branch = Words(
        f"All conditions of {update} must hold, but the `mod_revision` of `/status` is"
        f" {sale.status.mod_revision}, so its `else` branch runs and writes `{state}`.",
        f"{update} 的条件必须全部成立，但 `/status` 的 `mod_revision` 是"
        f" {sale.status.mod_revision}，所以执行的是 `else` 分支，写入 `{state}`。",
    )
    if state == sale.states[0]:
        branch = Words(
            f"Both conditions of {update} hold, so its `then` branch writes `{state}`.",
            f"{update} 的两个条件都成立，所以执行 `then` 分支，写入 `{state}`。",
        )
    others = [sale.states[0], sale.status.value.decode()]
    if sale.outdated:
        # Both wrong values come from a branch that does not run, before or after the one that does.
        # A seller's branch begins with the command "put /tickets COUNT".
        counts = {int(each.then.split()[2]): _stale(sale) for each in sale.outdated}
        others = [each for each in sale.states if each != state]
    count = random.choice(list(counts))
    other = random.choice(others)
    text = Words(
        f"What are the values of `/tickets` and `/status` after all {sale.total.en} transactions?",
        f"{sale.total.zh}个事务都执行完后，`/tickets` 和 `/status` 的值分别是什么？",
    )
    wrong = [
        pair_choice(count, state, counts[count]),
        pair_choice(left, other, branch),
        pair_choice(count, other, sentences(counts[count], branch)),
    ]
    right = pair_choice(left, state, sentences(_stale(sale), branch))
    return question("values", text, right=right, wrong=wrong)


def _final_revision(
    random: Random, sale: Sale, store: Store, responses: dict[str, TxnResponse]
) -> Question:
    last = store.revision
    losers = [one for one in sale.transactions if not responses[one.name].succeeded]
    readers = [one.name for one in losers if one.otherwise.startswith("get")]
    writing = [one.name for one in losers if one.name not in readers]
    writers = listed(name for name in responses if name not in readers)
    each = Words(
        f"{writers.en} write, and each creates one revision, however many keys it changes.",
        f"{writers.zh} 有写入，无论修改几个键，每个事务都产生一个修订版本。",
    )
    reads = Words(
        f"{readers[0]} fails and only reads, which creates no revision.",
        f"{readers[0]} 失败后只执行读取，不产生修订版本。",
    )
    failed = Words(
        f"{writing[0]} fails, but its `else` branch writes, which creates a revision, too.",
        f"{writing[0]} 虽然失败，但它的 `else` 分支有写入，同样产生一个修订版本。",
    )
    # The revisions that result from counting the wrong thing.
    all_in_one = sale.start + 1
    per_success = last - len(writing)
    per_transaction = last + len(readers)
    per_put = last + 2
    per_operation = per_put + len(readers)
    mistakes = {
        all_in_one: each,
        per_success: failed,
        per_transaction: reads,
        per_put: sentences(each, reads) if per_put == per_transaction else each,
        per_operation: sentences(each, reads),
    }
    text = Words(
        f"What is the store's revision after all {sale.total.en} transactions?",
        f"{sale.total.zh}个事务都执行完后，存储的修订版本是多少？",
    )
    right = Choice(str(last), sentences(each, reads), last)
    wrong = [Choice(str(revision), why, revision) for revision, why in mistakes.items()]
    return number_question(
        random, "final-revision", text, right=right, wrong=wrong, trap=per_transaction
    )


def _shared_revision(sale: Sale, store: Store, responses: dict[str, TxnResponse]) -> Question:
    tickets, buyer = (_record(store, key).mod_revision for key in ("/tickets", "/buyer"))
    first = sale.first.name
    second = sale.second.name
    atomic = Words(
        f"{first} writes both keys atomically, so both get the revision of {first}, {tickets}.",
        f"{first} 原子地写入这两个键，所以它们都得到 {first} 的修订版本 {tickets}。",
    )
    overwritten = responses[second].header.revision + 1
    lost = sentences(_stale(sale), atomic)
    text = Words(
        f"What are the `mod_revision` values of `/tickets` and `/buyer` after all"
        f" {sale.total.en} transactions?",
        f"{sale.total.zh}个事务都执行完后，`/tickets` 和 `/buyer` 的 `mod_revision` 分别是多少？",
    )
    wrong = [
        pair_choice(tickets, tickets + 1, atomic),
        pair_choice(overwritten, overwritten, lost),
        pair_choice(overwritten, overwritten + 1, lost),
    ]
    asked = question(
        "shared-revision", text, right=pair_choice(tickets, buyer, atomic), wrong=wrong
    )
    near = product(range(tickets - 2, tickets + 3), (0, 1))
    return add_distractors(asked, wrong, (pair_choice(at, at + gap, lost) for at, gap in near))


TOPIC = Topic("transactions", Words("Transactions", "事务"), draw)
