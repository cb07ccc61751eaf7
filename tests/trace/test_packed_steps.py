"""A step with a compressed frame behaves like a plain one."""

import pickle
from dataclasses import replace

from k8sedu import raft
from k8sedu.trace import Step
from k8sedu.trace.packed_steps import PackedStep, has_frame, pack_steps


def test_a_packed_step_acts_like_its_step():
    """That holds for every way to read a named tuple."""
    steps = raft.simulate(size=3, duration="500ms")[5:]
    for step, packed in zip(steps, pack_steps(steps), strict=True):
        assert isinstance(packed, PackedStep)
        assert (packed == step, step == packed, packed != step) == (True, True, False)
        assert (hash(packed), repr(packed), [*packed]) == (hash(step), repr(step), [*step])
        assert packed[-1] == packed.expect_frame() == packed._asdict()["frame"] == step.frame
        assert packed._replace(actor="n9").frame == step.frame
        assert type(pickle.loads(pickle.dumps(packed))) is Step


def test_a_packed_run_is_saved_as_the_same_file(tmp_path):
    """A file has the differences between frames, although packs do not share their parts."""
    run = raft.simulate("at 400ms request x=1", size=3, duration="3s")
    run.save(tmp_path / "plain.jsonl")
    replace(run, steps=tuple(pack_steps(run.steps))).save(tmp_path / "packed.jsonl")
    assert (tmp_path / "packed.jsonl").read_text() == (tmp_path / "plain.jsonl").read_text()


def test_a_step_without_a_frame_stays_as_it_is():
    """So every packed step has one."""
    steps = raft.simulate(size=3, duration="100ms", frames=False).steps
    assert not any(map(has_frame, pack_steps(steps)))
