"""The Kubernetes recipe of machines.md, a rollback and an upgrade, against a real API server and its controllers.

Pods are simulated here. faults/test_deployments.py runs their commands.
"""

import json
import os
import re
import shutil
import signal
import subprocess

import pytest
from harness.kubernetes import PROGRAMS, ControlPlane
from harness.server import ROOT
from harness.waiting import DEADLINE_S, wait_until
from test_examples import blocks

MANIFEST = (ROOT / "deploy/cluster/kubernetes.yaml").read_text()
RECIPE = next(one.text for one in blocks("docs/operate/machines.md") if "kubectl create secret" in one.text)
CHANGE = re.search(r"kubectl apply .* && .*", MANIFEST)[0]
# Only `exec` needs a kubelet. A command succeeds in a pod that is ready.
KUBECTL = f"""#!/bin/sh
[ "$1" = exec ] || exec {PROGRAMS}/kubectl "$@"
case "$*" in *"cluster init"*) exec touch formed ;; esac
[ "$({PROGRAMS}/kubectl get pod "$2" -o 'jsonpath={{.status.phase}}')" = Running ]
"""
READY = json.dumps({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}})


@pytest.fixture
def plane(tmp_path):
    if not PROGRAMS.exists() and not any(map(shutil.which, ("micromamba", "mamba", "conda"))):
        pytest.skip("Kubernetes comes from conda-forge: install micromamba")
    shutil.copytree(ROOT / "deploy/cluster", tmp_path / "deploy/cluster")
    (tmp_path / "kubectl").write_text(KUBECTL)
    (tmp_path / "kubectl").chmod(0o755)
    made = ControlPlane(tmp_path)
    try:
        made.start()
        yield made
    finally:
        made.end()


def advance_pods(plane):
    """Plays the kubelet once. Returns the images of the pods that were ready before."""
    images = []
    for pod in json.loads(plane.kubectl("get", "pods", "-o", "json"))["items"]:
        image = pod["spec"]["containers"][0]["image"]
        if pod["status"]["phase"] == "Running":
            images.append(image)
        elif image != "stator:mistyped" and (plane.folder / "formed").exists():
            plane.kubectl("patch", "pod", pod["metadata"]["name"], "--subresource=status", "-p", READY)
    return images


def deploy(plane, script, image, ready_min, interrupt_at=None):
    """Runs the script to its end, or until it prints `interrupt_at`. Returns the images of the ready pods."""
    (plane.folder / "deploy/cluster/kubernetes.yaml").write_text(MANIFEST.replace("image: stator\n", f"image: {image}\n"))
    environment = plane.environment | {"PATH": f"{plane.folder}:/usr/bin:/bin"}
    output = plane.folder / "output"
    with open(output, "wb") as file:
        shell = subprocess.Popen(["bash", "-ec", script], cwd=plane.folder, env=environment, stdout=file, stderr=file, process_group=0)

    def has_ended():
        assert len(advance_pods(plane)) >= ready_min
        return shell.poll() is not None or (interrupt_at and interrupt_at in output.read_text())

    try:
        wait_until(has_ended, output.read_text, 2 * DEADLINE_S, interval=1)
        assert shell.poll() == (None if interrupt_at else 0), output.read_text()
    finally:
        if shell.poll() is None:
            os.killpg(shell.pid, signal.SIGKILL)
            shell.wait()
    return advance_pods(plane)


@pytest.mark.timeout(10 * DEADLINE_S)
def test_the_recipe_survives_a_bad_image(plane):
    plane.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
    assert deploy(plane, RECIPE, "stator:1", ready_min=0) == ["stator:1"] * 3
    assert deploy(plane, CHANGE, "stator:mistyped", ready_min=2, interrupt_at="catch up: stator-2") == ["stator:1"] * 2
    assert deploy(plane, CHANGE, "stator:1", ready_min=2) == ["stator:1"] * 3
    assert deploy(plane, CHANGE, "stator:2", ready_min=2) == ["stator:2"] * 3
