"""What the nodes ask of the scheduler. Only the tests on kind can see where it puts them."""

from tests.chart.conftest import pod_spec

MACHINE = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


def weights_against_sharing(nodes):
    """The weight with which the nodes avoid each other, by topology key."""
    terms = pod_spec(nodes)["affinity"]["podAntiAffinity"][PREFERRED]
    return {
        term["podAffinityTerm"]["topologyKey"]: term["weight"]
        for term in terms
        if term["podAffinityTerm"]["labelSelector"] == nodes["spec"]["selector"]
    }


def test_default_constraints_need_no_zone_label(render):
    """The scheduler ignores all constraints on a machine that lacks the label of one."""
    constraints = pod_spec(render()["StatefulSet", "raft"])["topologySpreadConstraints"]

    assert [constraint["topologyKey"] for constraint in constraints] == [MACHINE]


def test_nodes_avoid_a_shared_machine_more_than_a_shared_zone(render):
    weights = weights_against_sharing(render()["StatefulSet", "raft"])

    assert weights[MACHINE] >= 2 * weights[ZONE] > 0


def test_nodes_may_share_a_machine(render):
    pod = pod_spec(render()["StatefulSet", "raft"])

    assert {constraint["whenUnsatisfiable"] for constraint in pod["topologySpreadConstraints"]} == {"ScheduleAnyway"}
    assert REQUIRED not in pod["affinity"]["podAntiAffinity"]


def test_users_affinity_applies_beside_the_default(render):
    database = {"topologyKey": MACHINE, "labelSelector": {"matchLabels": {"app": "database"}}}
    preference = {"weight": 7, "podAffinityTerm": database}
    ssd = {REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": [{"key": "ssd", "operator": "Exists"}]}]}}
    default = pod_spec(render()["StatefulSet", "raft"])["affinity"]["podAntiAffinity"][PREFERRED]

    given = {"nodeAffinity": ssd, "podAntiAffinity": {REQUIRED: [database], PREFERRED: [preference]}}
    affinity = pod_spec(render({"affinity": given})["StatefulSet", "raft"])["affinity"]

    assert affinity == given | {"podAntiAffinity": {REQUIRED: [database], PREFERRED: [preference, *default]}}


def test_users_constraints_replace_the_spreading_by_zone(render):
    rack = {"maxSkew": 1, "topologyKey": "rack", "whenUnsatisfiable": "ScheduleAnyway"}

    nodes = render({"topologySpreadConstraints": [rack]})["StatefulSet", "raft"]

    assert list(weights_against_sharing(nodes)) == [MACHINE]
