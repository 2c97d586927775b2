"""One rule finds the server for every command, a taken port stops the start, and a wrong port names the right one."""

import contextlib
import fcntl
import json
import random
import re
import shutil
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import decoys, raw_http, tables
from harness.commands import all_help
from harness.decoys import CLEAN, DANGLING, LOCKED, LOOP, make_entry, recorder
from harness.init_project import stack
from harness.owned import ended_after
from harness.ports import first_port
from harness.seeds import chosen_seed
from harness.server import BINARY, Server
from harness.waiting import wait_until

stator, own_network = decoys.stator, decoys.own_network  # fixtures
# Every other argument is the word "sample", which is also a file.
ARGUMENTS = {
    "backup delete": ["arn:aws:dynamodb:us-east-1:000000000000:table/sample/backup/01700000000000-00000000"],
    "diff": ["sample", "other"],
    "export": ["sample"],
    "fault add": ["throttle"],
    "import": ["sample", "--table", "sample", "--format", "json"],
    "init": ["table.yaml"],
    "policy put": ["sample", "sample", "sample"],
    "region add": ["region.json"],
    "restore": ["--from", "backed-up/archive", "--table", "Music", "--into", "Copy"],
    "space default-limit": ["1GB"],
    "space discard": ["sample", "--before", "now"],
    "space limit": ["sample", "1GB"],
    "sql": ["SELECT * FROM sample"],
    "stream consume": ["sample", "--group", "sample", "--exec", "true"],
    "stream groups rewind": ["sample", "sample", "--to", "latest"],
    "stream groups describe": ["sample", "sample"],
    "stream groups delete": ["sample", "sample"],
    "table update": ["sample", "--stream", "on"],
    "trigger create": ["sample", "--exec", "true"],
    "trigger update": ["sample", "--exec", "true"],
    "undo": ["sample", "--from", "10m", "--to", "now", "--yes"],
}


def failure_code(command):
    return 2 if command[0] == "diff" else 1


def commands_that_call_a_server():
    """Each with arguments that it accepts (those that its usage line requires)."""
    for words, text in all_help():
        if "\nServer:\n" not in text:
            continue
        usage = re.search(rf"^Usage: .*? {' '.join(words)} (.*)$", text, re.MULTILINE)[1].split()
        required = [word if word.startswith("--") else "sample" for word in usage if not word.startswith("[")]
        yield [*words, *ARGUMENTS.get(" ".join(words), required)]


@pytest.fixture
def sample_files(stator, own_server, tmp_path):
    """The files that ARGUMENTS name."""
    (tmp_path / "sample").write_text('{"pk": "a"}')
    (tmp_path / "region.json").write_text('{"name": "eu-west-1"}')
    (tmp_path / "table.yaml").write_text(stack())
    source = own_server(data_dir=tmp_path / "backed-up")
    tables.create(source.client(), name="Music")
    stator("backup", "create", "Music", "--data-dir", "backed-up")
    return [tmp_path / name for name in ("sample", "region.json", "table.yaml", "backed-up")]


@pytest.mark.timeout(600)
def test_every_command_follows_the_order_of_flags_variables_and_folder(stator, sample_files, tmp_path):
    calls, wrong = [], []
    with (
        recorder("current folder", calls, tmp_path / "stator-data"),
        recorder("named folder", calls, tmp_path / "named"),
        recorder("variable", calls, instance=2) as variable,
        recorder("flag", calls) as flag,
    ):
        cases = [
            ("current folder", [], {}),
            (None, [], {"AWS_ENDPOINT_URL": variable}),
            ("flag", ["--endpoint-url", flag], {"AWS_ENDPOINT_URL": variable}),
            ("named folder", ["--data-dir", "named"], {"AWS_ENDPOINT_URL": variable}),
        ]
        commands = list(commands_that_call_a_server())
        choice = f"choose with --endpoint-url {variable} or --data-dir ./stator-data"
        for command in commands:
            for source, flags, variables in cases:
                calls.clear()
                told = stator(*command, *flags, code=failure_code(command), **variables).stderr
                if set(calls) != {source} - {None} or (choice in told) != (source is None):
                    wrong.append(f"{command}: expected {source}, and called {set(calls)}: {told}")
    assert len(commands) > 45
    assert not wrong, "\n".join(wrong)


ADMIN_URL = "http://127.0.0.1:8100\n"
# Of a server that had the decoy's ports. The decoy's instance is 1.
STOPPED = {"FORMAT": "", "LOCK": "", "admin.url": ADMIN_URL, "api.url": "http://127.0.0.1:8000\n2\nIDENTITY\n"}
HELD = STOPPED | {"LOCK": LOCKED}
FOLDER_STATES = {
    "a file": "",
    "a dangling link": DANGLING,
    "a loop of links": LOOP,
    "empty": {},
    "purged": {"master.key": "", "archive": {}},
    "failed first start": {"FORMAT": "", "LOCK": ""},
    "first start": {"LOCK": LOCKED},
    "stopped": STOPPED,
    "stopped earlier version": {"FORMAT": "", "admin.url": ADMIN_URL},
    "unreadable lock": STOPPED | {"LOCK": LOOP},
    "ports taken": HELD,
    "ports taken, admin.url written last": dict(reversed(HELD.items())),
    "copy of the decoy's": HELD | {"api.url": "http://127.0.0.1:8000\n1\n0:0\n"},
    "no identity": HELD | {"api.url": "http://127.0.0.1:8000\n1\n"},
    "no instance": HELD | {"api.url": "http://127.0.0.1:8000\n\nIDENTITY\n"},
    "no api.url": {"LOCK": LOCKED, "admin.url": ADMIN_URL},
    "api.url cut off": HELD | {"api.url": "http://127.0.0.1:8000"},
    "nodes without cluster.json": {"node-1": STOPPED},
    "regions without regions.json": {"us-east-1": {"cluster.json": "{}"}},
    "missing region": {"regions.json": '{"regions": [{"name": "us-east-1"}]}'},
} | {
    f"{file} is {damage}": rest | {file: content}
    for file, rest in {"api.url": HELD, "admin.url": HELD, "cluster.json": {}, "regions.json": {}}.items()
    for damage, content in {"empty": "", "garbled": "{? ?\n", "dangling": DANGLING, "a folder": {}}.items()
}


def refusal_of(command, directory):
    """What the command says if it fails, or else its exit code."""
    with subprocess.Popen(
        [BINARY, *command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=directory,
        env=CLEAN | {"HOME": str(directory)},
    ) as process:
        try:
            if command[:2] == ["stream", "tail"]:  # it tries for ever
                return next(line for line in process.stdout if "trying http://localhost" not in line)
            told = process.communicate(timeout=120)[0]
            return told if process.returncode == failure_code(command) else f"exit code {process.returncode}"
        finally:
            process.kill()


@pytest.mark.timeout(1800)
def test_no_state_of_the_folder_leads_a_command_to_another_server(own_network, own_cluster, sample_files, tmp_path, long_run):
    cluster = own_cluster(nodes=1, start=False)
    cluster.run("start", "--nodes", 1, "--port", 8000)
    cluster.stop()
    states = FOLDER_STATES | {"stopped cluster": {"cluster.json": json.dumps(cluster.state())}}
    commands = list(commands_that_call_a_server())
    seed = str(chosen_seed())
    choose = random.Random(seed).choice
    cases = [(state, command) for state in states for command in commands]
    if not long_run:
        cases = [(state, choose(commands)) for state in states] + [(choose(list(states)), command) for command in commands]
    calls = []
    with recorder("API", calls, port=8000, admin_port=8100), recorder("admin", calls, port=8100), contextlib.ExitStack() as locks:
        for state, content in states.items():
            make_entry(tmp_path / state, {"stator-data": content}, locks)
            for file in sample_files:
                (tmp_path / state / file.name).symlink_to(file)
        with ThreadPoolExecutor(64) as pool:  # many of them wait for a server that seems to be starting
            refusals = list(pool.map(lambda case: refusal_of(case[1], tmp_path / case[0]), cases))
        reports = [(state, ["cluster", "status"]) for state in ("stopped cluster", "missing region")]  # of the folder itself
        wrong = [
            f"{state}: {command}: {told}"
            for (state, command), told in zip(cases, refusals, strict=True)
            if not re.search("stator-data|is not the one at", told) and (state, command) not in reports
        ]
        assert not calls and not wrong, "\n".join([f"STATOR_SEED={seed}", *wrong])

        for command in commands:
            calls.clear()
            refusal_of(command, tmp_path)
            has_default = command[0] not in ("reset", "cluster") and command[:2] != ["table", "delete"]
            assert bool(calls) == has_default, f"whether {command} takes the default port without a folder"


def test_a_server_before_0_2_0_is_refused_with_the_remedy(own_network, stator, tmp_path):
    calls = []
    with recorder("API", calls, port=8000, admin_port=8100), contextlib.ExitStack() as locks:
        make_entry(tmp_path / "stator-data", HELD | {"api.url": "http://127.0.0.1:8000\n"}, locks)
        assert "older than 0.2.0: send it SIGTERM" in stator("sql", "SHOW TABLES", code=1).stderr
    assert not calls


def test_a_connection_is_checked_once(stator, tmp_path):
    calls = []
    with recorder("folder", calls, tmp_path / "stator-data", notes_discovery=True, error=b"ThrottlingException"):
        stator("sql", "SHOW TABLES", code=1)
    assert len(calls) == 5, "one check, and four attempts"


def test_a_running_command_outlasts_a_restart_of_its_server(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    tables.create(server.client(), name="orders")
    command = [BINARY, "sql", "--data-dir", tmp_path / "data"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=CLEAN, text=True) as prompt:
        print("INSERT INTO orders VALUE {'pk': 'a'};", file=prompt.stdin, flush=True)
        wait_until(lambda: tables.scan_all(server.client(), "orders"), "the first statement has run")
        server.stop()
        server.start()
        prompt.communicate("INSERT INTO orders VALUE {'pk': 'b'};\n", timeout=60)
    assert len(tables.scan_all(server.client(), "orders")) == 2


def test_the_folders_cluster_is_found_while_a_node_is_down(stator, own_cluster, tmp_path):
    cluster = own_cluster(name="stator-data", args=["--dev"])
    (tmp_path / "songs.csv").write_text("Artist\nKraftwerk\n")
    stator("import", "songs.csv", "--table", "Music", "--key", "Artist")
    own = {"AWS_ENDPOINT_URL": cluster.shared_endpoint().replace("127.0.0.1", "localhost")}
    assert stator("fault", "add", "throttle", "--table", "Music", **own).stderr == ""
    for node in cluster.status()["nodes"]:
        assert "Music" in stator("fault", "list", "--admin", node["admin"]).stdout, "a variable that names the folder's cluster"
    stator("fault", "clear")

    cluster.kill(1)
    cluster.leader_of("Music")
    assert "Kraftwerk" in stator("sql", "SELECT * FROM Music").stdout
    for command in (["backup", "list"], ["trigger", "list"], ["stream", "groups"], ["user", "list"]):
        stator(*command)
    assert "node 1 is not running" in stator("cluster", "drill", "leader-kill", code=1).stderr
    assert "`stator cluster recover" not in stator("cluster", "status").stdout, "the majority is there"

    cluster.pause(2)
    advice = stator("cluster", "status").stdout.partition("advice")[2]
    assert all(f"`stator cluster {verb} --data-dir" in advice for verb in ("start", "resume 2", "recover"))
    cluster.resume(2)

    cluster.stop()
    assert "no server is running in ./stator-data" in stator("sql", "\\d", code=1).stderr
    assert "`stator cluster start --data-dir" in stator("serve", "--port", 0, "--admin-port", 0, code=1).stderr


def test_a_single_server_is_found_by_its_folder(stator, own_server, tmp_path):
    table = tables.create(own_server(data_dir=tmp_path / "stator-data").client())
    assert table in stator("sql", "SHOW TABLES").stdout
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        other_service = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{held.getsockname()[1]}"}
        for command in (["user", "list"], ["sql", "SHOW TABLES"]):
            assert "is not the server of this folder" in stator(*command, code=1, **other_service).stderr


def test_a_stopped_server_does_not_pass_admin_commands_to_another(stator, own_server, tmp_path):
    own_server(data_dir=tmp_path / "stator-data").stop()
    calls = []
    with recorder("variable", calls) as variable:
        assert "no server is running in ./stator-data" in stator("user", "remove", "bob", code=1, AWS_ENDPOINT_URL=variable).stderr
        assert "give one of them" in stator("sql", "\\d", "--data-dir", "stator-data", "--endpoint", variable, code=2).stderr
    assert not calls


def test_a_cluster_with_a_damaged_file_does_not_pass_commands_to_the_default_port(stator, tmp_path):
    folder = tmp_path / "stator-data"
    (folder / "node-1").mkdir(parents=True)
    (folder / "node-1/FORMAT").touch()
    assert "cluster.json is missing" in stator("sql", "\\?", code=1).stderr  # this statement calls no server
    (folder / "cluster.json").write_text('{"nod')
    assert "cluster.json cannot be used" in stator("sql", "\\?", code=1).stderr


def test_reset_has_no_default_server(own_network, stator, request):
    with ended_after(request) as servers:
        for port, admin_port in ((9000, 8100), (8000, 8101)):
            servers.append(server := Server(args=["--dev"], watched=False))
            server.port, server.admin_port = port, admin_port
            server.start()
            tables.create(server.client(), name="Music")
        assert "this folder has no server" in stator("reset", code=1).stderr
        assert [server.client().list_tables()["TableNames"] for server in servers] == [["Music"], ["Music"]]
        stator("reset", AWS_ENDPOINT_URL="http://localhost:8000")
        assert [server.client().list_tables()["TableNames"] for server in servers] == [["Music"], []]


def test_a_cluster_whose_ports_for_clients_are_taken_does_not_start(own_cluster):
    cluster, first = own_cluster(nodes=1, start=False), first_port()
    for port in (first, first + 400):
        with socket.create_server(("127.0.0.1", port)):
            assert f"port {port} is taken by another process" in cluster.run("start", "--nodes", 1, "--port", first, code=1).stderr
    cluster.run("start", "--nodes", 1, "--port", first)
    cluster.stop()
    with socket.create_server(("127.0.0.1", first + 400)):
        assert f"port {first + 400} is taken" in cluster.run("start", code=1).stderr


def test_a_server_whose_default_port_is_taken_does_not_start(own_network, stator):
    with socket.create_server(("127.0.0.1", 8000)):
        for words in (["serve"], ["-inMemory", "-sharedDb"], ["serve", "--in-memory", "--dev", "--database-per-key"], ["demo"]):
            assert "8000 is taken by another process" in stator(*words, code=1).stderr
    with socket.create_server(("127.0.0.1", 8100)):
        assert "8100 is taken" in stator("serve", "--in-memory", "--dev", code=1).stderr, "resets would reach the other server"
        started = stator("serve", "--in-memory", "--detach", "-o", "json").stdout
        stator("stop")
    assert json.loads(started)["admin_url"] == "http://127.0.0.1:8101"


def test_a_wrong_port_names_the_right_one(stator, server):
    def get(port, path):
        return raw_http.request(port, "GET", path, None, {})

    admin = f"http://127.0.0.1:{server.admin_port}"
    for path in ("/console", "/metrics"):
        answer = get(server.port, path)
        assert answer.status == 404 and admin + path in answer.body.decode()
    for path in ("/", "/ping", "/health", "/readyz", "/livez", "/shell"):
        answer = get(server.port, path)
        assert answer.status == 200 and answer.body.startswith(b"healthy: "), "what health checks rely on"
    answer = get(server.admin_port, "/")
    assert (answer.status, answer.headers["location"]) == (302, "console")
    assert server.endpoint in json.loads(raw_http.call(server.admin_port, "ListTables", {}).body)["message"]

    for command in (["sql", "\\d"], ["stream", "tail", "Music"]):
        assert f"The DynamoDB API is at {server.endpoint}" in stator(*command, "--endpoint", admin, code=1).stderr
    for command in (["user", "list"], ["cluster", "status"]):
        assert f"give --admin {admin}" in stator(*command, "--admin", server.endpoint, code=1).stderr
        assert "is an admin port: name it with --admin" in stator(*command, "--endpoint", admin, code=1).stderr


def test_each_region_of_a_folder_is_found(stator, own_cluster, own_server, tmp_path):
    (tmp_path / "songs.csv").write_text("Artist\nKraftwerk\n")
    regions = ["--regions", "us-east-1,eu-west-1", "--nodes", 1, "--port", first_port()]
    for name in ("us-east-1", "eu-west-1"):
        own_cluster(name=f"stator-data/{name}", nodes=1, start=False)  # so that their processes end with the test
    assert stator("cluster", "start", *regions).stdout.count("/console") == 2
    stator("import", "songs.csv", "--table", "Music", "--key", "Artist", "--data-dir", "stator-data/eu-west-1")
    wait_until(lambda: "Music" in stator("sql", "\\d", "--region", "eu-west-1").stdout, "the table is in that region")
    assert "Music" not in stator("sql", "\\d").stdout
    stator("user", "add", "bob", AWS_REGION="eu-west-1")
    assert "bob" in stator("user", "list", "--data-dir", "stator-data/eu-west-1").stdout
    assert "bob" not in stator("user", "list").stdout
    assert "name the region: for eu-west-1, give --data-dir" in stator("reset", code=1, AWS_REGION="eu-west-1").stderr
    assert "name the region: for us-east-1" in stator("reset", code=1).stderr
    foreign = own_server(args=["--dev"])
    assert "is not the server of this folder" in stator("reset", code=1, AWS_ENDPOINT_URL=foreign.endpoint).stderr
    stator("cluster", "stop")


def test_a_folder_does_not_lead_to_another_process_at_its_recorded_address(stator, own_server, tmp_path):
    """As when its server is still starting on other ports, or runs in a container."""
    folder = tmp_path / "stator-data"
    own_server(data_dir=folder, args=["--dev"])
    other = own_server(args=["--dev"])
    table = tables.create(other.client())
    rest = (folder / "api.url").read_text().partition("\n")[2]
    (folder / "admin.url").write_text(f"http://127.0.0.1:{other.admin_port}\n")
    (folder / "api.url").write_text(f"{other.endpoint}\n{rest}")
    for command in (["reset"], ["sql", "SHOW TABLES"]):
        assert "is not the one at" in stator(*command, code=1).stderr
    stator("reset", "--data-dir", folder, "--endpoint-url", other.endpoint, code=2)
    assert other.client().list_tables()["TableNames"] == [table]


def test_a_running_command_does_not_follow_the_port_to_another_server(own_server, tmp_path):
    first = own_server(data_dir=tmp_path / "first")
    tables.create(first.client(), name="orders")
    command = [BINARY, "sql", "--data-dir", tmp_path / "first"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=CLEAN, text=True) as prompt:
        print("INSERT INTO orders VALUE {'pk': 'a'};", file=prompt.stdin, flush=True)
        wait_until(lambda: tables.scan_all(first.client(), "orders"), "the first statement has run")
        first.stop()
        other = Server(watched=False)
        other.port = first.port
        try:
            other.start()
            tables.create(other.client(), name="orders")
            with (tmp_path / "first/LOCK").open("w") as lock:
                fcntl.lockf(lock, fcntl.LOCK_EX)  # as while the first server starts again
                prompt.communicate("INSERT INTO orders VALUE {'pk': 'b'};\n", timeout=60)
            assert tables.scan_all(other.client(), "orders") == []
        finally:
            other.end()


def test_a_copy_of_a_running_servers_folder_does_not_lead_to_the_original(stator, own_server, tmp_path):
    original = own_server(data_dir=tmp_path / "original", args=["--dev"])
    table = tables.create(original.client())
    (tmp_path / "copy").mkdir()
    for file in ("admin.url", "api.url"):
        shutil.copy2(tmp_path / "original" / file, tmp_path / "copy")
    with (tmp_path / "copy/LOCK").open("w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)  # as while the copy's server starts
        for command in (["reset"], ["sql", "SHOW TABLES"]):
            assert "is not the one at" in stator(*command, "--data-dir", "copy", code=1).stderr
    assert original.client().list_tables()["TableNames"] == [table]


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"FORMAT": ""}, "no server is running in ./stator-data"),  # the first start has failed
        ({"FORMAT": "", "admin.url": "http://127.0.0.1:1", "api.url": ""}, "no server is running in ./stator-data: start it"),
        ({"FORMAT": "", "admin.url": "http://127.0.0.1:1"}, "no server is running in ./stator-data: start it"),
        ({"regions.json": ""}, "regions.json cannot be used"),
    ],
)
def test_a_folder_without_usable_addresses_does_not_pass_commands_to_the_default_port(stator, tmp_path, files, message):
    for name, text in files.items():
        file = tmp_path / "stator-data" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    assert message in stator("sql", "\\?", code=1).stderr  # this statement calls no server
