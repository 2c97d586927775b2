"""JavaScript packages for tests, from npm."""

import shutil
import subprocess


def install(source, home):
    """Installs the packages of the lock file in `source` into `home`, unless they are there. Returns `home`."""
    installed = home / "installed.json"
    lock = source / "package-lock.json"
    if not installed.exists() or installed.read_bytes() != lock.read_bytes():
        shutil.rmtree(home, ignore_errors=True)
        home.mkdir(parents=True)
        for name in ("package.json", "package-lock.json"):
            shutil.copy(source / name, home)
        command = ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
        subprocess.run(command, cwd=home, check=True, timeout=600)
        shutil.copy(lock, installed)
    return home
