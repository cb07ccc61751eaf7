"""The record of a class: commands only add facts to it, and every grade is derived from them.

Read the files in this order:

1. `facts`, `moments`, `senders` - what is recorded, and whose it is
2. `grades` - the pure function from facts to grades; `attempts` chooses the submission that counts,
   `conflicts` and `rivals` find what puts it in doubt, with the `remedies`, `upgrades` the points
   that a new release has changed, and `basis` finds out whether a decision still refers to the same
   answer and test; `not_counted` has the notes for the student
3. `decisions`, `intake`, `membership`, `platform_rows` - the facts that graders, downloads and
   class lists add
4. `table`, `explanation` - the grades as graders read them
5. `store`, `folder`, `database`, `encoding`, `backup` - the results folder and its SQLite file
6. `migration`, `older_results` - the folders and results of k8sedu 0.6.0 and earlier
"""
