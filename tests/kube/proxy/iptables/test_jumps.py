from k8sedu.kube.proxy.iptables.jumps import JUMPS, jump_commands, jump_rules


def test_the_last_stands_first() -> None:
    """Each jump is inserted at the top, so the kernel's chain has them in reverse order."""
    inserted = [
        line.partition(" -I INPUT ")[2]
        for line in jump_commands()
        if line.startswith("-t filter -I INPUT ")
    ]
    assert [f"-A INPUT {rule}" for rule in reversed(inserted)] == list(
        jump_rules("filter", "INPUT")
    )


def test_every_jump_makes_its_chain() -> None:
    """Each chain is created before the first jump to it."""
    lines = jump_commands()
    assert [line for line in lines if " -N " in line] == [
        f"-t {jump.table} -N {jump.target}" for jump in JUMPS
    ]
    assert jump_rules("nat", "INPUT") == ()
