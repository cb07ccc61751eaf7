"""A lesson as a lecture.

1. `running`: run a lesson for a deck; in its kernel, `lecturer` solves the tasks, and `pictures`
   shows each animation in its form for slides
2. `parts`: what the lesson has shown; `key_sentences`: the words that belong on a slide
3. `outline`: the slides, as the cells of a notebook; `choices` lays out a question's answers
"""
