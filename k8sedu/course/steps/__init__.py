"""The interactive steps of a lesson: questions with replies, tasks that check themselves, and the
link to the next lesson.

Lessons use it through `k8sedu.course.lessons`.

- `markup`: the format of a question or a task in a cell
- `forms`: the text of a question as the value that the browser shows and judges
- `card`: a question, an answer or a task on the screen, with or without a kernel
- `questions`: `ask`, and `reveal`, which shows a result only after the reader has answered
- `tasks`: `task`, whose check runs after each action in a laboratory or each cell
- `result_picture`: the picture of each attempt at a task on code
- `outputs`: pictures as outputs, for places that are filled later
- `lab_cards`: the cards of a lab
- `attempts`, `instructions`: which cells belong to a task on code, and where its instruction goes
- `answer_migration`: a stored answer, carried over to reworded or reordered choices
- `score`: the score at the end, and whether the lesson is finished
- `progress`: what a reader has done
- `navigation`: the next lesson on the path, and the map
- `outdated`: what an outdated copy of a lesson shows instead of its steps
"""
