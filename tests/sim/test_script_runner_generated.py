"""No line of a user violates an invariant of a model, or crashes it."""

import pytest
from support import user_lines

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")  # some lines find no effect

NIGHTLY = [pytest.param(seed, marks=pytest.mark.nightly) for seed in range(100, 150)]


@pytest.mark.parametrize("seed", [1, 43, *NIGHTLY])
@pytest.mark.parametrize("model", ["scheduler", "borg", "raft", "etcd"])
def test_a_generated_script_runs_to_its_end(model, seed):
    """Seed 43 places a Pod without a request for memory on a node whose memory is reserved."""
    run = getattr(user_lines, f"simulate_{model}")(seed)
    assert run[-1].kind == "end"
    assert len(run.script) == 16
