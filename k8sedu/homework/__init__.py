"""Homework that grades itself: you write an assignment once as a notebook, release a copy to each
student, and grade the answers in a sandbox.

Read in this order:

1. `assignment` - the instructor's notebook. Begin with `notebook` and `seeds` (a notebook as data,
   and each student's own parameters), then `judging` and `checking` (what counts as a right answer,
   and the two functions for writing tests), then `split` (tests split into call and judge)
2. `judges`, `labs` - the judges for each system, and questions that are solved in a lab
3. `submissions`, `tables` - the class list, and who submitted which file
4. `answers` - finding a student's answers, wherever they are in the notebook
5. `sandbox`, `proxies` - isolating a student's code, and running each test on proxies of its
   objects
6. `marking`, `remarks` - grading one submission or a whole class, and the faults and flags found
7. `record` - the facts from which the grades are derived
8. `reports`, `exchange` - testing an assignment before a class gets it, releases, grading by hand,
   feedback pages, exports to learning platforms, and a search for copied code
9. `external_checks` - how a student's notebook loads checking code from a file

>>> from k8sedu import homework
>>> homework.check("a majority of five", lambda: 5 // 2 + 1, 3)
>>> homework.earned("q0", 2)
2.0
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.homework import judges as judges
    from k8sedu.homework.assignment.checking import Criterion as Criterion
    from k8sedu.homework.assignment.checking import check as check
    from k8sedu.homework.assignment.checking import earned as earned
    from k8sedu.homework.assignment.judging import all_of as all_of
    from k8sedu.homework.assignment.judging import any_order as any_order
    from k8sedu.homework.assignment.judging import close_to as close_to
    from k8sedu.homework.assignment.judging import one_of as one_of
    from k8sedu.homework.assignment.own_judges import judged_by as judged_by
    from k8sedu.homework.assignment.stills import picture as picture
    from k8sedu.homework.external_checks import load_checks as load_checks
    from k8sedu.homework.judges.comparisons import Outcome as Outcome
    from k8sedu.homework.judges.comparisons import comparison as comparison
    from k8sedu.homework.judges.examiner import Exam as Exam
    from k8sedu.homework.judges.examiner import Rule as Rule
    from k8sedu.homework.labs.question import LabQuestion as LabQuestion
    from k8sedu.homework.labs.question import Mistake as Mistake

attach(__name__)
