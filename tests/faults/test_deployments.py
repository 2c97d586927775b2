"""deploy/cluster: its files pass their validators, and their own commands and environments make a cluster that works."""

import json
import re
import secrets
import shutil
import subprocess
import urllib.request

import boto3
import kubernetes_validate
import pytest
import yaml
from harness import networks, tables
from harness.containers import Containers, image_environment, instruction
from harness.default_writer import no_failed_call
from harness.server import BINARY, ROOT, dynamodb_client
from harness.waiting import DEADLINE_S, wait_until

FILES = ROOT / "deploy/cluster"
ENTRYPOINT = json.loads(instruction("ENTRYPOINT"))
HEALTH_CHECK = json.loads(instruction("HEALTHCHECK").partition("CMD")[2])
MANIFESTS = list(yaml.safe_load_all((FILES / "kubernetes.yaml").read_text()))


def need(*programs):
    for program in programs:
        if not shutil.which(program) and not shutil.which(program, path="/usr/sbin"):
            pytest.skip(f"{program} is not installed (deploy/install test)")


@pytest.fixture
def containers(tmp_path):
    if why_not := networks.why_not():
        pytest.skip(why_not)
    network, made = networks.Network(nodes=4), []

    def make(names):
        made.append(Containers(network, tmp_path / "containers", names))
        return made[-1]

    yield make
    for one in made:
        one.end()
    network.close()


def get(url, token=None):
    """The body of a 200; None otherwise."""
    request = urllib.request.Request(
        url, headers={"Authorization": f"Bearer {token}"} if token else {}
    )
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            request, timeout=5
        ) as answer:
            return answer.read().decode()
    except OSError:
        return None


def folder(path):
    path.mkdir(parents=True, exist_ok=True)
    return path


def write_secrets(path, mode):
    for name in ("master-key", "admin-token", "metrics-token"):
        (folder(path) / name).write_text(secrets.token_hex(32) + "\n")
        (path / name).chmod(mode)
    return (path / "admin-token").read_text().strip()


def test_the_compose_file_runs_and_haproxy_hides_failed_nodes(containers, tmp_path):
    need("docker-compose", "haproxy", "prometheus", "curl")
    read = subprocess.run(
        ["docker-compose", "-f", FILES / "compose.yaml", "config"],
        capture_output=True,
        text=True,
        check=False,
    )
    assert read.returncode == 0, read.stderr
    services = yaml.safe_load(read.stdout)["services"]
    nodes = {"stator-1": 1, "stator-2": 2, "stator-3": 3}
    running = containers(nodes)
    host = running.network.host
    token = write_secrets(tmp_path / "secrets", 0o644)

    def start(name):
        service = services[name]
        mounts = {}
        for volume in service.get("volumes", []):
            source, target = (
                volume.split(":")[:2]
                if isinstance(volume, str)
                else (volume["source"], volume["target"])
            )
            mounts[target] = (
                FILES / source if source.startswith("/") else folder(tmp_path / source)
            )
        for secret in service.get("secrets", []):
            mounts[f"/run/secrets/{secret['source']}"] = (
                tmp_path / "secrets" / secret["source"]
            )
        entrypoint = {
            "stator": ENTRYPOINT,
            "prom/prometheus": ["prometheus"],
            "haproxy": [],
        }[service["image"].partition(":")[0]]
        environment = image_environment() | service.get("environment", {})
        if (
            environment.get("STATOR_TRUSTED_PROXIES")
            == services["endpoint"]["networks"]["default"]["ipv4_address"]
        ):
            environment["STATOR_TRUSTED_PROXIES"] = host(4)
        return running.start(
            name,
            nodes.get(name, 4),
            entrypoint + service["command"],
            environment,
            mounts,
        )

    def wait_until_healthy(name):
        check = [*running.network.within(nodes[name]), *HEALTH_CHECK]
        wait_until(
            lambda: (
                subprocess.run(check, capture_output=True, check=False).returncode == 0
            ),
            f"{name} is healthy",
        )

    for name in services:
        start(name)
    assert running.processes["init"].wait(DEADLINE_S) == 0
    for name in nodes:
        wait_until_healthy(name)
    endpoint = f"http://{host(4)}:8000"
    wait_until(lambda: get(endpoint), "the endpoint answers")
    assert "http://stator-2:8100" in get(f"http://{host(1)}:8100/cluster", token)
    client = dynamodb_client(endpoint, attempts=8)
    table = tables.create(client)
    client.create_backup(TableName=table, BackupName="first")
    with no_failed_call(endpoint, table) as writer:
        for name, graceful in (
            ("stator-1", False),
            ("stator-2", False),
            ("stator-3", False),
            ("stator-1", True),
        ):
            process = running.processes[name]
            process.terminate() if graceful else process.kill()
            process.wait(DEADLINE_S)
            writer.wait_for_progress()
            start(name)
            wait_until_healthy(name)
    assert "draining" in running.log("stator-1")
    assert (tmp_path / "shared/archive/backups").is_dir()

    prometheus = f"http://{host(4)}:9090/api/v1"
    wait_until(
        lambda: '"3"]' in (get(f"{prometheus}/query?query=sum(up)") or ""),
        "Prometheus scrapes all nodes",
    )
    assert json.loads(get(f"{prometheus}/rules"))["data"]["groups"]


def test_the_images_health_check_works_with_tls(own_server, tmp_path):
    need("curl")
    subprocess.run(
        [BINARY, "cluster", "certs", "--out", tmp_path], check=True, capture_output=True
    )
    server = own_server(
        args=["--tls-cert", tmp_path / "node.crt", "--tls-key", tmp_path / "node.key"],
        ca=tmp_path / "authority.crt",
    )
    environment = {"PATH": "/usr/bin:/bin", "STATOR_ADMIN_PORT": str(server.admin_port)}
    assert subprocess.run(HEALTH_CHECK, env=environment, check=False).returncode == 0
    server.stop()
    assert subprocess.run(HEALTH_CHECK, env=environment, check=False).returncode == 1


def test_the_kubernetes_manifests_are_valid():
    for manifest in MANIFESTS:
        kubernetes_validate.validate(manifest, "1.34", strict=True)


def test_the_kubernetes_pods_make_a_cluster(containers, tmp_path):
    need("curl")
    pod_of = {
        one["kind"]: one["spec"]["template"]["spec"]
        for one in MANIFESTS
        if "template" in one["spec"]
    }
    (container,) = pod_of["StatefulSet"]["containers"]
    running = containers(
        {f"stator-{number}.stator-nodes": number + 1 for number in range(3)}
    )
    host = running.network.host
    token = write_secrets(
        tmp_path / "secrets",
        pod_of["StatefulSet"]["volumes"][0]["secret"]["defaultMode"],
    )
    # What the image sets, Kubernetes adds for the service, and the operator's secret stator-archive holds.
    given = image_environment() | {
        "STATOR_PORT": "tcp://10.96.0.7:8000",
        "STATOR_ARCHIVE": str(tmp_path / "archive"),
    }

    def start(number, address, name=None, command=container["command"]):
        fields = {
            "metadata.name": f"stator-{number}",
            "metadata.namespace": "default",
            "status.podIP": host(address),
            "metadata.labels['topology.kubernetes.io/zone']": f"zone-{number}",
        }
        fields["requests.cpu"] = container["resources"]["requests"]["cpu"]

        def field(source):
            return fields[
                source["fieldRef"]["fieldPath"]
                if "fieldRef" in source
                else source["resourceFieldRef"]["resource"]
            ]

        environment = {
            one["name"]: one.get("value") or field(one["valueFrom"])
            for one in container["env"]
        }
        volumes = {
            "data": folder(tmp_path / f"data-{number}"),
            "secrets": tmp_path / "secrets",
        }
        mounts = {
            one["mountPath"]: volumes[one["name"]] for one in container["volumeMounts"]
        }
        return running.start(
            name or f"stator-{number}", address, command, given | environment, mounts
        )

    def passes(address, probe):
        ports = {one["name"]: one["containerPort"] for one in container["ports"]}
        return get(
            f"http://{host(address)}:{ports[container[probe]['httpGet']['port']]}{container[probe]['httpGet']['path']}"
        )

    def has_started(number, address):
        return (
            start(
                number, address, "probe", container["startupProbe"]["exec"]["command"]
            ).wait(DEADLINE_S)
            == 0
        )

    for number in range(3):
        start(number, number + 1)
    wait_until(lambda: passes(1, "livenessProbe"), "the first pod lives")
    assert not has_started(0, 1) and not passes(1, "readinessProbe")
    init = re.search(r"'(stator cluster init .*)'", (FILES / "rollout").read_text())[1]
    wait_until(
        lambda: start(0, 1, "init", ["sh", "-c", init]).wait(DEADLINE_S) == 0,
        "the cluster is formed",
    )
    wait_until(
        lambda: all(passes(address, "readinessProbe") for address in (1, 2, 3)),
        "all pods are ready",
    )
    wait_until(lambda: has_started(0, 1), "the first pod has caught up")
    told = get(f"http://{host(1)}:8100/cluster", token)
    assert "zone-2" in told and "http://stator-2.stator-nodes.default.svc:8000" in told

    assert (
        start(
            0,
            1,
            "exec",
            ["stator", "user", "add", "admin", "--admin-rights", "--output", "json"],
        ).wait(DEADLINE_S)
        == 0
    )
    key = json.loads(running.log("exec"))

    def client(address):
        return boto3.client(
            "dynamodb",
            endpoint_url=f"http://{host(address)}:8000",
            region_name="us-east-1",
            aws_access_key_id=key["AccessKeyId"],
            aws_secret_access_key=key["SecretAccessKey"],
        )

    table = tables.create(client(1))
    client(1).put_item(TableName=table, Item={"pk": {"S": "kept"}})

    # A pod comes back with another address, before its name does.
    running.processes["stator-2"].kill()
    running.processes["stator-2"].wait()
    start(2, 4)
    running.addresses["stator-2.stator-nodes"] = host(4)
    wait_until(lambda: passes(4, "readinessProbe"), "the pod is ready again")
    running.processes["stator-0"].kill()
    assert tables.scan_all(client(4), table, ConsistentRead=True) == [
        {"pk": {"S": "kept"}}
    ]

    # While a pod is down, one that restarts cannot tell that all have caught up. Clients need it all the same.
    running.processes["stator-1"].kill()
    running.processes["stator-1"].wait()
    start(1, 2)
    wait_until(lambda: has_started(1, 2), "the pod has started without its peer")
