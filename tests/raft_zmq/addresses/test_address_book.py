"""Which address leads to a node: its newest report counts, and wrong addresses are passed over."""

from raft_zmq.addresses.book import CORRECTION_S, TRY_S, AddressBook
from raft_zmq.core.membership import Member
from raft_zmq.wire.frames import Contact


def book(*known: Contact, own: str = "own:1", settings: str = "settings:1") -> AddressBook:
    """The book of n1, whose settings and configuration have an address of n2."""
    made = AddressBook(Contact("n1", own), [Member("n2", settings)], known)
    made.use_members([Member("n1", "configured:1"), Member("n2", "configured:2")])
    return made


def places(made: AddressBook) -> list[str]:
    return [contact.peer_address for contact in made.choices("n2")]


def test_newest_report_counts():
    made = book()
    made.learn([Contact("n2", "new:1", number=5)])
    made.learn([Contact("n2", "old:1", number=4)])
    assert places(made) == ["new:1", "settings:1", "configured:2"]
    assert made.contact("n2").peer_address == "new:1"


def test_failed_addresses_are_tried_in_turn():
    made = book()
    tried = []
    for _ in range(3):
        tried.append((made.contact("n2").peer_address, made.try_s("n2")))
        made.failed("n2")
    assert tried == [("settings:1", TRY_S), ("configured:2", TRY_S), ("settings:1", 2 * TRY_S)]
    made.learn([Contact("n2", "new:1", number=1)])
    assert made.contact("n2").peer_address == "new:1"


def test_single_address_is_tried_forever():
    assert book(settings="configured:2").try_s("n2") == float("inf")


def test_each_start_has_a_higher_number():
    first = book()
    assert book(*first.contacts, own="moved:1").own == Contact("n1", "moved:1", number=first.own.number + 1)


def test_node_without_its_number_corrects_the_others():
    """It has lost its disk, so its first report is older than those that the others remember."""
    made = book()
    made.learn([Contact("n1", "before:1", number=7)])
    made.tick(0.0)
    assert made.own == Contact("n1", "own:1", number=8)


def test_two_nodes_with_one_name_correct_each_other_rarely():
    made = book()
    corrections = 0
    for millisecond in range(60_000):
        made.learn([Contact("n1", "twin:1", number=made.own.number + 1)])
        number = made.own.number
        made.tick(millisecond / 1000)
        corrections += made.own.number > number
    assert corrections == 6, f"after 0, 1, 3, 7, 15 and 31 times {CORRECTION_S:g} s"


def test_outdated_own_address_is_corrected_once():
    """Only by a node that knows the address but needs another one."""
    made = book(own="outdated:1")
    made.reached_at("early:1", 6000, contacts=[])
    assert made.own.peer_address == "outdated:1"
    made.reached_at("reached:1", 6000, made.contacts)
    assert made.own == Contact("n1", "reached:1", "reached:6000", 2)
    made.reached_at("forwarded:1", 6000, made.contacts)
    assert made.own.peer_address == "reached:1"


def test_confirmed_own_address_stays():
    """Another node on the same machine may use a loopback address."""
    confirmed, explicit = book(), AddressBook(Contact("n1", "own:1"), own_is_fixed=True)
    confirmed.reached_at("own:1", 6000, contacts=[])
    for made in (confirmed, explicit):
        made.reached_at("127.0.0.1:1", 6000, made.contacts)
        assert made.own.peer_address == "own:1"


def test_reports_of_removed_members_are_forgotten():
    made = book(Contact("n9", "removed:1", number=3))
    assert [contact.node_id for contact in made.contacts] == ["n1"]
