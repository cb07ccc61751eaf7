"""What JupyterLab needs to open a lesson with its pictures drawn and its widgets running.

- `copies`: the student's copies of the lessons, and how they are updated to a new edition
- `working_copies`: whether a copy still fits the package, and which one replaces it
- `digests`: whether a copy has been changed
- `launch`: the extension's files, and the settings for one run of `k8sedu lab`
- `reader.js`: the extension, which runs a lesson from question to question
- `recognition.js`: how it tells a lesson from any other notebook
- `place.js`, `onward.js`: its return to the student's place, and its skip links
- `opening.js`: which file an address or a link opens
- `outdated.js`: its banner above a copy that no longer fits
- `sharing.js`: whether another notebook uses the lesson's kernel
"""
