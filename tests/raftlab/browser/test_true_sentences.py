"""What the page says and draws about a moment, compared with what the simulator then really does."""

from collections import Counter
from collections.abc import Iterator
from random import Random

import pytest

from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.browser.playground.recording import Playground
from raftlab.browser.playground.run import AGREEMENT_S, QuestionRun
from raftlab.experiments.plan.catalog import find, read
from tests.support.sampling import sweep

ACTIONS = (
    *("cut", "cut", "cut", "heal", "heal", "kill", "kill", "start", "start", "start"),
    *("write", "write", "write", "pause", "resume", "resume", "lose_disk", "slow_disk"),
)
TELLING_SEEDS = (2, 34, 37)  # a lost write; a change of members; a cluster that cannot continue
SETTLE_S = 6.0


class Screen:
    """What the page shows at the end of a run's records."""

    def __init__(self, playground: Playground) -> None:
        records = playground.copy().take_records()
        self.servers = {server: state for _, server, state in records.states}
        self.story = {sentence.name: sentence.parts for sentence in records.stories[-1][1]}
        self.proposal = {each.name: each.parts for _, told in records.proposals[-1:] for each in told}

    def term_at(self, server: str, index: int) -> int | None:
        state = self.servers[server]
        return {number: entry.term for number, entry in enumerate(state.log, state.first_index)}.get(index)

    def end_of_log(self, server: str) -> tuple[int, int]:
        state = self.servers[server]
        return state.log[-1].term if state.log else 0, state.first_index + len(state.log)


def started() -> tuple[QuestionRun, str]:
    run = QuestionRun(Playground(PlaygroundPlan()))
    return run, run.elect()


def random_moments(seed: int) -> Iterator[QuestionRun]:
    """The same run, some time after each random action."""
    random, run = Random(seed), QuestionRun(Playground(PlaygroundPlan(seed=seed)))
    run.elect()
    for _ in range(14):
        name, servers = random.choice(ACTIONS), run.cluster.world.servers
        leaders = list(filter(run.leads, servers))
        down = [server for server in servers if server not in run.running()]
        preferred = {"write": leaders, "cut": leaders[-1:], "kill": leaders[-1:], "start": down}.get(name, [])
        run.cluster.act(name, random.choice([*preferred * 4, *servers]))
        run.wait(random.choice((0.01, 0.1, 0.8)))
        yield run


def repair(run: QuestionRun) -> None:
    """End every fault that a visitor can end, and wait for the result."""
    run.cluster.act("heal")
    for name, server in run.cluster.world.servers.items():
        run.cluster.act("resume" if server.up else "start", name)
        if server.sync_s[1]:
            run.cluster.act("slow_disk", name)
    run.wait(SETTLE_S)


def commits_a_write(run: QuestionRun, leader: str) -> bool:
    """Whether a new write is committed in this leader's term. A successor may commit it later."""
    term = run.server(leader).core.status().term
    run.write(leader)
    command = f"w{sum(action.name == 'write' for action in run.cluster.plan.actions)}"
    run.wait(SETTLE_S / 2)
    log, committed = run.server(leader).core.log, run.cluster.world.checker.seen.committed
    entries = log.entries(1, min(log.last_index, len(committed)))
    return any(run.cluster.text(each) == command and committed[each.index - 1].leader_term == term for each in entries)


def is_deposed(run: QuestionRun, leader: str, term: int) -> bool:
    return any(event["term"] > term for _, event in run.events("became_candidate")) or not run.leads(leader)


def elects_a_leader(run: QuestionRun) -> bool:
    elections = len(run.events("became_leader"))
    run.wait(SETTLE_S / 2)
    return len(run.events("became_leader")) > elections


def check_story(run: QuestionRun, screen: Screen) -> None:
    name, parts = next(iter(screen.story.items()))
    future = run.copy()
    match name:
        case "steady" | "replicating" | "earlier_term":
            leader = parts["leader"]
            assert commits_a_write(future, leader) or is_deposed(future, leader, parts["term"])
        case "leader_alone" | "old_leader":
            assert not commits_a_write(future, parts["leader"])
        case "old_leader_loses":
            repair(future)
            leader, index = parts["leader"], parts["index"]
            is_stuck = "majority_lost" in Screen(future.cluster).story
            assert is_stuck or future.server(leader).core.log.term_at(index) != screen.term_at(leader, index)
        case "majority_down" | "majority_cut":
            future.wait(AGREEMENT_S)  # votes may be in flight
            assert not elects_a_leader(future)
        case "majority_lost":
            repair(future)
            assert not any(commits_a_write(future, leader) for leader in filter(future.leads, future.running()))
        case "older_log":
            newest = max(map(screen.end_of_log, future.running()))
            assert all(screen.end_of_log(server) < newest for server in parts["behind"])


def check_numbers(screen: Screen) -> None:
    """A count in a sentence is one that the visitor can make in the picture."""
    for parts in screen.story.values():
        if "holders" in parts and "joint" not in screen.story:
            index = parts["index"]
            voters = [server for server, state in screen.servers.items() if state.role != "learner"]
            terms = Counter(screen.term_at(server, index) for server in voters)
            assert parts["holders"] <= terms[screen.term_at(parts["leader"], index)]
            assert ("entry_term" in parts) == (screen.term_at(parts["leader"], index) != parts["term"])


def check_proposal(run: QuestionRun, screen: Screen) -> None:
    future = run.copy()
    for name, parts in screen.proposal.items():
        match name:
            case "try_write":
                assert not commits_a_write(future, parts["leader"])
            case "try_wait":
                assert elects_a_leader(future) or any(state.slow for state in screen.servers.values())
            case "try_heal":
                future.cluster.act("heal", parts["leader"])
                future.wait(SETTLE_S / 2)
                assert set(run.commands(parts["leader"])) - set(future.commands(parts["leader"]))
            case "try_course":
                assert run.events("log_truncated") or run.events("disk_replaced")
            case _:
                raise AssertionError(f"{name} is only for a visitor who has not acted")


@pytest.mark.slow
@pytest.mark.parametrize("seed", sweep(range(60), *TELLING_SEEDS))
def test_sentences_come_true_in_random_runs(seed):
    for run in random_moments(seed):
        screen = Screen(run.cluster)
        print(run.cluster.plan.actions[-1], screen.story, screen.proposal)
        check_story(run, screen)
        check_numbers(screen)
        check_proposal(run, screen)


def test_isolated_server_with_a_current_log_is_not_called_behind():
    run, leader = started()
    run.kill(["n1"])
    run.write(leader)
    run.wait(AGREEMENT_S)
    run.cluster.act("cut", "n2")
    run.kill([leader])
    run.cluster.act("start", "n1")
    assert Screen(run.cluster).story == {
        "older_log": {"able": ["n3", "n4"], "behind": ["n1"]},
        "cut_off": {"servers": ["n2"]},
    }


def test_wiped_servers_do_not_count_toward_a_commit():
    run, leader = started()
    for name in ("n1", "n2"):
        run.cluster.act("lose_disk", name)
    run.kill(["n3"])
    run.write(leader)
    run.wait(1.0)
    screen = Screen(run.cluster)
    assert screen.story["leader_alone"]["reached"] == 2
    assert "n2" in screen.story["no_vote"]["servers"]
    assert [screen.servers[name].role for name in ("n1", "n2", "n4")] == ["learner", "learner", "follower"]


def test_one_wiped_disk_before_the_first_entry_is_not_all_disks():
    playground = Playground(PlaygroundPlan())
    playground.act("lose_disk", "n1")
    assert list(Screen(playground).story) == ["no_leader"]


def test_leader_that_cannot_receive_is_told_why_it_is_alone():
    playground = Playground(PlaygroundPlan(experiment=read(find("leader-cannot-hear"))))
    playground.advance(1.6)
    assert list(Screen(playground).story) == ["leader_alone", "one_way"]


def test_leader_that_has_left_is_drawn_as_removed():
    playground = Playground(PlaygroundPlan(experiment=read(find("leader-removed"))))
    playground.advance(4.0)
    roles = Counter(state.role for state in Screen(playground).servers.values())
    assert roles == {"removed": 1, "leader": 1, "follower": 3}


def test_crashed_server_shows_what_its_disk_has_kept():
    run, leader = started()
    followers = run.others(leader)
    for name in followers:
        run.cluster.act("slow_disk", name)
    run.write(leader)
    run.wait(0.1)
    run.kill(followers)
    kept = [run.server(name).disk.log.last_index for name in followers]
    assert set(kept) == {1, 2}
    screen = Screen(run.cluster)
    assert [len(screen.servers[name].log) for name in followers] == kept


def test_proposals_follow_the_state_and_not_the_kinds_of_actions():
    run, leader = started()
    run.write(leader)
    run.wait(AGREEMENT_S)
    run.cluster.act("cut", leader)
    run.leader(other_than=leader)
    run.wait(AGREEMENT_S)
    assert list(Screen(run.cluster).proposal) == ["try_write"], "no entry would disappear"
    run.cluster.act("heal")
    run.wait(AGREEMENT_S)
    assert not Screen(run.cluster).proposal, "the visitor has seen no lost write"


def test_visitor_who_follows_the_proposals_sees_each_once():
    run, leader = started()
    for name in ("cut", "write"):
        run.cluster.act(name, leader)
    run.wait_for(lambda: "try_heal" in Screen(run.cluster).proposal)
    run.cluster.act("heal", leader)
    run.wait(AGREEMENT_S)
    names = [each.name for _, told in run.cluster.take_records().proposals for each in told]
    assert names == ["try_cut", "try_write", "try_wait", "try_heal", "try_course"]
