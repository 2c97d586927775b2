"""The server's sources compile with the headers of Debian 13's libraries. The compiler generates no code here, which saves most of the
time. test_quickstart.py builds and tests everything there."""

import concurrent.futures
import json
import os

import pytest

CLONE = "/srv/stator"
BUILD = f"{CLONE}/build/release"


@pytest.mark.timeout(3600)
def test_the_sources_compile(system):
    debian = system("trixie")
    debian.clone(CLONE)
    debian.run("deploy/install build", cwd=CLONE, online=True)
    headers = "stator_schemas stator_zone_files stator_headers_{standard,core,edge,sockets}"
    debian.run(f"deploy/build release -DSTATOR_TESTS=OFF {headers}", cwd=CLONE)
    entries = json.loads(debian.path(f"{BUILD}/compile_commands.json").read_text())
    commands = [one["command"] for one in entries if "/generated/" not in one["file"] and "stator_headers_" not in one["file"]]
    assert any("stator_storage" in command for command in commands)
    with concurrent.futures.ThreadPoolExecutor(min(os.cpu_count(), 4)) as pool:
        list(pool.map(lambda command: debian.run(f"{command} -fsyntax-only -Werror=invalid-pch", cwd=BUILD), commands))
