"""Items that can be found in a table file, so that a test can damage them and no other rows."""

import os

from harness.file_damage import garble

MARK = b"DAMAGE-HERE"
# The random text keeps their blocks from being compressed.
WRITTEN = {str(n): {"pk": {"S": str(n)}, "body": {"S": os.urandom(500).hex() + MARK.decode()}} for n in range(400)}


def garble_items(file, at):
    garble(file, at, 100)


def damage_items(data_dir, stripes, place, damage=garble_items):
    """Damages the file with the most items among the stripes that match the pattern. `place` goes from 0, its first item, to 1."""
    file = max(data_dir.glob(f"stores/0/{stripes}/*.ldb"), key=lambda one: one.read_bytes().count(MARK))
    contents = file.read_bytes()
    first, last = contents.index(MARK), contents.rindex(MARK)
    damage(file, int(first + place * (last - first)))
