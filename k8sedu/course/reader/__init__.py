"""What `k8sedu lab` needs to open a lesson drawn and live.

- `copies`: the student's copies of the lessons, and how they take a new edition
- `digests`: whether a copy has been changed
- `launch`: the extension and the settings for one run of JupyterLab
- `own_lessons`: a lecturer's lessons, which run only if the command names them
- `reader.js`: the extension, which runs a lesson from question to question
- `place.js`, `onward.js`: its return to the student's place, and its skip links
"""
