"""The reasons why a request fails, and the errors that `curl` and `wget` print for them."""

from k8sedu.kube.images.inside import Output

NO_NAME = "no name"
REFUSED = "refused"
SILENT = "silent"
TOO_SLOW = "too slow"
UNTRUSTED = "untrusted"
NO_TLS = "no TLS"
HUNG_UP = "hung up"
PROBLEMS = {
    ("curl", NO_TLS): Output(
        error="curl: (35) TLS connect error: error:0A00010B:SSL routines::wrong version number\n",
        code=35,
    ),
    ("curl", HUNG_UP): Output(error="curl: (52) Empty reply from server\n", code=52),
    ("wget", NO_TLS): Output(error="wget: error getting response\n", code=1),
    ("wget", HUNG_UP): Output(error="wget: error getting response\n", code=1),
    ("curl", NO_NAME): Output(error="curl: (6) Could not resolve host: {0}\n", code=6),
    ("curl", REFUSED): Output(
        error=(
            "curl: (7) Failed to connect to {0} port {1} after 0 ms: Couldn't connect to server\n"
        ),
        code=7,
    ),
    ("curl", SILENT): Output(
        error=("curl: (28) Failed to connect to {0} port {1} after {3} ms: Timeout was reached\n"),
        code=28,
    ),
    ("curl", TOO_SLOW): Output(
        error="curl: (28) Operation timed out after {3} milliseconds with 0 bytes received\n",
        code=28,
    ),
    ("curl", UNTRUSTED): Output(
        error=(
            "curl: (60) SSL certificate problem: unable to get local issuer certificate\nMore"
            " details here: https://curl.se/docs/sslcerts.html\n"
        ),
        code=60,
    ),
    ("wget", NO_NAME): Output(error="wget: bad address '{4}'\n", code=1),
    ("wget", REFUSED): Output(
        error="wget: can't connect to remote host ({2}): Connection refused\n", code=1
    ),
    ("wget", SILENT): Output(error="wget: download timed out\n", code=1),
    ("wget", TOO_SLOW): Output(error="wget: download timed out\n", code=1),
    ("wget", UNTRUSTED): Output(
        error="wget: note: TLS certificate validation not implemented\n", code=1
    ),
}
"""Program and problem → the error message, in which {0} is the host, {1} the port, {2} the address,
{3} the time, and {4} the host and port as they were typed.
"""
