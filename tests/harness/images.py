"""Builds and runs container images with buildah, which needs root but neither an engine nor a registry.

A system from debootstrap stands in for Debian's official images. A container is a chroot, so its program is not process 1.
"""

import contextlib
import json
import os
import pathlib
import signal
import subprocess

from harness import debian
from harness.files import thread_files
from harness.server import ROOT
from harness.waiting import DEADLINE_S, wait_until

BASE_IMAGES = ["docker.io/library/debian:12", "docker.io/library/debian:12-slim"]
MICROMAMBA_IMAGE = "docker.io/mambaorg/micromamba:2"


class Store:
    """Images and containers in a folder of their own."""

    def __init__(self, folder):
        self.folder = folder
        self.command = ["buildah", "--root", folder / "root", "--runroot", folder / "run", "--storage-driver", "vfs"]

    def buildah(self, *arguments):
        done = subprocess.run([*self.command, *arguments], capture_output=True, text=True, timeout=debian.DEADLINE_S, check=False)
        assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-4000:]
        return done.stdout.strip()

    def add_image(self, name, source, target):
        """Makes an image that has only the file or folder `source`."""
        container = self.buildah("from", "scratch")
        self.buildah("copy", container, source, target)
        self.buildah("commit", "--rm", "--format=docker", container, name)

    def add_debian(self):
        self.add_image(BASE_IMAGES[0], debian.base("bookworm"), "/")
        self.buildah("tag", *BASE_IMAGES)

    def add_micromamba(self):
        self.add_image(MICROMAMBA_IMAGE, debian.micromamba(), "/bin/micromamba")

    def build(self, name, dockerfile):
        """Builds with the checkout as the context, and with this machine's cache of packages."""
        cache = f"--volume={debian.CACHE}:/var/cache/apt/archives"
        self.buildah("build", "--isolation=chroot", "--pull-never", "--format=docker", cache, "--tag", name, "--file", dockerfile, ROOT)

    def close(self):
        subprocess.run(["rm", "-rf", self.folder], check=True)  # much faster than shutil.rmtree


class Container:
    """A container on host 1 of a harness.networks.Network. buildah applies the image's user, variables and working directory."""

    def __init__(self, store, image, network):
        self.host = network.host(1)
        self.config = json.loads(store.buildah("inspect", "--type=image", image))["Docker"]["config"]
        self._name = store.buildah("from", "--pull-never", image)
        self._root = store.buildah("mount", self._name)
        self._run = [*network.within(1), *store.command, "run", "--isolation=chroot"]

    def new_volume(self, folder):
        """Returns the option that mounts `folder` as the image's volume. As in Docker, it begins as a copy of the image's folder."""
        (target,) = self.config["Volumes"]
        subprocess.run(["cp", "-a", self._root + target, folder], check=True)
        return f"--volume={folder}:{target}"

    def execute(self, *command, options=()):
        """Like `docker exec`. Returns the exit code and the output."""
        command = [*self._run, *options, self._name, "--", *command]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, timeout=DEADLINE_S, check=False)
        return done.returncode, done.stdout

    def is_healthy(self, options=()):
        form, *command = self.config["Healthcheck"]["Test"]
        assert form == "CMD"
        return self.execute(*command, options=options)[0] == 0

    @contextlib.contextmanager
    def running(self, *arguments, options=()):
        """Like `docker run`, a wait for the health check, and `docker stop` at the end. Yields the program's folder in /proc."""
        command = [*self._run, *options, self._name, "--", *self.config["Entrypoint"], *(arguments or self.config["Cmd"])]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL) as process:
            try:
                wait_until(lambda: process.poll() is not None or self.is_healthy(options), "the container is healthy", interval=0.2)
                assert process.poll() is None, "the container has ended"
                yield pathlib.Path(f"/proc/{_last_descendant(process.pid)}")
            finally:
                if process.poll() is None:
                    os.kill(_last_descendant(process.pid), signal.SIGTERM)
        assert process.returncode == 0


def _last_descendant(pid):
    """buildah runs the program below a chain of its own processes."""
    children = [child for text in thread_files(pid, "children") for child in text.split()]
    return _last_descendant(int(children[0])) if children else pid
