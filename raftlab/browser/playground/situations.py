"""Cluster states, each with a question about what happens next. The answer comes from running a copy of the cluster.

The web page asks the questions in `COURSE`, in order. `raftlab questions` samples from `SHEET` for each student.
"""

from collections.abc import Iterator, Sequence

from raftlab.base.texts import Text
from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.browser.playground.recording import Playground
from raftlab.browser.playground.run import AGREEMENT_S, ELECTION_S, STEP_S, QuestionRun

LATER_S = 2.0  # "two seconds later" in the questions
YES, NO = Text("yes"), Text("no")


class QuizQuestion:
    """Drives a cluster into a state. Placeholders in the messages are filled in from `parts`."""

    know = ""  # background for a student who is new to Raft
    ask = ""
    why = ""  # the rule behind the answer
    many = False  # whether several choices can be right
    servers = 5

    def __init__(self, run: QuestionRun) -> None:
        """Prepare the question in `run`, which has just started."""
        self.run = run
        self.parts: dict[str, str] = {}
        self.prepare()

    @classmethod
    def for_course(cls) -> QuizQuestion:
        """The question with the built-in Raft, which is deterministic."""
        return cls(QuestionRun(Playground(PlaygroundPlan(servers=cls.servers))))

    def prepare(self) -> None:
        """Drive the cluster into the state that the question is about."""
        self.run.elect()

    def choices(self) -> Sequence[str]:
        return self.run.running()

    def answer_from(self, copy: QuestionRun) -> list[str]:
        """Run the copy forward, and return the answer."""
        raise NotImplementedError

    def answer(self) -> list[str]:
        """What happens next."""
        return self.answer_from(self.run.copy())

    def show(self) -> Iterator[float]:
        """Play out the outcome after the answer. Yields how many seconds to let the cluster run."""
        yield from ()


# -- elections ---------------------------------------------------------------------------------------------------------


class FirstLeader(QuizQuestion):
    """Asks which server becomes the leader when nobody has voted yet."""

    know = (
        "A single copy of the data is lost with its server, and two copies can disagree with no way to tell which is "
        "right. So Raft keeps the same log on several servers and lets a majority decide. One server, the leader, "
        "receives commands and replicates them to the others. A server that hears from no leader before its election "
        "timer expires requests votes."
    )
    ask = "Five servers have just started. The rings show their election timers. Which server becomes the leader?"
    why = (
        "The first server to time out requests votes, and the others have not voted yet. Randomized timeouts make it "
        "rare for two servers to start at once (§5.2)."
    )

    def prepare(self) -> None:
        self.run.wait(0.1)

    def answer_from(self, copy: QuestionRun) -> list[str]:
        return [copy.leader()]


class Votes(QuizQuestion):
    """Asks how many votes the next leader needs after the leader fails."""

    know = (
        "Each election starts a new term, a number that only increases. Each server votes for at most one candidate "
        "per term."
    )
    ask = "The leader has failed. How many votes does the next leader need, including its own?"
    why = (
        "More than half of all five servers, not of the four that are running. Any two majorities share a server, so a "
        "term never has two leaders (§5.2)."
    )

    def prepare(self) -> None:
        self.run.kill([self.run.elect()])

    def choices(self) -> Sequence[str]:
        return "1", "2", "3", "4", "5"

    def answer_from(self, copy: QuestionRun) -> list[str]:
        copy.leader()
        return [str(len(copy.events("became_leader")[-1][1]["votes"]))]


class FourthServer(Votes):
    """Asks how many votes the next leader needs in a cluster that has grown to four servers."""

    know = (
        "The membership can change while the cluster is running. A new server receives the log before it gets a vote."
    )
    ask = (
        "A fourth server has joined a cluster of three. Then the leader fails. How many votes does the next leader "
        "need?"
    )
    why = (
        "More than half of four is three, so four servers tolerate only one failure, just like three. That is why "
        "clusters have an odd number of servers (§6)."
    )
    servers = 3

    def prepare(self) -> None:
        leader = self.run.elect()
        self.run.cluster.act("add")
        self.run.wait_for(lambda: len(self.run.server(leader).core.status().membership.voters) == 4)
        self.run.wait(AGREEMENT_S)
        self.run.kill([leader])

    def choices(self) -> Sequence[str]:
        return "1", "2", "3", "4"


class ShorterLogs(QuizQuestion):
    """Base class for questions about an election in which some servers have shorter logs.

    Some servers were partitioned while the leader received commands. Then it fails, and the partition heals.
    """

    def prepare(self) -> None:
        run = self.run
        leader = run.elect()
        others = run.others(leader)
        behind = run.choose(2, 1)
        run.cut(leader, others[:behind])
        run.write(leader)
        run.wait(ELECTION_S / 2)
        if run.choose(False, True):
            run.cut(leader, others[behind : behind + 1])
            run.write(leader)
            run.wait(ELECTION_S / 2)
        run.kill([leader])
        run.cluster.act("heal")
        self.parts = {"failed": leader}


class WhoCanWin(ShorterLogs):
    """Asks which servers can win the election. Only those that have all committed entries can."""

    know = (
        "A server rejects a candidate whose log is less up-to-date than its own. The log whose last entry has the "
        "higher term is more up-to-date; if the terms are equal, the longer one is."
    )
    ask = "{failed} has failed permanently. Look at the logs: which servers can win the next election?"
    why = (
        "Every committed entry is on a majority, and a candidate needs votes from a majority. So at least one voter "
        "has the entry and rejects candidates that lack it. Every new leader therefore has all committed entries "
        "(§5.4.1)."
    )
    many = True

    def answer_from(self, copy: QuestionRun) -> list[str]:
        return [name for name in copy.running() if copy.can_win(name)]


class WhoVotes(ShorterLogs):
    """Asks which servers vote for a given candidate when some have shorter logs."""

    ask = "{failed} has failed, and {candidate} is the first to time out. Which servers vote for it in this election?"
    why = (
        "A server votes for a candidate if it has not voted for another one in this term, and if the candidate's log "
        "is at least as up-to-date as its own (§5.2, §5.4.1). A candidate votes for itself."
    )

    def prepare(self) -> None:
        super().prepare()
        self.parts["candidate"] = self.run.choose(*self.run.running())

    def answer_from(self, copy: QuestionRun) -> list[str]:
        candidate = self.parts["candidate"]
        copy.end_timer(candidate)
        copy.wait(ELECTION_S)
        vote = {"candidate_id": candidate, "term": copy.server(candidate).core.status().term}
        voters = {place for place, event in copy.events("vote_granted") if vote.items() <= event.items()}
        return sorted({candidate, *voters})


# -- commitment --------------------------------------------------------------------------------------------------------


class IsCommitted(QuizQuestion):
    """Asks whether a leader that can reach only some servers will commit a command."""

    ask = "{leader} has just added {command} to its log. Will {leader} commit it if the network stays as it is?"
    why = "An entry is committed when a majority of all servers, including the leader, has stored it (§5.3)."

    def prepare(self) -> None:
        leader = self.run.elect()
        self.separate(leader)
        self.run.write(leader)
        self.parts = {"leader": leader, "command": self.run.commands(leader)[-1]}

    def separate(self, leader: str) -> None:
        """Cut the leader off from some of the other servers."""
        self.run.cut(leader, self.run.others(leader)[: self.run.choose(1, 2, 3)])

    def choices(self) -> Sequence[str]:
        return YES, NO

    def answer_from(self, copy: QuestionRun) -> list[str]:
        """Run the copy forward, and answer whether the leader commits its last entry.

        Only a commit as the leader counts. Its successor may commit the entry later, or replace it.
        """
        name = self.parts["leader"]
        leader = copy.server(name).core
        index = leader.log.last_index
        until_s = copy.cluster.now_s + AGREEMENT_S

        while copy.leads(name) and copy.cluster.now_s < until_s:
            if leader.status().commit_index >= index:
                return [YES]
            copy.wait(STEP_S)
        return [NO]


class TwoDown(IsCommitted):
    """Asks whether a command is committed while a minority is down."""

    know = (
        "The leader appends each command to its log as an entry and replicates it. An entry is committed when a "
        "majority of all servers has it. Only then does the client get its response."
    )
    ask = "Two of five servers are down. The leader has just received the command {command}. Will it be committed?"
    why = (
        "The leader and two followers have the entry, which makes three of five. Two servers can be slow or down "
        "without clients noticing (§5.3)."
    )

    def separate(self, leader: str) -> None:
        self.run.kill(self.run.others(leader)[:2])


class LeaderAlone(IsCommitted):
    """Asks whether an isolated leader commits a command."""

    know = "A server cannot tell whether the others have failed or the network is partitioned."
    ask = (
        "The leader is isolated from all other servers, but a client can still reach it and writes {command}. Will "
        "{command} be committed?"
    )
    why = (
        "One server out of five is not a majority, and the rule exists for good reason: the other four can elect a "
        "new leader that has never seen {command}. A leader that committed {command} alone would acknowledge a "
        "write that the cluster then loses (§5.3)."
    )

    def separate(self, leader: str) -> None:
        self.run.cluster.act("cut", leader)


class MayBeLost(QuizQuestion):
    """Asks which commands may be lost if a leader fails after replicating them to only some servers."""

    ask = (
        "{failed} has failed permanently. Which of the commands in its log could be lost, depending on who wins the "
        "next election?"
    )
    why = (
        "A command is safe if it is on every server that could win the election. This holds for every committed "
        "entry (§5.4), and for entries stored on a majority."
    )

    def prepare(self) -> None:
        run = self.run
        leader = run.elect()
        others = run.others(leader)
        first, second = run.choose(
            (0, 1), (0, 2), (0, 3), (1, 2), (1, 3), (2, 3)
        )  # followers that receive each command
        for reached in (second, first):
            run.cut(leader, others[reached:])
            run.write(leader)
            run.wait(ELECTION_S / 2)
        run.kill([leader])
        run.cluster.act("heal")
        self.parts = {"failed": leader}

    def answer_from(self, copy: QuestionRun) -> list[str]:
        kept = [copy.commands(name) for name in copy.running() if copy.can_win(name)]
        return [text for text in copy.commands(self.parts["failed"]) if not all(text in each for each in kept)]


# -- two leaders -------------------------------------------------------------------------------------------------------


class TwoLeaders(QuizQuestion):
    """Asks how many servers believe that they lead when the leader is on the smaller side of a partition."""

    know = "A leader learns of a newer term only from a message."
    ask = (
        "The leader and one follower are partitioned from the other three. Two seconds later, how many servers believe "
        "they are the leader?"
    )
    why = (
        "The three servers in the majority elect a new leader without the old leader's knowledge. Only the new "
        "leader can commit entries, because the old one can reach only two of the five servers (§5.2, §5.3)."
    )

    def prepare(self) -> None:
        leader = self.run.elect()
        friend, *others = self.run.others(leader)
        self.run.cut(leader, others)
        self.run.cut(friend, others)

    def choices(self) -> Sequence[str]:
        return "0", "1", "2"

    def answer_from(self, copy: QuestionRun) -> list[str]:
        copy.wait(LATER_S)
        return [str(sum(map(copy.leads, copy.running())))]


class ThreeDown(TwoLeaders):
    """Asks how many leaders there are after a majority has failed."""

    know = "A server that fails keeps its log on disk and still counts as a member."
    ask = "Three of five servers are down. How many leaders are there two seconds later?"
    why = (
        "Two servers cannot provide the three votes a leader needs. The cluster is unavailable, but loses no data. "
        "It resumes as soon as a third server restarts (§5.2)."
    )

    def prepare(self) -> None:
        leader = self.run.elect()
        self.run.kill([leader, *self.run.others(leader)[:2]])

    def show(self) -> Iterator[float]:
        yield LATER_S
        self.run.cluster.act(
            "start", next(name for name in self.run.cluster.world.servers if not self.run.server(name).up)
        )


class TwoLogs(QuizQuestion):
    """Asks which commands an old leader ends up with, when its unreplicated ones conflict with the new leader's."""

    know = (
        "{old} was the leader of term 1, was isolated, and received {lost}. The others elected a new leader, which "
        "received {kept}. The two logs differ from entry 2 on."
    )
    ask = "{old} is still isolated. Which commands are in its log after the partition heals?"
    why = (
        "{lost} was never committed, so nobody relies on it. {old} learns of the newer term, becomes a follower, and "
        "overwrites the entries that conflict with the new leader's log (§5.3)."
    )

    def prepare(self) -> None:
        run = self.run
        old = run.elect()
        run.write(old, run.choose(0, 1))  # replicated to all servers
        run.wait(AGREEMENT_S)
        run.cluster.act("cut", old)
        run.write(old, run.choose(1, 2, 3))
        new = run.leader(other_than=old)
        run.write(new, run.choose(1, 2))
        run.wait(AGREEMENT_S)
        self.parts = {"old": old, "lost": run.commands(old)[-1], "kept": run.commands(new)[-1]}

    def choices(self) -> Sequence[str]:
        return self.parts["lost"], self.parts["kept"], Text("both")

    def answer_from(self, copy: QuestionRun) -> list[str]:
        copy.cluster.act("heal")
        copy.wait(2 * AGREEMENT_S)
        return copy.commands(self.parts["old"])

    def show(self) -> Iterator[float]:
        self.run.cluster.act("heal")
        yield from ()


class OldRead(TwoLogs):
    """Asks what an isolated old leader responds to a read."""

    know = "{old} is isolated. The others have elected a new leader, and clients write to it."
    ask = "{old} still believes it is the leader. A client asks it for the value of x. What does it return?"
    why = (
        "Another server may have become leader and changed x. To avoid a stale read, a leader first confirms its "
        "leadership with a majority (§8)."
    )

    def choices(self) -> Sequence[str]:
        return Text("its value of x"), Text("nothing")

    def answer_from(self, copy: QuestionRun) -> list[str]:
        copy.cluster.act("read", self.parts["old"])
        copy.wait(AGREEMENT_S)
        names = {name for _, _, name, _ in copy.cluster.take_records().events}
        return [self.choices()["read_answered" not in names]]

    def show(self) -> Iterator[float]:
        yield ELECTION_S
        self.run.cluster.act("read", self.parts["old"])
        yield LATER_S
        self.run.cluster.act("heal")


# -- Figure 8 ----------------------------------------------------------------------------------------------------------


class Figure8(QuizQuestion):
    """Figure 8 (c): n1 is leader in term 3 and replicates entry 2, from term 1, to a majority."""

    know = (
        "n1 and n5 have taken turns as leader. n1 wrote entry 2 in term 1, and only n2 received it before n1 failed. "
        "n5 wrote a different entry 2 in term 2 and failed too. Now n1 is the leader again, in term 3, and has "
        "replicated its old entry 2 to a majority. Its new entry 3 has reached only n2."
    )
    ask = "Then n1 fails, and n5 is the first to request votes. What happens to entry 2, which is on a majority?"
    why = (
        "n5's last entry is from term 2, while n3's and n4's are from term 1, so both vote for n5: three votes "
        "of five. It overwrites entry 2 everywhere. If n1 had counted the replicas and committed the entry, a "
        "committed entry would now be lost (§5.4.2, Figure 8)."
    )

    def prepare(self) -> None:
        run, act = self.run, self.run.cluster.act
        act("time_out", "n1")
        run.wait_for(lambda: run.leads("n1"))
        run.wait(AGREEMENT_S / 2)
        for name in ("n1", "n2"):
            run.cut(name, ("n3", "n4", "n5"))
        act("write", "n1")
        run.wait_for(lambda: run.server("n2").core.log.last_index == 2)
        act("kill", "n1")
        act("time_out", "n5")
        run.wait_for(lambda: run.leads("n5"))
        act("cut", "n5")
        act("kill", "n5")
        act("start", "n1")
        for name in ("n2", "n3", "n4"):
            act("heal", "n1", name)
        self.win_next_term(run, "n1")
        run.wait_for(lambda: run.server("n3").core.log.term_at(2) == 1)

    @staticmethod
    def win_next_term(run: QuestionRun, name: str) -> None:
        """Time out twice, because the others have already voted in the first term that a restarted server tries."""
        run.end_timer(name)
        run.end_timer(name)

    def let_n5_win(self, run: QuestionRun) -> None:
        """Kill n1, heal the network, and restart n5 so that it times out first."""
        run.cluster.act("kill", "n1")
        run.cluster.act("heal")
        run.cluster.act("start", "n5")
        self.win_next_term(run, "n5")

    def choices(self) -> Sequence[str]:
        return Text("it stays"), Text("it is replaced")

    def answer_from(self, copy: QuestionRun) -> list[str]:
        self.let_n5_win(copy)
        copy.wait(2 * AGREEMENT_S)
        return [self.choices()[copy.server("n2").core.log.term_at(2) != 1]]

    def show(self) -> Iterator[float]:
        self.let_n5_win(self.run)
        yield from ()


class Figure8Safe(Figure8):
    """Figure 8 (e): n1's first entry from term 3 is also on a majority."""

    know = "The same situation, but n1 has more time: it also replicates entry 3, from its own term 3, to a majority."
    ask = "Then n1 fails, and n5 is the first to request votes. Can it win?"
    why = (
        "A majority now has an entry from term 3, which is more up-to-date than n5's log, and rejects n5. So "
        "entry 3 cannot be lost, and neither can entry 2 before it. That is the rule: a leader counts replicas only "
        "for entries from its own term, and committing one of them commits all earlier entries (§5.4.2)."
    )

    def prepare(self) -> None:
        super().prepare()
        self.run.wait_for(lambda: self.run.server("n3").core.log.last_term == 3)

    def choices(self) -> Sequence[str]:
        return YES, NO

    def answer_from(self, copy: QuestionRun) -> list[str]:
        self.let_n5_win(copy)
        copy.wait(ELECTION_S)
        return [YES if copy.leads("n5") else NO]


COURSE: tuple[type[QuizQuestion], ...] = (
    FirstLeader, Votes, TwoDown, LeaderAlone, TwoLeaders, TwoLogs, WhoCanWin, ThreeDown, OldRead, Figure8, Figure8Safe,
    FourthServer,
)  # fmt: skip
SHEET: tuple[type[QuizQuestion], ...] = (WhoCanWin, WhoVotes, IsCommitted, TwoLogs, MayBeLost)
