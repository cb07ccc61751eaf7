"""How the servers in well-known images answer requests.

`netexec` and `guestbook` are parts of the test image agnhost; `servers` finds the server of a
container by its command.
"""

from k8sedu.loading.lazy import attach

attach(__name__)
