"""What has to hold after one file of a site was damaged. Each function runs a case, and returns its outcome in a few words."""

from botocore.exceptions import BotoCoreError

from harness import repair
from harness.commands import run
from harness.encryption import MASTER_KEY
from harness.file_damage import changed_files, error_lines, fingerprint, names
from harness.site_checks import Checks, require
from harness.site_data import PLAIN
from harness.waiting import wait_until

EQUAL = "equal"
DAMAGE_MARK = "stores/DAMAGED"
NOT_JOINED = "has not joined a cluster yet"
DEFINITIONS = "stores/0/items/"  # the stripe that has the metadata


def check_refusal(case, log, before, after):
    require(names(error_lines(log), case.file), "the start is refused, but the error does not name the damage")
    require(before == after, f"the refused start has changed {changed_files(before, after)}")


def in_a_single_process(site, reference, case):
    site.put_back()
    case.apply(site.folder)
    reference, before = reference.copy(), fingerprint(site.folder)
    site.start_peer()
    if not site.starts():
        check_refusal(case, site.log(), before, fingerprint(site.folder))
        return "refused; " + repair_and_compare(site, reference, case)

    checks = Checks(reference, site.client(), site.client("dynamodbstreams"), lambda: names(error_lines(site.log()), case.file))
    checks.compare_tables()
    undamaged = checks.undamaged_tables()
    checks.compare_seconds()
    checks.compare_other_region(site.peer.client())
    for table in undamaged:
        checks.write_to(table)
    site.server.check()
    if not checks.errors:
        return EQUAL
    if not names("\n".join(checks.errors.values()), case.file):
        wait_until(checks.is_reported, f"the log names the damage behind {checks.errors}")
    require(site.server.stop() >= 0, "the process crashes when it is stopped")
    return f"errors in {sorted({table for table, _ in checks.errors})}; " + repair_and_compare(site, reference, case)


def repair_and_compare(site, reference, case):
    before = fingerprint(site.folder)
    done = repair.repair(site.folder, "--yes", *MASTER_KEY)
    try:
        if done.returncode != 0:
            keys_are_lost = str(case.file) == "KEYS" and names(done.stdout, case.file)
            definitions_are_lost = str(case.file).startswith(DEFINITIONS) and "definition" in done.stdout
            require(done.returncode == 1 and (keys_are_lost or definitions_are_lost), f"repair exits with {done.returncode}")
            require(fingerprint(site.folder) == before, "the refused repair has changed the folder")
            return "repair is refused"
        if repair.NOTHING_TO_REPAIR in done.stdout:
            require(fingerprint(site.folder) == before, "a repair that had nothing to do has changed the folder")
        else:
            check_originals(site.folder, before)
        require(site.starts(), "the start is refused after the repair")
        losses = repair.losses(done.stdout)
        # Repair does not touch the archive, so a restore may go on waiting for a damaged one.
        checks = Checks(reference, site.client(), site.client("dynamodbstreams"), lambda: names(error_lines(site.log()), case.file))
        checks.compare_with_losses(losses)
        checks.compare_seconds()
        site.server.check()
    except AssertionError as error:
        raise AssertionError(f"after repair: {error}\n--- repair said ---\n{done.stdout}") from error
    lost = {table: sorted(losses[table]) for table in reference.items if losses[table]}
    return repair.NOTHING_TO_REPAIR if repair.NOTHING_TO_REPAIR in done.stdout else f"repaired, losing {lost or 'nothing'}"


def check_originals(folder, before):
    kept = repair.originals(folder)
    require(len(kept) == 1, f"the old store is kept in {kept}")
    after = fingerprint(kept[0])
    lost = [name for name in changed_files(before, after) if name.startswith("stores/0/")]
    require(not lost, f"the old store is not kept as it was: {lost}")


def in_a_cluster(site, reference, case, victim):
    nodes, folder = site.nodes, site.nodes.places[victim - 1].folder
    others = [number for number in nodes.numbers if number != victim]
    site.put_back()
    incarnation = (folder / "INCARNATION").read_bytes()
    case.apply(folder)
    reference, before = reference.copy(), fingerprint(folder, [DAMAGE_MARK])
    site.start_peer()
    site.launch(*nodes.numbers)
    process = nodes.processes[victim]
    wait_until(lambda: all(map(nodes.ready, others)), "the undamaged nodes are ready")
    wait_until(lambda: process.poll() is not None or nodes.ready(victim), "the damaged node is ready or exits")

    def checks_through(number):
        return Checks(reference, site.client(number=number), site.client("dynamodbstreams", number))

    checks = checks_through(others[0])
    if process.poll() is None:
        compare_across_a_restart(checks_through(victim))
    checks.compare_tables()
    checks.compare_seconds()
    checks.compare_other_region(site.peer.client())
    require(not checks.errors, f"clients get errors: {checks.errors}")
    checks.write_to(PLAIN)

    if process.poll() is not None:
        require(process.returncode > 0, f"the damaged node ends with {process.returncode}")
        check_refusal(case, nodes.log(victim), before, fingerprint(folder, [DAMAGE_MARK]))
        return "refused"
    wait_until(lambda: is_sound(nodes, victim), "the damaged node is whole, and its scrub finds nothing")
    rebuilt = (folder / "INCARNATION").read_bytes() != incarnation
    compare_own_copy(site, victim, checks_through(victim))
    return "rebuilt" if rebuilt else EQUAL


def compare_across_a_restart(checks):
    """A damaged node restarts itself, which breaks connections. Whatever it does answer has to be right.

    It then refuses requests until it has joined again, which can outlast a client's retries on a busy machine."""

    def answers():
        checks.errors = {read: message for read, message in checks.errors.items() if NOT_JOINED not in message}
        require(not checks.errors, f"clients of the damaged node get errors: {checks.errors}")
        try:
            checks.compare_tables()
        except BotoCoreError:
            return False
        return not checks.errors

    wait_until(answers, "the damaged node answers")


def is_sound(nodes, victim):
    nodes.wait_until_whole()
    try:
        scrubbed = nodes.metric(victim, "stator_scrub_last_pass_timestamp_seconds") > 0
    except AssertionError:  # it is restarting
        return False
    # A node that has found damage keeps serving, without a mark, until its peers can spare it.
    status = nodes.says(victim)
    if status is None or any(problem["kind"] == "storage_damaged" for problem in status["problems"]):
        return False
    return scrubbed and not (nodes.places[victim - 1].folder / DAMAGE_MARK).exists() and nodes.ready(victim)


def compare_own_copy(site, victim, checks):
    """A node forwards the reads that it cannot answer, so only without the others does it show what it has."""
    site.stop()
    done = run("cluster", "recover", "--from", site.nodes.places[victim - 1].folder, *MASTER_KEY, "--yes")
    require(done.returncode == 0, f"the node's folder cannot be recovered: {done.stdout}")
    site.nodes.restart(victim)
    checks.compare_with_losses(repair.losses(""))
