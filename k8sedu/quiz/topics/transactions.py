"""Transactions: seven of them reach etcd one after another.

Every variant has two sellers who compare the current revision, three who compare an older one, a
lock on a key that does not exist, and an update with two conditions. At least one `else` branch
writes, and at least one only reads. The store runs the very text that the student reads.

Each wrong choice comes with a reply to its misconception.

A released seed must keep its variant, so the order of the random draws must not change.
"""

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
from k8sedu.quiz.topics.distractors import join_names, names_choice, number_question, pair_choice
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
        first: the seller who wins.
        second: the seller who compares the same revision as `first`, but comes too late.
        outdated: the sellers who compare an older revision.
        outdated_sold: the number of tickets that each of those sellers tries to sell.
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
    outdated: tuple[Transaction, ...]
    outdated_sold: tuple[int, ...]

    @property
    def transactions(self) -> list[Transaction]:
        """The transactions in the order in which etcd applies them."""
        return sorted((self.first, self.second, self.lock, self.update, *self.outdated))


class _Seller(NamedTuple):
    """A seller's transaction, and the number of tickets that it tries to sell."""

    txn: Transaction
    sold: int


def draw(random: Random) -> Variant:
    """Return a variant."""
    store = _generate_store(random)
    sale = _generate_sale(random, store)
    responses = {
        txn.name: store.txn(parse(f"txn if {txn.conditions} then {txn.then} else {txn.otherwise}"))
        for txn in sale.transactions
    }
    listing = "\n".join(
        f"{txn.name}  if   {txn.conditions}\n    then {txn.then}\n    else {txn.otherwise}"
        for txn in sale.transactions
    )
    questions = (
        _ask_successes(sale, responses),
        _ask_final_values(random, sale, store),
        _ask_final_revision(random, sale, store, responses),
        _ask_shared_revision(sale, store, responses),
    )
    return Variant(
        situation=_describe_situation(sale),
        listing=listing,
        figure=figure_of(_draw_figure(sale), 3 * ROW + 6),
        description=sentences(_describe_record(sale.status), _describe_record(sale.tickets)),
        questions=questions,
        facts=sale,
    )


def _generate_store(random: Random) -> Store:
    """Return a store in which both keys were written several times, though not last."""
    puts = [("/tickets", str(random.randint(30, 90)))] * random.randint(2, 6)
    puts += [("/status", random.choice(STATES))] * random.randint(2, 6)
    filler = [("/other", "")]
    puts += filler * random.randint(5, 50)
    random.shuffle(puts)
    store = Store()
    for key, value in filler * 10 + puts + filler * 2:
        store.put(key, value)
    return store


def _read_key(store: Store, key: str) -> KeyValue:
    return store.range(key).kvs[0]


def _generate_sale(random: Random, store: Store) -> Sale:
    tickets = _read_key(store, "/tickets")
    status = _read_key(store, "/status")
    positions = range(1, 8)  # T1 has position 1
    # The first two draws are unused, but released seeds depend on them.
    _, _, lock_position, update_position = random.sample(positions, 4)
    seller_positions = sorted(set(positions) - {lock_position, update_position})
    first_sold, second_sold = random.sample(range(1, 10), 2)
    old_state = status.value.decode()
    then, otherwise = random.sample([state for state in STATES if state != old_state], 2)
    else_writers = random.randint(0, 3)
    # `else_writers` sellers write in their `else` branch. If there are none, the update must fail,
    # so that its own `else` writes. It fails by expecting the older `create_revision`.
    expected_revision = (
        status.mod_revision if else_writers and random.randrange(3) else status.create_revision
    )
    conditions = [f"value /status = {old_state}", f"mod /status = {expected_revision}"]
    random.shuffle(conditions)
    update = Transaction(
        f"T{update_position}",
        " and ".join(conditions),
        f"put /status {then}",
        f"put /status {otherwise}",
    )
    take_lock = f"put /lock c{lock_position} and put /job c{lock_position}"
    sold = (first_sold, second_sold)
    sellers = _generate_sellers(random, seller_positions, tickets, sold, else_writers)
    first, second, *outdated = sellers
    return Sale(
        store.revision,
        tickets,
        status,
        sold=sold,
        states=(then, otherwise),
        first=first.txn,
        second=second.txn,
        lock=Transaction(f"T{lock_position}", "mod /lock = 0", take_lock, "get /lock"),
        update=update,
        outdated=tuple(seller.txn for seller in outdated),
        outdated_sold=tuple(seller.sold for seller in outdated),
    )


def _generate_sellers(
    random: Random,
    positions: list[int],
    tickets: KeyValue,
    sold: tuple[int, int],
    else_writers: int,
) -> list[_Seller]:
    """Return the winner, the seller who comes too late, and the three outdated sellers.

    Any seller but the last may win, and `else_writers` of the losers write in their `else` branch.
    """
    winner = random.choice(positions[:-1])
    losers = [position for position in positions if position != winner]
    latecomer = random.choice([position for position in losers if position > winner])
    writers = random.sample(losers, else_writers)
    outdated = [position for position in losers if position != latecomer]
    unused_counts = [count for count in range(1, 10) if count not in sold]
    counts = [*sold, *random.sample(unused_counts, len(outdated))]
    sellers = []
    for position, count in zip((winner, latecomer, *outdated), counts, strict=True):
        revision = tickets.create_revision if position in outdated else tickets.mod_revision
        conditions = f"mod /status > 0 and mod /tickets = {revision}"
        otherwise = f"put /wait c{position}" if position in writers else "get /tickets"
        sellers.append(_make_seller(position, tickets, count, conditions, otherwise))
    return sellers


def _make_seller(
    position: int, tickets: KeyValue, sold: int, conditions: str, otherwise: str
) -> _Seller:
    then = f"put /tickets {int(tickets.value) - sold} and put /buyer c{position}"
    return _Seller(Transaction(f"T{position}", conditions, then, otherwise), sold)


def _describe_situation(sale: Sale) -> Words:
    return Words(
        f"An etcd store is at revision {sale.start}. The figure shows two of its keys; the other keys"
        " below do not exist. etcd applies the transactions in the order T1 to T7, and gets no"
        " other request. In a condition, `mod` is the key's `mod_revision`.",
        f"一个 etcd 存储当前的修订版本（revision）是 {sale.start}。图中是其中的两个键，下面出现的其他键都不存在。"
        "etcd 按 T1 到 T7 的顺序执行事务，此外没有任何请求。条件中的 `mod` 指键的 `mod_revision`。",
    )


def _describe_record(record: KeyValue) -> Words:
    key = record.key.decode()
    value = record.value.decode()
    fields = join_names(f"{field} {getattr(record, field)}" for field in FIELDS)
    return Words(
        f"{key} has the value {value}, {fields.en}.", f"{key} 的值是 {value}，{fields.zh}。"
    )


def _draw_figure(sale: Sale) -> Iterator[Shape]:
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


def _explain_conflict(sale: Sale) -> Words:
    first = sale.first.name
    second = sale.second.name
    seen = sale.tickets.mod_revision
    overtaken = Words(
        f"{first} succeeds and changes `/tickets`, so its `mod_revision` is no longer {seen} when"
        f" etcd checks {second}, and {second} fails.",
        f"{first} 成功并修改了 `/tickets`，轮到 {second} 时它的 `mod_revision` 已不再是 {seen}，"
        f"所以 {second} 失败。",
    )
    names = join_names(txn.name for txn in sale.outdated)
    older = say("{n} expect an older revision and fail.", "{n} 比较旧修订版本，都会失败。", n=names)
    return sentences(overtaken, older)


def _ask_successes(sale: Sale, responses: dict[str, TxnResponse]) -> Question:
    second = sale.second.name
    lock = sale.lock.name
    names = [txn.name for txn in sale.transactions if txn != sale.update]
    succeeded = {name for name in names if responses[name].succeeded}
    missing = Words(
        f"The `mod_revision` of a key that does not exist is 0, so {lock} succeeds.",
        f"不存在的键，其 `mod_revision` 是 0，所以 {lock} 成功。",
    )
    both_reasons = sentences(_explain_conflict(sale), missing)
    text = Words(
        f"Which of {join_names(names).en} succeed, that is, run their `then` branch?",
        f"{join_names(names).zh} 中，哪些事务会成功，即执行 `then` 分支？",
    )
    wrong = [
        names_choice(succeeded | {second}, _explain_conflict(sale)),
        names_choice(succeeded - {lock}, missing),
        names_choice((succeeded | {second}) - {lock}, both_reasons),
    ]
    right = names_choice(succeeded, both_reasons)
    slips = (names_choice(pair, both_reasons) for pair in combinations(names, 2))
    return add_distractors(question("successes", text, right=right, wrong=wrong), wrong, slips)


def _explain_update(sale: Sale, state: str) -> Words:
    """Say which branch of the update has written `state` to `/status`."""
    update = sale.update.name
    then_state, _ = sale.states
    if state == then_state:
        return Words(
            f"Both conditions of {update} hold, so its `then` branch writes `{state}`.",
            f"{update} 的两个条件都成立，所以执行 `then` 分支，写入 `{state}`。",
        )
    return Words(
        f"All conditions of {update} must hold, but the `mod_revision` of `/status` is"
        f" {sale.status.mod_revision}, so its `else` branch runs and writes `{state}`.",
        f"{update} 的条件必须全部成立，但 `/status` 的 `mod_revision` 是"
        f" {sale.status.mod_revision}，所以执行的是 `else` 分支，写入 `{state}`。",
    )


def _ask_final_values(random: Random, sale: Sale, store: Store) -> Question:
    tickets_left = int(_read_key(store, "/tickets").value)
    state = _read_key(store, "/status").value.decode()
    tickets_before = int(sale.tickets.value)
    conflict = _explain_conflict(sale)
    branch_reason = _explain_update(sale, state)
    # Both wrong values come from a branch that does not run, before or after the one that does.
    wrong_counts = {tickets_before - sold: conflict for sold in sale.outdated_sold}
    wrong_states = [candidate for candidate in sale.states if candidate != state]
    wrong_count = random.choice(list(wrong_counts))
    wrong_state = random.choice(wrong_states)
    text = Words(
        "What are the values of `/tickets` and `/status` after all seven transactions?",
        "七个事务都执行完后，`/tickets` 和 `/status` 的值分别是什么？",
    )
    wrong = [
        pair_choice(wrong_count, state, wrong_counts[wrong_count]),
        pair_choice(tickets_left, wrong_state, branch_reason),
        pair_choice(wrong_count, wrong_state, sentences(wrong_counts[wrong_count], branch_reason)),
    ]
    right = pair_choice(tickets_left, state, sentences(conflict, branch_reason))
    return question("values", text, right=right, wrong=wrong)


def _ask_final_revision(
    random: Random, sale: Sale, store: Store, responses: dict[str, TxnResponse]
) -> Question:
    last = store.revision
    losers = [txn for txn in sale.transactions if not responses[txn.name].succeeded]
    readers = [txn.name for txn in losers if txn.otherwise.startswith("get")]
    else_writers = [txn.name for txn in losers if txn.name not in readers]
    writers = join_names(name for name in responses if name not in readers)
    write_rule = Words(
        f"{writers.en} write, and each creates one revision, however many keys it changes.",
        f"{writers.zh} 有写入，无论修改几个键，每个事务都产生一个修订版本。",
    )
    read_rule = Words(
        f"{readers[0]} fails and only reads, which creates no revision.",
        f"{readers[0]} 失败后只执行读取，不产生修订版本。",
    )
    else_rule = Words(
        f"{else_writers[0]} fails, but its `else` branch writes, which creates a revision, too.",
        f"{else_writers[0]} 虽然失败，但它的 `else` 分支有写入，同样产生一个修订版本。",
    )
    # The revisions that result from counting the wrong thing.
    all_in_one = sale.start + 1
    per_success = last - len(else_writers)
    per_transaction = last + len(readers)
    per_put = last + 2  # the winning seller and the lock each put a second key
    per_operation = per_put + len(readers)
    mistakes = {
        all_in_one: write_rule,
        per_success: else_rule,
        per_transaction: read_rule,
        per_put: sentences(write_rule, read_rule) if per_put == per_transaction else write_rule,
        per_operation: sentences(write_rule, read_rule),
    }
    text = Words(
        "What is the store's revision after all seven transactions?",
        "七个事务都执行完后，存储的修订版本是多少？",
    )
    right = Choice(str(last), sentences(write_rule, read_rule), last)
    wrong = [Choice(str(revision), why, revision) for revision, why in mistakes.items()]
    return number_question(
        random, "final-revision", text, right=right, wrong=wrong, trap=per_transaction
    )


def _ask_shared_revision(sale: Sale, store: Store, responses: dict[str, TxnResponse]) -> Question:
    tickets_revision, buyer_revision = (
        _read_key(store, key).mod_revision for key in ("/tickets", "/buyer")
    )
    first = sale.first.name
    second = sale.second.name
    atomic = Words(
        f"{first} writes both keys atomically, so both get the revision of {first}, {tickets_revision}.",
        f"{first} 原子地写入这两个键，所以它们都得到 {first} 的修订版本 {tickets_revision}。",
    )
    # The revision that the second seller would have written if it had succeeded.
    overwritten = responses[second].header.revision + 1
    conflict = sentences(_explain_conflict(sale), atomic)
    text = Words(
        "What are the `mod_revision` values of `/tickets` and `/buyer` after all"
        " seven transactions?",
        "七个事务都执行完后，`/tickets` 和 `/buyer` 的 `mod_revision` 分别是多少？",
    )
    wrong = [
        pair_choice(tickets_revision, tickets_revision + 1, atomic),
        pair_choice(overwritten, overwritten, conflict),
        pair_choice(overwritten, overwritten + 1, conflict),
    ]
    draft = question(
        "shared-revision",
        text,
        right=pair_choice(tickets_revision, buyer_revision, atomic),
        wrong=wrong,
    )
    nearby = product(range(tickets_revision - 2, tickets_revision + 3), (0, 1))
    return add_distractors(
        draft, wrong, (pair_choice(revision, revision + gap, conflict) for revision, gap in nearby)
    )


TOPIC = Topic("transactions", Words("Transactions", "事务"), draw)
