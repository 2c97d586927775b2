"""The seed of the Python tests that make random choices."""

import os


def chosen_seed(default: int = 1) -> int:
    """STATOR_SEED repeats a run, or picks another one."""
    return int(os.environ.get("STATOR_SEED", default))
