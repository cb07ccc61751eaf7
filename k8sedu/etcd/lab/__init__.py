"""The laboratories of etcd: a store and leases to click on, and a film that follows requests from a
terminal.

- `lab`: type a request or drag the revision of a read, and follow it through both trees
- `term_lab`, `lease_lab`, `request_lab`, `member_lab`: views of the lab on a running cluster; see
  `cluster`
- `follow`: show live what happens when you send requests to a served model with `curl`
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.etcd.lab.leases import LeaseLaboratory as LeaseLaboratory
    from k8sedu.etcd.lab.leases import lease_lab as lease_lab
    from k8sedu.etcd.lab.live import Followed as Followed
    from k8sedu.etcd.lab.live import follow as follow
    from k8sedu.etcd.lab.member import member_lab as member_lab
    from k8sedu.etcd.lab.requests import request_lab as request_lab
    from k8sedu.etcd.lab.store import SCENES as SCENES
    from k8sedu.etcd.lab.store import Laboratory as Laboratory
    from k8sedu.etcd.lab.store import lab as lab
    from k8sedu.etcd.lab.terms import TermLaboratory as TermLaboratory
    from k8sedu.etcd.lab.terms import term_lab as term_lab

attach(__name__)
