"""The sentences of the lectures' walkthroughs agree with what their runs draw on the slide."""

import ast
import json
from functools import cache
from typing import Any, NamedTuple

import pytest
from support.picture_laws import said, shown

from k8sedu.slides import catalogue
from k8sedu.stage import Frame, Player

EVIDENCE = {
    "raft": {
        "stores one value": ["dinner=pizza"],
        "nobody can read": ["down", "not dinner=pizza"],
        "The leader appends pizza": ["pizza: on 1 of 3"],
        "Once a majority": ["committed"],
        "n2 and n3 still have pizza": ["down", "on 3 of 3"],
        "All five start": ["follower", "not leader"],
        "n5 times out first. It": ["candidate"],
        "n5 has three of five": ["quorum: 3 of 5", "leader"],
        "n5 leads term 1.": ["of term 1"],
        "sends **RequestVote**": ["RequestVote, term 1", "n1, candidate"],
        "One reply and its own": ["vote granted", "n1 leads term 1"],
        "sends **AppendEntries**": ["append 1"],
        "starts a new term as": ["candidate", "not receives votes"],
        "A majority makes it": ["receives votes", "higher term"],
        "both ask for votes": ["candidate", "not leader"],
        "only n1 can win": ["leader", "candidate"],
        "Now no server leads": ["down", "not n1 leads"],
        "At 900 ms": ["down", "120 ms"],
        "n1 leads term 2": ["term 2: n1 wins"],
        "all five servers have committed tea": ["tea: on 5 of 5, committed"],
        "n5 still accepts": ["pizza: on 1 of 5"],
        "elect n3 in term 2": ["of term 1", "of term 2"],
        "Soup reaches three": ["soup: on 3 of 5, committed", "pizza: on 2 of 5"],
        "with two leaders": ["of term 1", "of term 2"],
        "sees the higher term": ["not of term 1", "pizza"],
        "overwrites pizza": ["soup: on 5 of 5", "not pizza"],
        "Two followers crash": ["down", "leader", "tea: on 4 of 4"],
        "Both survivors": ["soup: on 2 of 4, no majority"],
        "wins the same term": ["term 1: n1 and n3 win", "quorum: 2 of 4"],
        "each votes for itself": ["not follower", *(f"for n{n}" for n in range(1, 6))],
        "the losers step down": ["term 1: split vote", "not candidate"],
        "n5 has no rival": ["of term 2", "not candidate"],
        "every new attempt": ["in term 7", "of term 1"],
        "n5 sees term 8": ["not leader"],
        "n1 stays in term 1": ["PreVote", "not term 2"],
        "still leads term 1": ["of term 1", "not PreVote", "not term 2"],
        "commit soup without it": ["soup: on 2 of 3, committed"],
        "with the highest term": ["candidate", "in term 3", "not term 4"],
        "n2 wins instead": ["leader", "soup: on 2 of 3, committed"],
    },
    "etcd": {
        "Soup becomes revision 4": ["4 | dinner | soup", "2 | dinner | pizza"],
        "at revision 3 still": ["at revision 3", "reply: dinner = pizza"],
        "same value again": ["2 | dinner | soup", "3 | dinner | soup"],
        "a missing key": ["delete breakfast", "not 4"],
        "share revision 4": ["4.0", "4.1"],
        "election raises the term": ["term 2", "| 3 |", "not | 4 |"],
        "continues the count": ["| 4 |"],
        "n1 and n2 are a majority": ["OK, revision 3", "not stale"],
        "n3's own store": ["dinner = soup", "stale"],
        "n3 asks the leader": ["ReadIndex?"],
        "still the leader": ["heartbeat for read", "ok, term 1"],
        "so it answers": ["read index 2", "not stale"],
        "finds nothing": ["no such key"],
        "still finds pizza": ["at revision 2", "reply: dinner = pizza"],
        "Only pizza is removed": ["not pizza", "tea", "soup", "rice"],
        "Tea is older": ["reply: drink = tea"],
        "now refused": ["has been compacted"],
        "leads to the value": ["2 | dinner | pizza", "reply: dinner = pizza"],
        "sends c2 an": ["dinner = soup"],
        "another key": ["put drink tea", "not drink = tea"],
        "A deletion is an event": ["dinner deleted"],
        "c2 is disconnected": ["n3 crashes", "revision 4", "not soup, rice"],
        "receives both changes": ["watch dinner from 3", "soup, rice"],
        "Both clients read": ["0 · revision 2"],
        "comparison fails": ["it is revision 3", "not revision 4"],
        "n becomes 2": ["2 · revision 4"],
        "attaches three keys": ["c1/1", "c1/2", "c1/3"],
        "the client crashes": ["c1 crashes"],
        "deletes its keys": ["expired"],
        "Only the leader counts": ["no leader", "on hold"],
        "it starts again": ["n3 leads", "not expired"],
        "c2 takes the free lock": ["paused", "c2 · revision 4", "new · revision 5"],
        "overwrites the backup": ["old · revision 6"],
        "**fencing token**": ["c1 · rev. 2", "c2 · revision 4"],
        "no longer matches": ["it is revision 4", "new · revision 5", "not revision 6"],
        "still has rice": ["put dinner soup · OK", "entry 3: dinner = rice"],
        "soup was synced": ["wiped by the crash", "| put dinner soup"],
        "After the restart": ["replay", "entry 4: dinner = soup"],
    },
    "scheduler": {
        "half a core": ["requests 0.5 cores, 1 GiB"],
        "reject three nodes": ["0.2 free", "taint gpu is not tolerated", "cordoned"],
        "The emptiest one": ["score 486", "passes, but would be fuller"],
        "web to b2": ["spec.nodeName: b2"],
        "Twenty workers": ["worker ×20", "0 of 4", "3.5 of 4"],
        "fits on both": ["passes every filter", "not needs"],
        "busy looks emptier": ["spec.nodeName: busy"],
        "b1 looks half empty": ["needs 3 cores, 2 free", "needs 10 GiB, 7 GiB free"],
        "Every node fails": ["not passes"],
        "triggers a retry": ["needs 3 cores, 2 free", "not log"],
        "report is deleted": ["backoff", "not report"],
        "binds shop to n2": ["no Pod is pending"],
        "would be two ahead of zone a": ["skew would be 2 − 0 = 2"],
        "goes to a0": ["web: 0 → 1", "3.1 of 4"],
        "four Pods stay Pending": ["skew would be 2 − 0 = 2", "not passes"],
        "two free cores": ["needs 4 cores, 2 free", "not passes"],
        "fill two nodes": ["web ×4", "no Pods", "not 2 of 4"],
        "so big fits": ["spec.nodeName: n3"],
        "boss gets n4": ["boss · 2000", "not cron"],
        "bound to n5": ["not mail"],
    },
    "pods": {
        "batch leaks": ["290Mi, request 300Mi", "150Mi, no request"],
        "Only web uses more": ["evicted while using 150Mi, no request", "300Mi, request 300Mi"],
    },
    "scaling": {
        "For how long": ["8 of 12", "0 of 1", "6 min", "not 51 s", "not 352 s"],
        "uses only its other Pods": ["51 s", "not 352 s"],
        "five more minutes": ["51 s", "352 s"],
    },
    "services": {
        "each packet's destination": ["192.168.0.10:7051", "after DNAT", "172.17.0.2:7051"],
        "Docker refuses": ["refused", "7051 is taken"],
        "takes port 8051": ["192.168.0.10:8051", "172.17.0.3:7051"],
        "one stable address": ["10.96.0.7:80"],
        "list into rules": ["to web-1", "to web-2", "to web-3"],
        "The last rule matches": ["10.244.3.2 port 8080"],
        "rewrites the reply": ["from 10.96.0.7"],
        "already has web-3": ["10.244.3.2 port 8080"],
        "Each Pod can serve ten": ["24 a second"],
        "already has a **queue**": ["web-3 | wait 0.7 s | +8"],
        "while two Pods idle": ["web-1 | wait 0 s | web-2 | wait 0 s | web-3 | wait 0.5 s"],
        "all 300 requests": ["300 requests"],
        "Its rule is still there": ["stale", "to web-3"],
        "removes the rule": ["not to web-3"],
        "other two Pods": ["not lost", "1/2"],
        "drops web-1": ["stale", "to web-1"],
        "other nodes are stale": ["node-2 | stale", "node-3 | stale", "not sent"],
        "the losses stop": ["7 lost", "not stale", "not to web-1"],
        "and 18 arrive": ["18 a second", "capacity 30/s", "| 0 lost"],
        "50 arrive per second": ["50 a second"],
        "The rush is over": ["18 a second", "56 retries a second", "276 served"],
        "a **retry storm**": ["18 a second", "clients give up", "126 lost", "276 served"],
        "on port 30080": ["192.168.10.14:30080", "not after DNAT"],
        "chooses web-2": ["after DNAT | 203.0.113.9:20003 | 10.244.2.10:8080"],
        "its own address": ["after SNAT | 192.168.10.14:"],
        "undoes both": ["reply as received | 192.168.10.14:30080 | 203.0.113.9:20003"],
        "drops the packet": ["no endpoint", "not after DNAT"],
        "the other three": ["node-4: no Pod", "| 0 connections", "20 connections"],
    },
}
"""Lecture → words of a sentence → texts that its picture shows, or does "not" show."""
UNRELATED = {"language", "cost-run", "heat-picture", "sizes-check"}
"""Cells that no walkthrough needs. `tests/browser/test_slides.py` runs them, and the charts."""


class Lecture(NamedTuple):
    """A lecture's variables, and the sentences of the walkthrough below each heading."""

    variables: dict[str, Any]
    walkthroughs: dict[str, list[Frame]]

    def find_sentence(self, words: str) -> Frame:
        """Return the only sentence that has these words."""
        frames = (frame for sentences in self.walkthroughs.values() for frame in sentences)
        (sentence,) = (frame for frame in frames if words in frame.scene.caption.en)
        return sentence


@cache
def run_lecture(name: str) -> Lecture:
    lecture = Lecture({}, {})
    heading = ""
    for cell in json.loads(catalogue.find_deck_notebook(name).read_text("utf-8"))["cells"]:
        source = "".join(cell["source"])
        if source.startswith("## "):
            heading = source
        elif "Say(" in source:
            *setup, last = map(ast.unparse, ast.parse(source).body)
            exec("\n".join(setup), lecture.variables)
            player: Player = eval(last, lecture.variables)
            film = player.film.lecture or player.film
            lecture.walkthroughs[heading] = [frame for frame in film.frames if frame.is_key]
        elif cell["cell_type"] == "code" and not (source.endswith(";") or cell["id"] in UNRELATED):
            exec(source, lecture.variables)
    return lecture


def read_picture(frame: Frame) -> str:
    return " | ".join(said(frame).values())


@pytest.mark.parametrize("name", EVIDENCE)
def test_the_picture_shows_what_the_sentence_says(name: str) -> None:
    """A question also has one marked answer, after at least one sentence that sets it up."""
    lecture = run_lecture(name)
    for words, texts in EVIDENCE[name].items():
        picture = read_picture(lecture.find_sentence(words))
        for text in texts:
            is_shown = text.removeprefix("not ") in picture
            assert is_shown != text.startswith("not "), (words, text, picture)
    for heading, sentences in lecture.walkthroughs.items():
        assert not sentences[0].is_answer
        assert [frame.is_answer for frame in sentences].count(True) == heading.count("? → ")


@pytest.mark.parametrize(("run", "deadline"), [("leased", "7.1 s"), ("extended", "11.3 s")])
def test_the_leases_run_out_at_the_stated_times(run: str, deadline: str) -> None:
    """The walkthrough's own notes prove nothing, so this reads the complete picture."""
    lecture = run_lecture("etcd")
    assert "expired" in read_picture(lecture.find_sentence(f"runs out at {deadline}"))
    assert deadline in read_picture(lecture.variables[run].play("leases").film.lecture.frames[-1])


def test_the_scheduler_draws_its_victims_and_what_does_not_fit() -> None:
    """Victims are dashed, and a request that is too large sticks out of its bar."""
    lecture = run_lecture("scheduler")
    for words, victim in (("cron is preempted", "n4/pod/cron"), ("30 s again", "n5/pod/mail-1")):
        assert shown(lecture.find_sentence(words))[f"node/{victim}/box"].dashed
    shapes = shown(lecture.find_sentence("Every node fails"))
    for resource in ("cpu", "memory"):
        bar = shapes[f"node/b1/{resource}"]
        request = shapes[f"node/b1/request/{resource}"]
        assert bar.x < request.x < bar.x + bar.w < request.x + request.w
