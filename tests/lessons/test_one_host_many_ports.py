"""The tasks of the lesson on port mapping reject wrong answers and accept other right ones."""

import pytest

ASK = "outside curl 192.168.0.10:{}".format


@pytest.mark.parametrize(("option", "case"), [("", "runs"), ("-p 80:8080", "port")])
def test_a_request_must_reach_the_server(attempt, option, case):
    """It fails without a port mapping, and with the two ports swapped."""
    outcome = attempt("reach", typed=[f"docker run -d {option} nginx", ASK(80)])
    assert (outcome.is_done, outcome.case) == (False, case)


def test_the_reply_names_the_container_that_answered(attempt):
    """Any name and any host port will do."""
    outcome = attempt("reach", typed=["docker run -d -p 81:80 --name shop nginx", ASK(81)])
    assert outcome.is_done
    assert "container shop" in outcome.reply


@pytest.mark.parametrize(
    ("arguments", "port", "expected"),
    [
        ("-p 7000:6379 redis", 7000, (False, "other")),
        ("-p 6379:6379 nginx", 6379, (False, "other")),
        ("--name second --publish 6379:6379 redis", 6379, (True, "")),
    ],
)
def test_the_database_must_answer_on_its_host_port(attempt, arguments, port, expected):
    """Another port or another image is wrong, but another name is not."""
    outcome = attempt("open", typed=[f"docker run -d {arguments}", ASK(port)])
    assert (outcome.is_done, outcome.case) == expected


@pytest.mark.parametrize(
    ("option", "afterward", "expected"),
    [
        ("", [ASK(8080)], (False, "back")),
        ("", ["docker start web", ASK(8080)], (False, "hand")),
        ("--restart always", ["docker exec web curl 203.0.113.9:443"], (False, "back")),
        ("--restart unless-stopped", [ASK(8080)], (True, "")),
    ],
)
def test_the_server_must_come_back_by_itself(attempt, option, afterward, expected):
    """Only a request from outside to a container that restarted automatically counts."""
    start = f"docker run -d -p 8080:80 {option} --name web nginx"
    code = f"night.type({start!r}); night.crash(); night.restart()"
    outcome = attempt("survive", code, typed=afterward)
    assert (outcome.is_done, outcome.case) == expected
