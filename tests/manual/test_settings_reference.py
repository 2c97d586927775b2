"""configuration.md, the man page and stator.toml have what cli/settings_reference.py makes of the binary's help."""

import importlib
import re

import pytest
from harness.commands import run
from harness.server import BINARY, ROOT


@pytest.fixture
def generator(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "cli")
    return importlib.import_module("settings_reference")


def test_the_files_are_current(generator):
    for path, content in generator.files(BINARY).items():
        assert path.read_text().splitlines() == content.splitlines(), f"{path.name}: run python3 cli/settings_reference.py"


def test_a_heading_without_a_table_is_refused(generator):
    source = generator.MANUAL.read_text().replace("<!-- generated: settings under Regions -->", "")
    with pytest.raises(ValueError, match="Regions"):
        generator.manual(source, generator.settings_of(BINARY))


def test_the_server_accepts_the_defaults_that_the_service_file_shows(generator, tmp_path):
    """The file is checked before the flags are, so an error about the flag shows that the file passed."""
    shown = re.findall(r"^#([\w-]+ = [^A-Z|\n]+)$", generator.SERVICE_FILE.read_text(), re.MULTILINE)
    assert "port = 8000" in shown and len(shown) > 30
    (tmp_path / "stator.toml").write_text("\n".join(shown))
    refused = run("serve", "--config", tmp_path / "stator.toml", "--port", "many")
    assert refused.returncode == 2 and "port (the command line)" in refused.stdout
