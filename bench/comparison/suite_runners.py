"""Runs a suite of small tests through the Python and npm packages, as they are in the source tree."""

import importlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time

from comparison import shared
from comparison.process import Failed

ITEM = json.dumps({"TableName": "Products", "Item": {"pk": {"S": "new"}}})
PYTHON_TESTS = """import pytest
@pytest.mark.parametrize("number", range({count}))
def test_put(stator_client, number):
    stator_client.put_item(**{item})
"""
JAVASCRIPT_TESTS = """const {{ DynamoDB }} = require("@aws-sdk/client-dynamodb");
const client = new DynamoDB();
for (let number = 0; number < {count}; number++) test(`put ${{number}}`, async () => {{ await client.putItem({item}); }}, 60000);
"""
CONFIGURATIONS = {
    "pytest.ini": "[pytest]\nstator_init = seed\n",
    "package.json": "{}",
    "vitest.config.mjs": 'import { stator } from "stator/vitest"; export default { plugins: [stator({ init: "seed" })], test: { globals: true } };',
    "jest.config.mjs": 'import { stator } from "stator/jest"; export default { ...stator({ init: "seed" }) };',
}
PYTEST = [sys.executable, "-m", "pytest", "-p", "stator.pytest_plugin", "test_puts.py"]
RUNNERS = {
    "pytest": PYTEST,
    "pytest with stator_reuse": [*PYTEST, "-o", "stator_reuse=true"],
    "vitest": ["node_modules/.bin/vitest", "run"],
    "jest": ["node_modules/.bin/jest"],
}


class Project:
    """Its tables are in the folder `seed`, which the caller fills."""

    def __init__(self, folder: pathlib.Path, binary: pathlib.Path) -> None:
        self.seed, self._folder = folder / "seed", folder
        path = subprocess.run([shared.ROOT / "deploy/toolchain", "node"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
        os.environ["PATH"] = path  # for npm
        installed = importlib.import_module("harness.npm").install(shared.ROOT / "tests/packages/node", shared.ROOT / "build/node-project")
        shutil.copytree(installed / "node_modules", folder / "node_modules", symlinks=True, copy_function=os.link)
        shutil.copytree(shared.ROOT / "deploy/npm", folder / "node_modules/stator")
        for name, text in CONFIGURATIONS.items():
            (folder / name).write_text(text)
        self._environment = {
            "PATH": path, "HOME": str(folder), "STATOR_BINARY": str(binary), "PYTHONPATH": str(shared.ROOT / "deploy/wheel"),
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "AWS_ENDPOINT_URL": "http://127.0.0.1:1", "AWS_EC2_METADATA_DISABLED": "true",
        }  # fmt: skip

    def seconds_of(self, runner: str, tests: int) -> float:
        (self._folder / "test_puts.py").write_text(PYTHON_TESTS.format(count=tests, item=ITEM))
        (self._folder / "puts.test.js").write_text(JAVASCRIPT_TESTS.format(count=tests, item=ITEM))
        begun = time.monotonic()
        done = subprocess.run(RUNNERS[runner], cwd=self._folder, env=self._environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failed(f"{runner}: {(done.stdout + done.stderr).strip()[-1000:]}")
        return time.monotonic() - begun
