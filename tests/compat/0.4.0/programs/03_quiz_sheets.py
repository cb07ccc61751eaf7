"""A stored seed gives the same sheets and key: every text, label, choice and reason, in order."""

from hashlib import sha256

from k8sedu.course import quiz

for topic in quiz.TOPICS[:8]:
    for seed in (100000000000000000, 987654321987654321):
        parts = []
        for variant in quiz.make(topic, variants=6, seed=seed).variants:
            parts += [variant.situation, variant.listing, variant.description]
            parts += [getattr(shape, "text", "") for shape in variant.figure.shapes]
            for one in variant.questions:
                parts += [one.text, one.letter, *((choice.text, choice.reason) for choice in one.choices)]
        print(topic, seed, sha256(repr(parts).encode()).hexdigest()[:16])
