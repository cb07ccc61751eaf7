"""`id` and `whoami`, and the names of users and groups.

Source: what BusyBox 1.37 and the GNU coreutils print.
"""

from typing import NamedTuple

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.users import Account, account_of
from k8sedu.kube.images.shell.text_tools import options

USERS = "/etc/passwd"
GROUPS = "/etc/group"


class _Row(NamedTuple):
    """The first four fields of a line in `USERS` or `GROUPS`."""

    name: str
    password: str
    id: str
    group_id: str
    """A user's primary group. In `GROUPS`, this field lists the members instead."""


def _read_table(inside: Inside, table: str) -> list[_Row]:
    lines = (line.split(":") for line in (inside.read(table) or "root:x:0:0").splitlines())
    rows = (_Row(*fields[:4]) for fields in lines if len(fields) >= 4)
    return [row for row in rows if _is_id(row.id)]


def _is_id(word: str) -> bool:
    return word.isdecimal() and len(word) <= 10


def name_of(inside: Inside, table: str, number: int) -> str:
    """Return the name of an ID in `USERS` or `GROUPS`, or an empty string if it has none."""
    return next((row.name for row in _read_table(inside, table) if int(row.id) == number), "")


def number_of(inside: Inside, table: str, word: str) -> int | None:
    """Return the ID for a name or a number, or None if the name is unknown."""
    matching_ids = (int(row.id) for row in _read_table(inside, table) if row.name == word)
    return int(word) if _is_id(word) else next(matching_ids, None)


def _find_account(inside: Inside, name: str) -> Account | None:
    for row in _read_table(inside, USERS):
        if name in {row.name, row.id} and _is_id(row.group_id):
            group = int(row.group_id)
            return Account(int(row.id), group, (group,))
    return None


def show_id(inside: Inside, words: list[str]) -> Output:
    """Print the user (`-u`), the group (`-g`), all groups (`-G`), or everything."""
    letters, names = options(words)
    pod, container, _ = inside.site
    account = _find_account(inside, names[0]) if names else account_of(pod, container)
    if account is None:
        reason = f"'{names[0]}': no such user" if inside.is_gnu else f"unknown user {names[0]}"
        return Output(error=f"id: {reason}\n", code=1)
    groups = tuple(dict.fromkeys((account.group, *account.groups)))
    ids_by_option = {"u": (account.user,), "g": (account.group,), "G": groups}
    selected = [letter for letter in ids_by_option if letter in letters]
    # -u, -g and -G exclude each other, and -n and -r need one of them.
    if len(selected) > 1 or (not selected and {"n", "r"} & set(letters)):
        return Output(error="Usage: id [-ugGnr] [USER]\n", code=1)
    if not selected:
        # GNU lists the primary group first.
        return _print_all_ids(inside, account._replace(groups=groups) if inside.is_gnu else account)
    if "n" in letters:
        return _print_names(
            inside, USERS if "u" in selected else GROUPS, ids_by_option[selected[0]]
        )
    return Output(f"{' '.join(map(str, ids_by_option[selected[0]]))}\n")


def _print_all_ids(inside: Inside, account: Account) -> Output:
    def format_id(number: int, table: str = GROUPS) -> str:
        name = name_of(inside, table, number)
        return f"{number}({name})" if name else str(number)

    groups = ",".join(map(format_id, account.groups))
    return Output(
        f"uid={format_id(account.user, USERS)} gid={format_id(account.group)} groups={groups}\n"
    )


def _print_names(inside: Inside, table: str, numbers: tuple[int, ...]) -> Output:
    """Print the names of these IDs. An ID without a name stays a number."""
    names = {number: name_of(inside, table, number) for number in numbers}
    errors = "".join(f"id: unknown ID {number}\n" for number in numbers if not names[number])
    text = " ".join(names[number] or str(number) for number in numbers)
    return Output(f"{text}\n", errors, 1 if errors else 0)


def whoami(inside: Inside, _: list[str]) -> Output:
    """Print the name of the user."""
    output = show_id(inside, ["-un"])
    reason = "cannot find name for user ID" if inside.is_gnu else "unknown uid"
    return Output(error=f"whoami: {reason} {output.text}", code=1) if output.code else output
