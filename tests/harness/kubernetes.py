"""The API server and controllers of Kubernetes, from conda-forge, on loopback. There is no kubelet, so tests set the pods' status."""

import json
import pathlib
import secrets
import subprocess

from harness.ports import free_ports
from harness.server import ROOT
from harness.waiting import DEADLINE_S, wait_until

PACKAGES = ("kubernetes-server=1.34.3", "kubernetes-client=1.34.3", "etcd=3.4.16")
PROGRAMS = ROOT / "build/kubernetes/bin"


class ControlPlane:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.environment = {"PATH": f"{PROGRAMS}:/usr/bin:/bin", "HOME": str(folder), "KUBECONFIG": str(folder / "kubeconfig")}
        self._processes: list[subprocess.Popen[bytes]] = []

    def start(self) -> None:
        subprocess.run([ROOT / "deploy/conda", "kubernetes", *PACKAGES], check=True)
        port, *others = free_ports(3)
        etcd, peer = (f"http://127.0.0.1:{one}" for one in others)
        self._write_credentials(port)
        self._launch(
            f"etcd --listen-client-urls={etcd} --advertise-client-urls={etcd} --listen-peer-urls={peer}"
            f" --initial-advertise-peer-urls={peer} --initial-cluster=default={peer}"
        )
        self._launch(
            f"kube-apiserver --etcd-servers={etcd} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={port}"
            " --endpoint-reconciler-type=none --cert-dir=certs --token-auth-file=tokens --service-account-issuer=test"
            " --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key"
        )
        self._wait_for("namespace")
        self._launch(
            "kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false"
            " --controllers=statefulset,disruption,serviceaccount"
        )
        self._wait_for("serviceaccount")

    def _write_credentials(self, port: int) -> None:
        subprocess.run(["openssl", "genrsa", "-out", self.folder / "accounts.key"], check=True, capture_output=True)
        token = secrets.token_hex(16)
        (self.folder / "tokens").write_text(f"{token},admin,1,system:masters\n")
        parts = {
            "cluster": {"server": f"https://127.0.0.1:{port}", "certificate-authority": "certs/apiserver.crt"},
            "user": {"token": token},
            "context": {"cluster": "test", "user": "test"},
        }
        lists = {f"{kind}s": [{"name": "test", kind: part}] for kind, part in parts.items()}
        (self.folder / "kubeconfig").write_text(json.dumps({"apiVersion": "v1", "kind": "Config", "current-context": "test", **lists}))

    def _launch(self, command: str) -> None:
        words = command.split()
        with open(self.folder / f"{words[0]}.log", "wb") as log:
            self._processes.append(subprocess.Popen(words, cwd=self.folder, env=self.environment, stdout=log, stderr=log))

    def _wait_for(self, kind: str) -> None:
        wait_until(lambda: self.kubectl("get", kind, "default", check=False), f"the default {kind} exists", interval=1)

    def kubectl(self, *words: str, check: bool = True) -> str:
        done = subprocess.run(["kubectl", *words], env=self.environment, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        assert done.returncode == 0 or not check, done.stderr
        return done.stdout

    def end(self) -> None:
        for process in reversed(self._processes):
            process.kill()
            process.wait()
        for log in self.folder.glob("*.log"):
            print(f"--- {log.name}\n{log.read_text()[-1500:]}")  # pytest shows it if the test failed
