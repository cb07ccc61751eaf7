"""Run submissions in the sandbox and judge them, one at a time or for a whole class."""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.homework.assignment.judging import JUDGING_S as JUDGING_S
    from k8sedu.homework.marking.cell_checks import VALUE_MAX as VALUE_MAX
    from k8sedu.homework.marking.cell_checks import judged as judged
    from k8sedu.homework.marking.cell_checks import judged_cell as judged_cell
    from k8sedu.homework.marking.examined import Examined as Examined
    from k8sedu.homework.marking.examined import examine as examine
    from k8sedu.homework.marking.examined import key_of as key_of
    from k8sedu.homework.marking.marking import Evidence as Evidence
    from k8sedu.homework.marking.marking import Settings as Settings
    from k8sedu.homework.marking.marking import Task as Task
    from k8sedu.homework.marking.marking import assembled as assembled
    from k8sedu.homework.marking.marking import mark as mark
    from k8sedu.homework.marking.marking import mark_task as mark_task
    from k8sedu.homework.marking.marking import whole as whole

attach(__name__)
