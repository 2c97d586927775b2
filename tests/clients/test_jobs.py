"""GET /jobs and the job metrics: what runs, how far it is, and why it fails."""

import json
import os

from harness import raw_http, tables
from harness.commands import run
from harness.waiting import wait_until


def jobs_of_kind(server, kind):
    listed = json.loads(raw_http.request(server.admin_port, "GET", "/jobs", None, {}).body)["jobs"]
    return [job for job in listed if job["kind"] == kind]


def wait_for_job(server, kind, condition):
    found = []

    def matches():
        found[:] = [job for job in jobs_of_kind(server, kind) if condition(job)]
        return bool(found)

    wait_until(matches, f"the job {kind} is as expected")
    return found[0]


def test_each_actor_runs_its_standing_jobs(server):
    actors = {"upkeep": "metadata", "auto_scaling": "metadata", "stream_retention": "streams", "triggers": "streams",
              "backup_plan": "backup"}
    for kind, actor in actors.items():
        job = wait_for_job(server, kind, lambda job: job["last_success"] is not None)
        assert (job["name"], job["actor"], job["table"]) == (kind, actor, None)
        assert server.metric(f'stator_job_steps_total{{kind="{kind}"}}') >= job["steps"] > 0


def test_upkeep_follows_the_partitions_that_are_led(own_server):
    server = own_server(args=["--partitions-per-table", "3"])
    with tables.temporary(server.client()):
        wait_for_job(server, "upkeep", lambda job: job["progress"] == {"done": 3, "total": 3, "unit": "partitions"})
    wait_for_job(server, "upkeep", lambda job: job["progress"]["done"] == 0)


def test_a_failing_backup_shows_its_error_until_it_succeeds(own_server, tmp_path):
    archive = tmp_path / "archive"
    server = own_server(data_dir=tmp_path / "data", env={**os.environ, "STATOR_ARCHIVE": str(archive)})
    client = server.client()
    with tables.temporary(client) as table:
        def back_up():
            return client.create_backup(TableName=table, BackupName="nightly")["BackupDetails"]["BackupArn"]

        def wait_until_available(arn):
            details = lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]
            wait_until(lambda: details()["BackupStatus"] == "AVAILABLE", "the backup is available")

        wait_until_available(back_up())
        wait_until(lambda: not jobs_of_kind(server, "backup"), "the first backup's job has ended")
        # The first backup starts this job, and a write in progress would create the folder again.
        wait_for_job(server, "archive_claim", lambda job: job["last_success"] is not None)
        archive.rename(tmp_path / "unmounted")
        arn = back_up()
        job = wait_for_job(server, "backup", lambda job: job["state"] == "retrying")
        assert (job["name"], job["table"]) == ("backup/" + arn.rpartition("/")[2], table)
        assert job["consecutive_failures"] >= 1 and str(archive) in job["last_error"]["message"]
        assert server.metric('stator_jobs{kind="backup",state="retrying"}') == 1
        status = ("cluster", "status", "--admin", f"http://127.0.0.1:{server.admin_port}", "--output", "json")
        [shown] = wait_until(lambda: json.loads(run(*status).stdout).get("jobs"), "the command lists the backup")
        assert (shown["kind"], shown["table"], shown["items_per_second"], shown["remaining_seconds"]) == ("backup", table, 0, None)
        assert server.metric("stator_background_budget_rate") > 0

        (tmp_path / "unmounted").rename(archive)
        wait_until_available(arn)
        wait_until(lambda: not jobs_of_kind(server, "backup"), "the finished job is no longer listed")
        assert "jobs" not in json.loads(run(*status).stdout)
        assert server.metric('stator_job_failures_total{kind="backup"}') >= 1
        assert [line for line in server.metrics().splitlines() if line.startswith("stator_job") and table in line] == []
