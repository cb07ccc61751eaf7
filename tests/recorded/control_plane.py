"""A real control plane on this machine: etcd, kube-apiserver and kube-controller-manager, without
nodes. Its programs must be on PATH; conda-forge has them as `kubernetes-server` and `etcd`.

To use it by hand, run `PYTHONPATH=tests python -m recorded.control_plane`, which prints the path of
the kubeconfig.
"""

import signal
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from contextlib import suppress
from pathlib import Path
from types import TracebackType

TOKEN = "of-this-test"
CONFIG = """\
apiVersion: v1
kind: Config
clusters: [{{name: real, cluster: {{server: "{address}", insecure-skip-tls-verify: true}}}}]
users: [{{name: admin, user: {{token: {token}}}}}]
contexts: [{{name: real, context: {{cluster: real, user: admin}}}}]
current-context: real
"""
START_S = 90


class ControlPlane:
    """Starts the programs in a folder, and ends them at the end of the block."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.kubeconfig = folder, folder / "kubeconfig"
        self._programs: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> ControlPlane:
        etcd, peer, port, other = _free_ports(4)
        address, store = f"https://127.0.0.1:{port}", f"http://127.0.0.1:{etcd}"
        self.kubeconfig.write_text(CONFIG.format(address=address, token=TOKEN))
        (self.folder / "tokens.csv").write_text(f"{TOKEN},admin,admin,system:masters\n")
        key = self.folder / "accounts.key"
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        try:
            self._start(
                "etcd",
                data_dir=self.folder / "etcd",
                listen_client_urls=store,
                advertise_client_urls=store,
                listen_peer_urls=f"http://127.0.0.1:{peer}",
                initial_advertise_peer_urls=f"http://127.0.0.1:{peer}",
                initial_cluster=f"default=http://127.0.0.1:{peer}",
                unsafe_no_fsync="true",
            )
            self._start(
                "kube-apiserver",
                etcd_servers=store,
                bind_address="127.0.0.1",
                advertise_address="127.0.0.1",
                secure_port=port,
                cert_dir=self.folder / "certificates",
                token_auth_file=self.folder / "tokens.csv",
                authorization_mode="RBAC",
                service_account_issuer=address,
                service_account_key_file=key,
                service_account_signing_key_file=key,
                service_cluster_ip_range="10.96.0.0/16",
                disable_admission_plugins="ServiceAccount",
                endpoint_reconciler_type="none",
            )
            self._wait(f"{address}/readyz")
            self._start(
                "kube-controller-manager",
                kubeconfig=self.kubeconfig,
                bind_address="127.0.0.1",
                secure_port=other,
                cert_dir=self.folder / "certificates",
                service_account_private_key_file=key,
                leader_elect="false",
            )
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(
        self,
        _: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.stop()

    def stop(self) -> None:
        """End the programs, the last one first."""
        for program in reversed(self._programs):
            program.terminate()
        for program in reversed(self._programs):
            try:
                program.wait(10)
            except subprocess.TimeoutExpired:
                program.kill()
                program.wait()
        self._programs.clear()

    def _start(self, program: str, **flags: object) -> None:
        words = [f"--{name.replace('_', '-')}={value}" for name, value in flags.items()]
        with (self.folder / f"{program}.log").open("wb") as log:
            self._programs.append(subprocess.Popen([program, *words], stdout=log, stderr=log))

    def _wait(self, url: str) -> None:
        """Wait until the API server is ready."""
        trusting = ssl.create_default_context()
        trusting.check_hostname, trusting.verify_mode = False, ssl.CERT_NONE
        request = urllib.request.Request(url, headers={"Authorization": f"Bearer {TOKEN}"})
        until_s = time.monotonic() + START_S
        while time.monotonic() < until_s:
            try:
                urllib.request.urlopen(request, context=trusting, timeout=5).close()
            except urllib.error.URLError, OSError:
                time.sleep(0.2)
            else:
                return
        log = (self.folder / "kube-apiserver.log").read_text(errors="replace")
        raise TimeoutError(f"kube-apiserver was not ready after {START_S} s:\n{log[-2000:]}")


def _free_ports(number: int) -> list[int]:
    """Return free TCP ports of this machine."""
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(number)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with (
        suppress(KeyboardInterrupt),
        tempfile.TemporaryDirectory() as place,
        ControlPlane(Path(place)) as plane,
    ):
        print(plane.kubeconfig, flush=True)  # noqa: T201 (a person runs it)
        signal.pause()
