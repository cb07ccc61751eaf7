"""The map counts a lesson that the reader has finished in either language."""

from k8sedu.course.steps.progress import Progress, read_with_translations


def test_a_finished_translation_counts_and_keeps_the_own_points(tmp_path):
    """A lesson that was only begun in the other language does not count."""
    chinese = tmp_path / "zh"
    chinese.mkdir()
    Progress(tmp_path, "raft_election").finish()
    Progress(tmp_path, "lease").keep_solved("first")
    Progress(chinese, "lease").finish()
    Progress(chinese, "borg").keep_solved("first")
    assert read_with_translations(tmp_path) == {
        "raft_election": {"finished": True},
        "lease": {"tasks": ["first"], "finished": True},
    }
    assert list(read_with_translations(chinese)) == ["raft_election", "lease", "borg"]
