"""The DynamoDB vector stores of LangChain, LangGraph and Haystack work unchanged on three processes, through a node's death."""

import os
import pathlib
import subprocess

import pytest
from harness.manual import VARIABLES
from harness.server import ROOT

pytestmark = pytest.mark.timeout(1500)  # the first test installs the frameworks

FOLDER = pathlib.Path(__file__).with_name("frameworks")
PYTHON = [ROOT / "deploy/python", "--with", FOLDER]
NO_OTHER_HOSTS = {"HAYSTACK_TELEMETRY_ENABLED": "False", "LANGSMITH_TRACING": "false", "AWS_EC2_METADATA_DISABLED": "true"}


@pytest.fixture(scope="module", autouse=True)
def installed():
    """The installation needs the user's settings of pip, which the scenario does not get."""
    subprocess.run([*PYTHON, "-c", "pass"], check=True)


@pytest.mark.parametrize("framework", ["langchain", "langgraph", "haystack"])
def test_a_store_survives_the_leader_of_its_index(framework, own_cluster, tmp_path):
    cluster = own_cluster()
    environment = VARIABLES | NO_OTHER_HOSTS | {
        "PATH": os.environ["PATH"], "HOME": str(tmp_path), "PYTHONPATH": str(ROOT / "tests"),
        "AWS_ENDPOINT_URL_DYNAMODB": cluster.shared_endpoint(),
    }  # fmt: skip
    command = [*PYTHON, FOLDER / "scenario.py", framework]
    with subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as scenario:
        try:
            assert scenario.stdout.readline() == "filled\n"
            (index,) = [table for table in cluster.wait_until_whole()["tables"] if table["name"].startswith("Documents/")]
            cluster.kill(index["partitions"][0]["leader"])
            scenario.communicate("continue\n", timeout=120)
        finally:
            scenario.kill()
    assert scenario.returncode == 0
    cluster.check()
