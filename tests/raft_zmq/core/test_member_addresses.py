"""The hosts and ports that a configuration may contain."""

import pytest

from raft_zmq.core.membership import is_host, is_port


@pytest.mark.parametrize("host", ["n", "raft-0.raft.svc.", "10.0.0.1", "::1", "[::1]", "[fe80::1]"])
def test_a_host_is_a_name_or_an_ip_address(host):
    assert is_host(host)


@pytest.mark.parametrize("text", ["", "-a", "a b", "*", "[a]", "[::1", "x::1]", "[::1x", "a:1"])
def test_other_text_is_no_host(text):
    assert not is_host(text)


@pytest.mark.parametrize("port", ["1", "7000", "65535"])
def test_a_port_is_a_number_of_16_bits(port):
    assert is_port(port)


@pytest.mark.parametrize("text", ["", "0", "65536", "-1", "+1", "1_0", "000001", "\N{ARABIC-INDIC DIGIT ONE}"])
def test_other_text_is_no_port(text):
    assert not is_port(text)
