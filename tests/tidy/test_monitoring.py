"""The reference of metrics is current, and rules, dashboards and docs name metrics and alerts that exist."""

import json
import re
import runpy
import subprocess

from harness.prometheus import needs_prometheus
from source_tree import ROOT, files, text

REFERENCE = runpy.run_path(str(ROOT / "monitoring/reference.py"))
# (name, severity, alert) of each row of the table.
PROBLEM_KINDS = re.findall(
    r'\{ProblemKind::k\w+,\s+"(\w+)",\s+"(\w+)",\s+"(\w+)"',
    text("monitoring/problems.cpp"),
)
WITHOUT_RULE = {"StatorLinkSlow"}  # a node that is far away on purpose has this problem too


def test_the_reference_of_metrics_is_current():
    assert text("docs/reference/metrics.md") == REFERENCE["page"](), (
        "run: python3 monitoring/reference.py"
    )


def test_metrics_that_are_named_exist():
    declared = REFERENCE["declared_metrics"]()
    pages = ["monitoring/alerts.yml", "docs/operate/monitoring.md", "docs/runbook.md"]
    pages += [path for path in files() if path.startswith("monitoring/dashboards/")]
    named = {
        name.removesuffix("_bucket")
        for path in pages
        for name in re.findall(r"\b(?:stator|process)_\w+", text(path))
    }
    assert named - set(declared) == set()


def test_no_new_label_is_one_of_a_target():
    """Prometheus would rename it to exported_NAME."""
    of_targets = {"job", "instance", "cluster", "node", "zone", "region"}
    clashing = [
        metric.name
        for metric in REFERENCE["declared_metrics"]().values()
        if of_targets & set(metric.labels)
    ]
    assert clashing == ["stator_replication_lag_entries"]


def test_every_alert_has_a_test_and_a_runbook_entry():
    rules = text("monitoring/alerts.yml")
    alerts = re.findall(r"- alert: (\w+)", rules)
    assert re.findall(r"runbook: docs/runbook.md#(\w+)", rules) == [
        alert.lower() for alert in alerts
    ]
    sections = re.findall(r"^### (\w+)", text("docs/runbook.md"), re.MULTILINE)
    assert [name for name in sections if name not in WITHOUT_RULE] == alerts
    assert re.findall(r"runbook_url: .*stator:runbook.*#(\w+)'", rules) == [
        alert.lower() for alert in alerts
    ]
    tested = re.findall(
        r"alertname: (\w+)\n\s+exp_alerts:\n", text("monitoring/alerts_test.yml")
    )
    assert set(tested) | {alert for _, _, alert in PROBLEM_KINDS} - WITHOUT_RULE == set(alerts)


def test_every_kind_of_problem_has_a_row_and_is_in_the_manual():
    assert (
        len(PROBLEM_KINDS)
        == len(re.findall(r"^  k\w+,$", text("monitoring/problems.h"), re.MULTILINE))
        > 0
    )
    for name, severity, alert in PROBLEM_KINDS:
        assert f"\n### {alert}\n" in text("docs/runbook.md")
        assert re.search(
            rf"^\| `{severity}`.*`{name}`", text("docs/operate/monitoring.md"), re.MULTILINE
        ), name


@needs_prometheus
def test_every_kind_of_problem_fires_its_alert_and_no_other(tmp_path):
    def case(name, severity, alert):
        if name == "certificate_expiring":
            severity = "warning"  # it needs action, but short-lived certificates must not fail `status --check`
        series = [
            {
                "series": f'stator_problems{{job="stator",instance="a",kind="{kind}"}}',
                "values": f"0 {int(kind == name)}x90",
            }
            for kind, _, _ in PROBLEM_KINDS
        ]
        series.append({"series": 'up{job="stator",instance="a"}', "values": "1x91"})
        firing = {
            "labels": f'{{alertname="{alert}",severity="{severity}"}}',
            "value": 1,
        }
        query = 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        checks = [
            {"expr": "ALERTS", "eval_time": "0m", "exp_samples": []},
            {"expr": query, "eval_time": "7h", "exp_samples": [] if alert in WITHOUT_RULE else [firing]},
        ]
        return {
            "name": name,
            "interval": "5m",
            "input_series": series,
            "promql_expr_test": checks,
        }

    cases = [case(*kind) for kind in PROBLEM_KINDS]
    generated = tmp_path / "problems_test.yml"
    generated.write_text(
        json.dumps(
            {
                "rule_files": [str(ROOT / "monitoring/alerts.yml")],
                "evaluation_interval": "5m",
                "tests": cases,
            }
        )
    )
    done = subprocess.run(
        ["promtool", "test", "rules", generated],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_every_prometheus_configuration_loads_the_alerts():
    configurations = [
        path
        for path in files()
        if path.endswith((".yml", ".yaml", ".md")) and "scrape_configs:" in text(path)
    ]
    assert configurations
    assert [
        path
        for path in configurations
        if not re.search(r"rule_files:[^:]*alerts\.yml", text(path))
    ] == []


@needs_prometheus
def test_alerts_fire_when_they_should():
    done = subprocess.run(
        ["promtool", "test", "rules", "monitoring/alerts_test.yml"],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
