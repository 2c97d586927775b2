"""Compares the output that a page shows with what its commands printed."""

import re
import sys

# Quotes end a word too, so that a line of compact JSON is not one word that may differ as a whole.
WORD = r'[^\s"]+'


def lines_of(text):
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def pattern_of(line, varies):
    def of_text(text):
        return "".join(WORD if varies and re.search(r"\d", part) else re.escape(part) for part in re.split(f"({WORD})", text))

    return re.compile(".*".join(of_text(text.strip()) for text in line.split("...")))


def first_missing_line(shown, printed, varies=False):
    """The first shown line that was not printed after the lines above it, or None if all were.

    Runs of white space are equal. `...` stands for any text within a line, or alone for omitted lines. With `varies`, a word that
    has a digit stands for any word.
    """
    remaining = iter(lines_of(printed))
    for line in lines_of(shown):
        if line != "..." and not any(map(pattern_of(line, varies).fullmatch, remaining)):
            return line
    return None


if __name__ == "__main__":  # shown_output.py SHOWN [varies] < PRINTED
    sys.exit(first_missing_line(sys.argv[1], sys.stdin.read(), "varies" in sys.argv[2:]) is not None)
