"""The machines of the manual: 10.0.0.N, each with its own network, /etc and /var/lib. Needs root.

They are joined by a bridge in the workstation's namespace, which has no route to anything else. All their processes end with it.
"""

import pathlib
import shlex
import shutil
import subprocess

from harness.server import BINARY, ROOT
from harness.waiting import DEADLINE_S, wait_until

WORKSTATION = 100
ETC_FILES = ("passwd", "group", "login.defs", "nsswitch.conf", "ld.so.cache")
UNIT = dict(line.split("=", 1) for line in (ROOT / "deploy/debian/stator.service").read_text().splitlines() if "=" in line)
# Runs the commands of the package's unit. The server holds a lock, which shows when it has ended.
SYSTEMCTL = f"""#!/bin/bash -e
[ "${{@: -1}}" = stator ]
export MAINPID=$(cat ~/pid 2>/dev/null)
case $1 in
  reload) {UNIT["ExecReload"].replace("$$", "$")} ;;
  restart | disable | stop) kill $MAINPID; flock ~/lock true ;;&
  restart | enable | start)
    cd {UNIT["WorkingDirectory"]}
    flock --no-fork ~/lock setpriv --reuid {UNIT["User"]} --regid {UNIT["Group"]} --clear-groups \\
      env HOME=$PWD {UNIT["ExecStart"].removeprefix("/usr/bin/")} >>~/log 2>&1 &
    echo $! >~/pid ;;
esac
"""


class Machines:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        (folder / "bin").mkdir(parents=True)
        shutil.copy(BINARY, folder / "bin/stator")
        (folder / "bin/runtime").symlink_to(BINARY.with_name("runtime"))
        (folder / "bin/systemctl").write_text(SYSTEMCTL)
        for name in ("bin", "bin/stator", "bin/systemctl"):
            (folder / name).chmod(0o755)
        self.home(WORKSTATION).mkdir()
        # The user stator cannot enter the test's folder, so the programs are mounted elsewhere.
        script = f"""
            mount -t tmpfs -o mode=755 none /run; mkdir /run/bin; mount --bind bin /run/bin
            ip link set lo up; ip link add lan type bridge; ip address add 10.0.0.{WORKSTATION}/24 dev lan
            ip link set lan address 02:00:00:00:00:01 up
            touch ready; read -r _"""
        command = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-ec", script]
        self._holder = subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE)
        wait_until(lambda: (folder / "ready").exists() or self._holder.poll() is not None, "the namespaces exist")
        assert self._holder.poll() is None

    def home(self, number: int) -> pathlib.Path:
        """The folder in which a machine's commands run. Its subfolders etc and lib are the machine's /etc and /var/lib."""
        return self.folder / str(number)

    def add(self, number: int) -> None:
        for name in ("etc", "lib"):
            (self.home(number) / name).mkdir(parents=True)
            (self.home(number) / name).chmod(0o755)
        for name in ETC_FILES:
            shutil.copy(f"/etc/{name}", self.home(number) / "etc")
        self.run(
            WORKSTATION,
            f"""ip netns add m{number}; ip link add v{number} type veth peer name eth0 netns m{number}
            ip link set v{number} master lan up""",
        )
        self.run(
            number,
            f"""ip link set lo up; ip address add 10.0.0.{number}/24 dev eth0; ip link set eth0 up
            printf '127.0.0.1 localhost\\n10.0.0.{number} db{number}\\n' >/etc/hosts; sed -i /^stator:/d /etc/passwd /etc/group""",
        )

    def attempt(self, number: int, script: str) -> subprocess.CompletedProcess[str]:
        """Types the script into a shell of root. The result's stdout has all output."""
        spaces = f"/proc/{self._holder.pid}/ns"
        command = ["nsenter", f"--net={spaces}/net", f"--mount={spaces}/mnt", f"--pid={spaces}/pid_for_children"]
        prepare = f"cd {shlex.quote(str(self.home(number)))}; umask 022\n"
        if number != WORKSTATION:
            command += ["nsenter", f"--net=/run/netns/m{number}", "unshare", "--mount"]
            prepare += "mount --bind etc /etc; mount --bind lib /var/lib\n"
        environment = {"PATH": "/run/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(self.home(number))}
        environment |= {"AWS_EC2_METADATA_DISABLED": "true", "STATOR_CORES": "2", "STATOR_DRAIN_DELAY": "0"}
        return subprocess.run(
            [*command, "bash", "-ec", prepare + script], env=environment, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=DEADLINE_S, check=False,
        )  # fmt: skip

    def run(self, number: int, script: str) -> str:
        done = self.attempt(number, script)
        assert done.returncode == 0, f"on machine {number}:\n{script}\n{done.stdout}"
        return done.stdout

    def end(self) -> None:
        self._holder.communicate(b"\n", DEADLINE_S)
        shutil.rmtree(self.folder / "bin")
        for log in sorted(self.folder.glob("*/log")):
            print(f"--- {log}\n{log.read_text()[-3000:]}")  # pytest shows it if the test failed
