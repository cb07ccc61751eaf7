"""The quiz on elections and logs: its answers follow from the rules of the paper."""

from itertools import combinations

from support import quizzes


def would_vote(voter, candidate):
    """Apply §5.4.1 of the paper."""
    if voter[-1] != candidate[-1]:
        return candidate[-1] > voter[-1]
    return len(candidate) >= len(voter)


def agreed(logs):
    """Return the number of entries with which all these logs begin."""
    columns = [len(set(column)) == 1 for column in zip(*logs, strict=False)]
    return [*columns, False].index(False)


def named(asked, logs):
    """Return the one server that a question names."""
    (name,) = (name for name in logs if name in asked.text.en)
    return name


def test_the_laws_of_quizzes_hold():
    """The variants differ, and no rule of thumb answers them."""
    assert quizzes.broken(quizzes.drawn("elections")) == []


def test_the_answers_follow_from_the_paper():
    """Each right choice is what the election restriction and the consistency check give."""
    for variant in quizzes.drawn("elections"):
        logs, (votes, electable, survival, deleted) = variant.facts, variant.questions
        candidate = named(votes, logs)
        voters = [n for n in logs if n != candidate and would_vote(logs[n], logs[candidate])]
        assert votes.right.value == tuple(voters)
        winners = {
            name
            for quorum in combinations(logs, 3)
            for name in quorum
            if all(would_vote(logs[voter], logs[name]) for voter in quorum)
        }
        assert set(electable.right.value) == winners
        assert survival.right.value == agreed([logs[name] for name in winners])
        best = next(log for log in logs.values() if all(would_vote(o, log) for o in logs.values()))
        follower = logs[named(deleted, logs)]
        assert deleted.right.value == len(follower) - agreed([follower, best])


def test_every_variant_has_both_traps():
    """A long log cannot win, and the end of the majority's entries is a wrong choice."""
    for variant in quizzes.drawn("elections"):
        logs, (_, electable, survival, _) = variant.facts, variant.questions
        shortest = min(len(logs[name]) for name in electable.right.value)
        assert any(len(logs[name]) > shortest for name in logs.keys() - electable.right.value)
        stored = max(agreed(quorum) for quorum in combinations(logs.values(), 3))
        assert stored in [choice.value for choice in survival.choices if not choice.is_right]


def test_the_lengths_of_the_logs_give_no_answer_away():
    """Sorted by length, neither the voters nor the possible leaders have fixed positions."""
    for number in (0, 1):
        patterns = (
            tuple(
                name in variant.questions[number].right.value
                for _, name in sorted((len(log), name) for name, log in variant.facts.items())
            )
            for variant in quizzes.drawn("elections")
        )
        assert quizzes.likeliest(patterns) <= quizzes.LUCKY
