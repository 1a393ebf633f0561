"""`raftlab verify` judges a history alone, also of Jepsen or Maelstrom, and says which ones it cannot judge."""

import json
from itertools import product
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft_zmq.errors import SettingsError
from raftlab.verdict.command import verify
from raftlab.verdict.parsers.edn import read_edn
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.command import report
from tests import ROOT


def checked(path: Path, text: str, *options: str) -> dict[str, str]:
    """Write the history, and return the status of each check."""
    path.write_text(text, encoding="utf-8")
    result = CliRunner().invoke(verify, [str(path), *options])
    if result.exception and not isinstance(result.exception, SystemExit):
        raise result.exception
    return {
        check["rule_id"]: check["status"] for check in json.loads((path.parent / "verdict.json").read_text())["checks"]
    }


def entries(*operations: str) -> str:
    """Each operation is "process type f value"."""
    words = (operation.split(" ", 3) for operation in operations)
    return "\n".join(
        f"{{:process {process}, :type :{kind}, :f :{f}, :value {value}}}" for process, kind, f, value in words
    )


WRITE_3 = ("0 invoke write 3", "0 ok write 3")
RED_DISH = ('0 invoke put "red"', '0 ok put "red"', '0 invoke append "dish"', '0 ok append "dish"')
APPEND_5 = ("0 invoke txn [[:append 1 5]]", "0 ok txn [[:append 1 5]]")


@pytest.mark.parametrize(
    ("operations", "status"),
    [
        ((*WRITE_3, "1 invoke read nil", "1 ok read 3"), "pass"),
        ((*WRITE_3, "1 invoke read nil", "1 ok read nil"), "fail"),
        ((*WRITE_3, "1 invoke cas [3 4]", "1 info cas [3 4]", "2 invoke read nil", "2 ok read 4"), "pass"),
        ((*WRITE_3, "1 invoke cas [3 4]", "1 fail cas [3 4]", "2 invoke read nil", "2 ok read 4"), "fail"),
        ((*WRITE_3, "1 invoke write 4", "2 invoke read nil", "2 ok read 4"), "pass"),  # the history ends early
        (("0 invoke read nil", "0 ok read 0", *WRITE_3), "fail"),  # keys start empty
        (("0 invoke cas [5 [2 4]]", "0 ok cas [5 [2 4]]"), "fail"),
        ((*WRITE_3, "1 invoke read nil", '1 ok read "3"'), "fail"),
        (('0 invoke write ["1" 3]', '0 ok write ["1" 3]', "1 invoke read [1 nil]", "1 ok read [1 3]"), "fail"),
        (WRITE_3, "inconclusive"),
        *(
            (
                (f"0 invoke write {written}", f"0 ok write {written}", "1 invoke read nil", f"1 ok read {read}"),
                "pass" if read == written else "fail",
            )
            for written, read in product(('"on"', ":on", '":on"', "on"), repeat=2)
        ),
        (('0 invoke write ["k" 3]', '0 ok write ["k" 3]', "1 invoke read [:k nil]", "1 ok read [:k 3]"), "fail"),
        # strings, as in Porcupine and MIT's labs
        (("0 invoke get nil", '0 ok get ""', *RED_DISH, "0 invoke get nil", '0 ok get "reddish"'), "pass"),
        ((*RED_DISH, "0 invoke get nil", '0 ok get "dishred"'), "fail"),
        ((*RED_DISH, "0 invoke get nil", '0 ok get ""'), "fail"),
        # with keys, as Maelstrom's lin-kv
        (("0 invoke write [1 3]", "0 ok write [1 3]", "1 invoke read [2 nil]", "1 ok read [2 nil]"), "pass"),
        (("0 invoke write [1 3]", "0 ok write [1 3]", "1 invoke read [1 nil]", "1 ok read [1 nil]"), "fail"),
        (("0 invoke cas [1 [nil 3]]", "0 ok cas [1 [nil 3]]", "1 invoke read [1 nil]", "1 ok read [1 3]"), "pass"),
        # transactions
        ((*APPEND_5, "1 invoke txn [[:r 1 nil]]", "1 ok txn [[:r 1 [5]]]"), "pass"),
        ((*APPEND_5, "1 invoke txn [[:r 1 nil]]", "1 ok txn [[:r 1 nil]]"), "fail"),
        (("0 invoke txn [[:w 1 5] [:w 2 5]]", "0 ok txn [[:w 1 5] [:w 2 5]]"), "inconclusive"),
    ],
)
def test_history_alone_gets_a_verdict(tmp_path, operations, status):
    statuses = checked(tmp_path / "history.edn", entries(*operations))
    assert statuses.keys() == {"linearizability", "acknowledged_writes"}
    assert statuses["linearizability"] == status


@pytest.mark.parametrize(
    "operations",
    [
        ("0 invoke add 1.5",),
        ("0 invoke enqueue 3",),
        ("0 invoke write [0 [nil 3]]",),  # a value with its version
        ("0 invoke write [nil 3]",),
        ("0 invoke transfer {:from 1, :to 2, :amount 5}",),
        ("0 invoke read nil", "0 ok read {1 10, 2 20}"),
        ("0 invoke read [1 nil]", "0 ok read [2 5]"),
    ],
)
def test_other_operations_are_rejected(tmp_path, operations):
    with pytest.raises(SettingsError, match=r"^Cannot check history.edn: entry 0 is .* checks only read, .* elle-cli"):
        checked(tmp_path / "history.edn", entries(*operations))


@pytest.mark.parametrize("form", ["{}\n{}", "[{}, {}]"])
def test_json_is_read_as_lines_and_as_a_list(tmp_path, form):
    begin = {"process": 0, "type": "invoke", "f": "cas", "key": "x", "value": [None, 3], "time": 1}
    text = form.format(json.dumps(begin), json.dumps({**begin, "type": "ok", "time": 2}))
    assert checked(tmp_path / "history.json", text)["linearizability"] == "pass"


def test_list_of_operations_is_a_history(tmp_path):
    """As `json.dump` writes it."""
    write = {"client": "a", "id": 1, "op": "put", "key": "x", "value": "3", "call": 1, "return": 2, "result": "ok"}
    read = {"client": "b", "id": 1, "op": "get", "key": "x", "output": None, "call": 3, "return": 4, "result": "ok"}
    assert checked(tmp_path / "history.json", json.dumps([write, read], indent=2))["linearizability"] == "fail"
    with pytest.raises(SettingsError, match=r"^history.json: object 2: not a valid operation"):
        checked(tmp_path / "history.json", json.dumps([write, {**read, "op": "read"}]))


def test_whole_numbers_with_a_point_are_the_same(tmp_path):
    """As pandas writes a column that also has null."""
    begin = {"process": 0, "type": "invoke", "f": "write", "value": 3, "time": 1.0}
    read = {"process": 0, "type": "invoke", "f": "read", "value": None, "time": 3.0}
    ends = ({**begin, "type": "ok", "time": 2.0}, {**read, "type": "ok", "value": 3.0, "time": 4.0})
    text = json.dumps([begin, ends[0], read, ends[1]])
    assert checked(tmp_path / "history.json", text)["linearizability"] == "pass"


def test_other_files_of_a_jepsen_run_are_ignored(tmp_path):
    (tmp_path / "history.txt").write_text("0\t:invoke\t:write\t3\n", encoding="utf-8")
    (tmp_path / "n1-server.log").write_text("started\n", encoding="utf-8")
    (tmp_path / "history.edn").write_text(entries(*WRITE_3, "1 invoke read nil", "1 ok read 3"), encoding="utf-8")
    (tmp_path / "jepsen.log").write_text("INFO [main] jepsen.core Running test\n", encoding="utf-8")
    result = CliRunner().invoke(verify, [str(tmp_path)])
    assert "VERDICT: passed, 2 of 2 checks passed" in result.output


@pytest.mark.parametrize(
    ("operation", "problem"),
    [("0 ok write 3", "older entries are missing"), (":nemesis info kill nil", "no client operations")],
)
def test_incomplete_history_is_reported(tmp_path, operation, problem):
    with pytest.raises(SettingsError, match=problem):
        checked(tmp_path / "history.edn", entries(operation))


def test_file_without_a_history_is_rejected(tmp_path):
    with pytest.raises(SettingsError, match=r"^results.json:1: not a valid operation"):
        checked(tmp_path / "results.json", '{"valid?": true}')


def found(path: Path, text: str, *options: str) -> set[str]:
    """The IDs of the findings."""
    checked(path, text, *options)
    verdict = json.loads((path.parent / "verdict.json").read_text())
    assert verdict["violations"] or verdict["ok"], verdict
    return {violation["finding"]["id"] for violation in verdict["violations"]}


def done(f: str, value: object, process: int = 0) -> tuple[str, str]:
    return f"{process} invoke {f} {'nil' if f == 'read' else value}", f"{process} ok {f} {value}"


@pytest.mark.parametrize(
    ("reads", "option", "expected"),
    [
        ((0, 3), "0", set()),
        ((0, 3), "any", set()),
        (("nil", 3), "any", set()),
        (("nil", 3), "0", {"stale-read"}),
        ((0, 3), '"0"', {"unwritten-value"}),
        ((0, 0), "any", {"stale-read"}),
    ],
)
def test_keys_can_have_an_initial_value(tmp_path, reads, option, expected):
    history = entries(*done("read", reads[0]), *WRITE_3, *done("read", reads[1]))
    assert found(tmp_path / "history.edn", history, "--initial-value", option) == expected


@pytest.mark.parametrize(("reader", "status"), [("c", "fail"), ("other", "pass")])
def test_equal_times_order_only_the_operations_of_one_client(tmp_path, reader, status):
    base = {"client": "c", "op": "put", "key": "x", "result": "ok"}
    history = [
        base | {"id": 1, "value": "a", "call": 10, "return": 11},
        base | {"id": 2, "value": "b", "call": 12, "return": 13},
        base | {"client": reader, "id": 3, "op": "get", "output": "a", "call": 13, "return": 14},
    ]
    assert checked(tmp_path / "history.json", json.dumps(history))["linearizability"] == status


def test_entries_with_equal_times_happened_in_their_order(tmp_path):
    history = entries(*WRITE_3, *done("read", "nil", 1)).replace("}", ", :time 7}")
    assert found(tmp_path / "history.edn", history) == {"stale-read"}


ADDS = (*done("add", 1), *done("add", 2), "1 invoke add 4", "1 info add 4", "2 invoke add 8", "2 fail add 8")


@pytest.mark.parametrize(
    ("reads", "expected", "with_stale_reads"),
    [
        ([3, 7], set(), set()),
        ([11], {"counter-out-of-range"}, {"counter-out-of-range"}),
        ([2, 3], {"counter-out-of-range"}, set()),
        ([3, 2], {"counter-out-of-range", "lost-write"}, {"counter-out-of-range", "lost-write"}),
        (["#{1 2}", "[4 2 1]"], set(), set()),
        (["#{}", "#{1 2}"], {"stale-read"}, set()),
        (["#{1 2}", "#{2}"], {"stale-read", "lost-write"}, {"stale-read", "lost-write"}),
        (["#{1 2 8}"], {"aborted-read"}, {"aborted-read"}),
        (['#{1 2 "4"}'], {"unwritten-value"}, {"unwritten-value"}),
        (["[1 2 2]"], {"duplicate-write"}, {"duplicate-write"}),
    ],
)
def test_counters_and_sets(tmp_path, reads, expected, with_stale_reads):
    history = entries(*ADDS, *(entry for value in reads for entry in done("read", value)))
    assert found(tmp_path / "history.edn", history) == expected
    assert found(tmp_path / "history.edn", history, "--allow-stale-reads") == with_stale_reads
    assert CliRunner().invoke(report, [str(tmp_path)]).exit_code == 0


@pytest.mark.parametrize(("value", "status"), [(-2, "fail"), (-1, "pass"), (5, "pass"), (6, "fail")])
def test_counter_with_keys_can_decrease(tmp_path, value, status):
    history = entries(
        *done("add", "[:k 5]"), "1 invoke add [:k -6]", "0 invoke read [:k nil]", f"0 ok read [:k {value}]"
    )
    assert checked(tmp_path / "history.edn", history)["counter_bounds"] == status


@pytest.mark.parametrize(
    ("then", "expected"),
    [((), set()), (done("read", 9), {"unwritten-value"}), (done("cas", "[9 1]"), {"not-linearizable"})],
)
def test_allowing_stale_reads_hides_nothing_else(tmp_path, then, expected):
    history = entries(*WRITE_3, *done("read", "nil"), *done("read", 3), *then)
    assert found(tmp_path / "history.edn", history, "--allow-stale-reads") == expected


def test_history_txt_is_read(tmp_path):
    lines = ["0\t:invoke\t:write\t[1 3]", ":nemesis\t:info\t:kill\t{", '0\t:info\t:write\t[1 3]\tsaid "no', "  at a.b"]
    text = "\n".join([*lines, "12  :invoke :read  [1 nil]", "12  :ok     :read  [1 4]"])
    assert found(tmp_path / "history.txt", text) == {"unwritten-value"}
    assert "unwritten-value" in CliRunner().invoke(verify, [str(tmp_path)]).output


@pytest.mark.parametrize(
    ("file", "advice"),
    [("etcd/20300101/history.edn", "such as .*etcd/20300101$"), ("history.edn.gz", "Unpack it first: gunzip ")],
)
def test_history_that_is_elsewhere_is_named(tmp_path, file, advice):
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).touch()
    with pytest.raises(SettingsError, match=advice):
        gather(tmp_path)


def test_verdict_is_printed_if_it_cannot_be_written(tmp_path):
    (tmp_path / "history.edn").write_text(entries(*WRITE_3, *done("read", 3)), encoding="utf-8")
    (tmp_path / "verdict.json").mkdir()  # permissions would not stop root
    result = CliRunner().invoke(verify, [str(tmp_path)])
    assert (result.exit_code, "VERDICT: passed" in result.stdout, "cannot write" in result.stderr) == (0, True, True)


@pytest.mark.parametrize(
    ("added", "read", "status"),
    [(":on", ":on", "pass"), ('"on"', ":on", "fail"), ('":on"', ":on", "fail"), ("{:a [:on]}", '{:a ["on"]}', "fail")],
)
def test_keyword_in_a_set_is_not_a_string(tmp_path, added, read, status):
    text = entries(f"0 invoke add {added}", f"0 ok add {added}", "1 invoke read nil", f"1 ok read #{{{read}}}")
    assert checked(tmp_path / "history.edn", text)["set_membership"] == status


def test_edn():
    text = r"; a comment {" "\n" r'#inst "2020" {:a [1 -2N 2.5M], "b\n\"c" #{:c/d} #_ (skipped [1]) nil true} \a (x)'
    assert list(read_edn(text)) == ["2020", {"a": [1, -2, 2.5], 'b\n"c': ["c/d"], "None": True}, "\\a", ["x"]]


@pytest.mark.parametrize("text", ["[1", "1]", "[1}", '"abc', "{:a}"])
def test_broken_edn_is_reported(text):
    with pytest.raises(ValueError, match=r"line 1|not closed|shorter"):
        list(read_edn(text))


def test_example_of_the_page_is_a_correct_history(tmp_path):
    page = (ROOT / "docs" / "lab" / "verdicts.md").read_text(encoding="utf-8")
    example = page.partition("```json\n")[2].partition("```")[0]
    assert checked(tmp_path / "history.jsonl", example) == {"acknowledged_writes": "pass", "linearizability": "pass"}
