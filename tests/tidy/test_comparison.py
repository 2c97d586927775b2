"""bench/compare: its options and statistics, and how it writes tables and the chart into the docs. No server is started."""

import base64
import json
import pathlib
import re
import shutil
import sys
import types
from xml.etree import ElementTree

import numpy
import pytest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
from comparison import (
    beyond_memory,
    bulk,
    chart,
    cluster,
    cluster_size,
    cpu_time,
    data,
    docs,
    fill,
    in_turns,
    large,
    load,
    memory_limit,
    options,
    origin,
    patterns,
    publish,
    results,
    scale,
    shared,
    statistic,
    summary,
    vector_data,
    work,
)
from comparison.process import Failed
from comparison.statistic import Sample

PAGE = "# Page\n\n<!-- one -->\nold\n<!-- end of one -->\n\nbetween\n\n<!-- one, more -->\n<!-- end of one, more -->\n\nend\n"


def rates(*values):
    return [Sample(value, 1, 2, 3) for value in values]


def test_a_sample_of_medians():
    samples = [Sample(10, 3, 5, 1), Sample(30, 1, 9, 2), Sample(20, 2, 7, 9)]
    assert statistic.middle(samples) == Sample(20, 2, 7, 2)


def test_a_ratio_is_the_quotient_of_the_rates_shown():
    assert statistic.ratio(rates(20, 4, 40), rates(10, 2, 5)) == 20 / 5


def test_a_section_is_replaced_and_the_rest_stays():
    written = docs.replaced(PAGE, "one", "new\n")
    assert written == PAGE.replace("old\n", "\nnew\n\n")
    assert docs.replaced(written, "one", "new") == written


@pytest.mark.parametrize("page", ["", PAGE.replace("<!-- one -->", ""), PAGE.replace("<!-- end of one -->", "")])
def test_a_page_without_the_section_is_refused(page):
    with pytest.raises(docs.NoSection):
        docs.replaced(page, "one", "new")


def parsed(line):
    return options.parse(["--binary", sys.executable, *line.split()])


@pytest.mark.parametrize("line", ["--rounds 2", "--seconds 1", "--quick", "--cluster --seconds 1", "--scale --rounds 1",
                                  "--fill --fill-seconds 230", "--fill --seconds 1", "--beyond-memory --rounds 1"])  # fmt: skip
def test_short_runs_are_measured_but_not_published(line, capsys):
    parsed(line)
    with pytest.raises(SystemExit):
        parsed(f"{line} --write-docs")
    assert "at least" in capsys.readouterr().err


def test_an_item_of_the_fill_has_its_size():
    item = json.loads(work.new_item("dynamodb").body.replace(work.NOISE, "A"))["Item"]
    assert len("pk") + len(item["pk"]["S"]) + len("f") + len(base64.b64decode(item["f"]["B"])) == work.FILL_SIZE


@pytest.mark.parametrize(("rates", "wanted"), [([12, 10, 8, 99, 6, 5, 4], 0.5), ([10, 99, 8], 0.8), ([7], 1), ([0, 5], 0)])
def test_the_end_of_a_fill_over_its_start(rates, wanted):
    assert fill.last_over_first(rates) == wanted


def test_the_idle_cost_is_shown_and_taken_out():
    idle = {"seconds": 10, "puts": 0, "processor_ms": 300, "messages": 1200, "bytes": 0}
    busy = {"seconds": 5, "puts": 600, "processor_ms": 450, "messages": 3600, "bytes": 6000}
    assert list(cluster_size.figures({"nodes": 3, "idle": idle, "rounds": [busy]}).values()) == [120, 750, 500, 6, 5, 10, 1, 40]


def rounds(*values, p99=2):
    return [{"rate": value, "p50": 1, "p99": p99, "processor": 3} for value in values]


def test_the_worst_round_of_a_cluster_is_not_hidden_by_the_median():
    ours = {"connections": 32, "peer": "stator", "rounds": rounds(50, 50) + rounds(50, p99=9)}
    etcd = {"connections": 32, "peer": "etcd", "rounds": rounds(10, 10, 10, p99=5)}
    text = cluster.text({"command": "c", "rounds": 3, "seconds": 5, "work": [ours, etcd]})
    assert "| 50.0 (5.0) | 1.00 | 2.00 | 9.00 |" in text


def test_bars_and_lines_are_to_scale():
    drawn = ElementTree.fromstring(chart.draw({"<put>": {"Stator": 400, "etcd": 100}}, {"Stator": [(10, 600), (20, 300), (30, 0)]}))
    long, short = (float(bar.get("width")) for bar in drawn.findall("{*}rect"))
    assert long == pytest.approx(4 * short, rel=0.01)
    high, half, zero = (float(point.split(",")[1]) for point in drawn.find("{*}polyline").get("points").split())
    assert (zero, zero - high) == (chart.BOTTOM, 2 * (zero - half))


def saved_rates(**more):
    measured = [
        {"work": name, "size": size, "connections": 32, "peer": peer, "rounds": rounds(*values)}
        for name, size, ours in [("put", 100, 5000), ("put", 1000, 4000), ("get", 100, 9000), ("get", 1000, 8000)]
        for peer, values in [("stator", [ours] * 3), ("dynalite", [1000] * 3), ("etcd", [777])]  # etcd failed after a round
    ]
    costs = {name: {"starts": [0.1], "idle": 1, "loaded": 2, "disk": 3} for name in ("stator", "dynalite", "etcd")}
    return {"command": "bench/compare", "rounds": 3, "seconds": 5, "items": 10_000, "work": measured, "costs": costs, **more}


def saved_fill(name, rate):
    return {"servers": {name: {
        "flags": [], "interval": 10, "connections": 32, "rates": [rate] * 24, "p99": [5] * 24, "items": 240 * rate,
        "written": 240 * rate * 7000, "processor": 100, "memory": 2, "anonymous": 1, "disk": 3,
    }}}  # fmt: skip


@pytest.fixture
def root(tmp_path):
    for folder in ("docs/reference", "docs/internals", "bench"):
        (tmp_path / folder).mkdir(parents=True)
    for page in ("README.md", publish.PERFORMANCE, publish.BENCHMARKS):
        shutil.copy(shared.ROOT / page, tmp_path / page)
    return tmp_path


def test_saved_results_fill_the_page_the_chart_and_the_headline(root):
    saved = saved_rates()
    saved["work"] += [
        {"work": name, "size": 100, "connections": 32, "peer": peer, "rounds": rounds(rate, rate, rate)}
        for name, peer, rate in [("put", "dynamodb-local", 625), ("get", "dynamodb-local", 1500), ("get", "dynoxide", 3000)]
    ]
    publish.save("rates", saved, root / "bench/results")
    for name, rate in [("etcd", 1111), ("stator", 2222), ("stator", 3333)]:
        publish.save("fill", saved_fill(name, rate), root / "bench/results")
    publish.redraw(root)
    page, benchmarks, readme = ((root / path).read_text() for path in (publish.PERFORMANCE, publish.BENCHMARKS, "README.md"))
    assert "| PutItem, 1 KB | 4,000 | 1,000 (4.0) | - |" in page
    assert "| Start-up time, ms | 100 | 100 | 100 |" in benchmarks
    assert "| 3,333 | 1,111 |" in benchmarks
    assert "| 7.00 | 7.00 |" in benchmarks
    assert len(ElementTree.parse(root / "docs/reference/performance.svg").findall("{*}polyline")) == 2
    speed = publish.readme_item("Speed")
    headline = " ".join(speed.search(readme)[0].split())
    assert re.findall(r"\d\.\d", headline) == ["8.0", "6.0", "5.0", "3.0"]
    assert "5.0 times the puts of dynalite 4" in headline
    assert "3.0 times the reads of Dynoxide" in headline
    assert speed.sub("", readme) == speed.sub("", (shared.ROOT / "README.md").read_text())


def test_short_results_that_were_copied_in_are_not_published(root):
    results.save("rates", saved_rates(seconds=1), root / "bench/results")
    with pytest.raises(Failed, match="at least 3 rounds of 2 s"):
        publish.redraw(root)


def test_the_published_figures_are_those_of_the_saved_results(root):
    shutil.copytree(results.FOLDER, root / "bench/results")
    publish.redraw(root)
    for page in (root / "README.md", *root.glob("docs/*/*")):
        assert (shared.ROOT / page.relative_to(root)).read_text() == page.read_text(), "run bench/compare --redraw"


def test_round_trips_and_failover_reach_their_pages_and_the_readme(root):
    counts = {"Put at the leader": 1.3, "Put at a follower": 2.4, "Consistent get at the leader": 1.5, "Consistent get at a follower": 1.6}
    events = {kind: {"longest": {"boto3": seconds, "JavaScript": 0.2}, "retries": 7} for kind, seconds in [("kill", 0.1), ("silence", 3)]}
    publish.save("round_trips", {"round_trip_ms": 20, "counts": counts}, root / "bench/results")
    publish.save("failover", {"events": events, "acknowledged": 9, "longest_puts": {"idle": 0.6}}, root / "bench/results")
    publish.redraw(root)
    assert "| Put at a follower | 2.40 |" in (root / publish.BENCHMARKS).read_text()
    assert "| A process is killed | 0.10 s | 0.20 s | 7 |" in (root / publish.PERFORMANCE).read_text()
    assert "| A table that was idle until then | 0.60 s |" in (root / publish.PERFORMANCE).read_text()
    readme = (root / "README.md").read_text()
    for title, figures in [("Latency between zones", ["1.3", "2.4", "1.6"]), ("Failover", ["0.20", "3.0"])]:
        assert re.findall(r"\d\.\d+", publish.readme_item(title).search(readme)[0]) == figures


def test_a_fill_keeps_only_peers_of_the_same_machine_and_names_our_build(root):
    for name, build, machine in [("dynoxide", "A", "one"), ("stator", "B", "another"), ("etcd", "C", "another")]:
        measured = {"build": build, "version": f"0.1.0+202701010103.g{build.lower()}123", "machine": machine}
        publish.save("fill", saved_fill(name, 1) | {"origin": measured}, root / "bench/results")
    assert list(results.load("fill", root / "bench/results")["servers"]) == ["stator", "etcd"]
    publish.redraw(root)
    page = (root / "docs/reference/performance.md").read_text()
    assert "on another, and measured B of version b123:" in page
    assert "240 s |" in page


def test_the_build_is_read_from_the_cache_beside_the_binary(tmp_path):
    assert "unidentified" in origin.build_of(tmp_path / "stator")
    (tmp_path / "CMakeCache.txt").write_text("STATOR_PROFILE:STRING=use\nSTATOR_QUICK:BOOL=OFF\n")
    assert "profile-guided" in origin.build_of(tmp_path / "stator")


def test_a_run_on_a_busy_host_says_so(tmp_path):
    found = origin.of(tmp_path / "stator")
    assert 0 <= found["stolen"] <= 1
    busy, quiet = (origin.text([saved_rates(origin=found | {"stolen": share})]) for share in (0.2, 0.001))
    assert "20 % steal" in busy
    assert "steal" not in quiet


@pytest.mark.parametrize("part", publish.SECTIONS)
def test_results_are_saved_before_they_are_rendered(part, monkeypatch):
    saved = []
    monkeypatch.setattr(publish, "save", lambda part, _: saved.append(part))
    with pytest.raises(KeyError):
        publish.report(part, {}, parsed("--write-docs"))
    assert saved == [part]


def test_the_headline_compares_the_endpoint_with_etcd():
    measured = {"stator": 100, "nodes": 80, "endpoint": 60, "partitions": 40, "etcd": 20}
    raw = {"command": "c", "rounds": 1, "seconds": 2, "work": [{"connections": 32, "peer": name, "rounds": rounds(rate)} for name, rate in measured.items()]}
    assert "endpoint | 60.0 (3.0) |" in cluster.text(raw)
    assert cluster.lead_over_etcd(raw) == 3
    assert "64 partitions | 40.0 (2.0) |" in cluster.text(raw)
    assert cluster.lead_over_etcd(raw, "partitions") == 2


def test_a_loss_is_against_the_best_server_that_was_measured():
    raw = saved_rates()
    for name, disk in {"stator": 900, "dynalite": 300, "etcd": 200, "dynamodb-local": 0}.items():
        raw["costs"][name] = raw["costs"]["stator"] | {"disk": disk}
    (row,) = summary.losses({"rates": raw}).splitlines()[2:]
    assert row.endswith("| 900 | 200 (etcd) |")


def test_a_failed_setting_is_published():
    rows = [{"title": "t", "get": rounds(rate), "put": rounds(100), "starts": [1], "memory": [1], "disk": 1} for rate in (1000, 600)]
    raw = {"command": "c", "rounds": 1, "seconds": 2, "connections": 32, "work": [*rows, {"title": "u", "failed": True}]}
    for expected in ("| t | 600 (0.60) | 100 (1.00) |", "| u | failed |"):
        assert expected in scale.text(raw)


def test_a_server_that_fails_beyond_memory_keeps_its_figures():
    run = {"title": "etcd", "sizes": [{"items": 1000, "get": rounds(700)}], "failed_after": 4000}
    written = beyond_memory.text({"servers": {"etcd": run}, "memory_mib": 64, "item_bytes": 100, "connections": 32})
    for expected in ("| Gets per second | 700 |", "| Overwrites per second | - |", "etcd failed. Before that, it had loaded 4,000 items."):
        assert expected in written


def test_a_bulk_load_puts_each_key_once_into_the_table_where_it_is_read():
    bodies = [json.loads(body)["RequestItems"] for body in bulk.batches(work.item(100), 103, ["0", "1"], "noise" * 9)]
    found = [(int(put["PutRequest"]["Item"]["pk"]["S"]), int(table)) for body in bodies for table, puts in body.items() for put in puts]
    assert sorted(found) == [(key, key % 2) for key in range(103)]


def test_a_queue_continues_without_the_items_that_a_run_left_behind():
    deleted = []

    def request(operation, **members):
        if operation == "DeleteItem":
            deleted.append(int(members["Key"]["sk"]["S"]))
        return {"Items": [work.queue_key(f"{place:08}") for place in (47, *range(50, 50 + work.QUEUE_ITEMS))]}

    assert (data.trim_queue(types.SimpleNamespace(request=request)), deleted) == (50, [47])


@pytest.mark.parametrize(("groups", "mount", "version"), [
    ("4:memory:/outer/own\n0::/\n", "cgroup cgroup rw,memory", memory_limit.V1),
    ("0::/outer/own\n", "cgroup2 cgroup2 rw", memory_limit.V2),
])  # fmt: skip
def test_a_memory_limit_is_a_new_child_of_the_own_cgroup(groups, mount, version, tmp_path):
    """Plain files stand for those of the kernel."""
    (tmp_path / "cgroup").write_text(groups)
    (tmp_path / "mountinfo").write_text(f"1 0 0:1 /outer {tmp_path} rw shared:9 - {mount}\n")
    inherited = tmp_path / "own" / version.inherited[0]
    with pytest.raises(memory_limit.Unavailable, match="No such file"):
        memory_limit.MemoryLimit(4096, tmp_path)
    inherited.parent.mkdir()
    inherited.write_text("")
    with pytest.raises(memory_limit.Unavailable, match="memory controller"):
        memory_limit.MemoryLimit(4096, tmp_path)
    inherited.write_text(version.inherited[1])
    limit = memory_limit.MemoryLimit(4096, tmp_path)
    (written,) = inherited.parent.glob("*/*")
    assert (written.name, written.read_text()) == (version.limit, "4096")
    written.unlink()
    limit.close()
    assert list(inherited.parent.iterdir()) == [inherited]


@pytest.mark.parametrize("line", ["--baseline /", "--large --baseline / --write-docs", "--large --baseline /missing", "--application --keep /"])
def test_options_that_would_have_no_effect_are_refused(line):
    with pytest.raises(SystemExit):
        parsed(line)


def test_a_copy_of_a_loaded_folder_shares_only_table_files(tmp_path):
    (tmp_path / "kept").mkdir()
    for name in ("1.ldb", "2.log"):
        (tmp_path / "kept" / name).write_text(name)
    large.copy_folder(tmp_path / "kept", tmp_path / "copy")
    assert {path.read_text(): path.stat().st_nlink for path in (tmp_path / "copy").iterdir()} == {"1.ldb": 2, "2.log": 1}


@pytest.mark.parametrize("part", ["large", "application"])
def test_the_loads_of_orders_are_published(part, root):
    servers = {
        name: {"title": name, "put": rounds(rate), "get": rounds(1), "memory": 1, "start": 1, "lag": 1}
        for name, rate in [("stator", 600), ("dynoxide", 400)]
    }
    publish.save(part, {"rounds": 3, "seconds": 2, "connections": 32, "items": 9, "flags": [], "servers": servers}, root / "bench/results")
    publish.redraw(root)
    assert "| Puts per second | 600 | 400 (1.50) |" in (root / publish.BENCHMARKS).read_text()


def test_a_pattern_shows_its_lead_and_the_growth_of_its_cost():
    def run(cpu_seconds):
        figures = patterns.figures_of([patterns.Progress(steps / 100, steps, cpu_seconds(steps)) for steps in range(601)], 3, 2)
        return {"jobs": figures}

    ours = {"plain": run(lambda steps: steps), "global": run(lambda steps: steps**2)}
    runs = {"stator": ours, "slow": {"plain": {"jobs": {"rate": 10}}}, "fast": {"plain": {"jobs": {"rate": 80}}}}
    assert patterns.row_of(runs, "jobs")[1:] == ["100", "10.0", "80.0", "1.25", "1.00", "15.0"]


def test_the_smallest_leads_in_cpu_time_come_first():
    def one(title, **costs):
        return {"title": title, "storage": "on disk", "costs": {name.replace("_", "-"): cost for name, cost in costs.items()}}

    raw = {"work": [one("Ahead", stator=10, dynoxide=80, dynamodb_local=40), one("Behind", stator=20, dynoxide=10), one("Alone", stator=5)]}
    text = cpu_time.text(raw)
    assert "Of 2 measurements, the median lead is 2.2, and Stator loses 1." in text
    assert text.endswith("| Behind, on disk | 20.0 | 10.0 (Dynoxide) | 0.50 |\n| Ahead, on disk | 10.0 | 40.0 (DynamoDB Local) | 4.00 |")


def test_saved_results_read_back():
    raw = {"command": "a [b] {c}", "list": [1, 2.5], "more": [{"third": 1 / 3}], "none": []}
    assert json.loads(results.text_of(raw)) == raw | {"more": [{"third": 0.333}]}


def test_each_round_reverses_the_order_and_the_warm_up_does_not_count():
    calls = []

    def runner(name):
        return lambda settings: calls.append(name) or Sample(settings.seed, 1, 2, 3)

    samples = in_turns.measure({name: runner(name) for name in "ab"}, load.Load(1, 1, 1, seed=0), rounds=3)
    assert "".join(calls) == "ab" + "abbaab"
    assert samples == {"a": rates(1, 2, 3), "b": rates(1, 2, 3)}


def test_a_margin_needs_enough_rounds_and_ignores_an_outlier():
    assert statistic.median_with_margin([0.9, 1, 5]) == "1.00"
    assert statistic.median_with_margin([0.9] * 8 + [1.1] * 7 + [5]).startswith("1.000 ± 0.07")


def test_the_figures_of_wrk_are_in_milliseconds():
    output = "     50%  500.00us\n     75%    2.00ms\n     99%    1.50s \n  120 requests in 2.00s, 1KB read\nRequests/sec:     60.00\n"
    assert load.wrk_figures(output) == {"requests": 120, "rate": 60, "p50": 0.5, "p99": 1500}


def test_recall_counts_ties_and_refuses_items_that_were_not_eligible():
    # Items 9 and 10 share the tenth place.
    dataset = vector_data.Dataset(numpy.uint8([[value] for value in [*range(10), *range(9, 30)]]), numpy.uint8([[0]]))
    assert [dataset.recall([[*range(9), last]], dataset.keys) for last in (9, 10, 11)] == [100, 100, 90]
    assert dataset.recall([[0, 18, 20]], dataset.keys[::2]) == 20
    for wrong in ([1], [0, 0]):
        with pytest.raises(Failed, match="a search returned"):
            dataset.recall([wrong], dataset.keys[::2])
