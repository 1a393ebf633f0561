"""The poller finds every message, although the descriptors of ZeroMQ sockets are edge-triggered."""

import signal
import socket
import threading
import time

import pytest
import zmq

from raft_zmq.transport import sockets
from raft_zmq.transport.poller import Poller


@pytest.fixture
def pair():
    """Over inproc, a message has arrived when `send` returns."""
    with zmq.Context() as context, context.socket(zmq.PAIR) as own, context.socket(zmq.PAIR) as other:
        own.linger = other.linger = 0
        own.bind("inproc://pair")
        other.connect("inproc://pair")
        yield own, other


def polling(*polled):
    poller = Poller()
    for each in polled:
        poller.register(each)
    return poller


def test_message_from_before_the_registration_is_found(pair):
    own, other = pair
    other.send(b"early")
    assert sockets.is_readable(own)  # this clears the signal
    assert polling(own).poll(0) == [own]


def test_each_message_after_an_empty_socket_is_signaled(pair):
    own, other = pair
    poller = polling(own)
    for _ in range(3):
        assert poller.poll(0) == []
        other.send(b"")
        assert poller.poll(0) == [own]
        own.recv()
        assert not sockets.is_readable(own)


def test_recheck_finds_a_message_without_a_signal_until_it_is_read(pair):
    own, other = pair
    poller = polling(own)
    assert poller.poll(0) == []
    other.send(b"first")
    other.send(b"second")
    own.recv()
    assert poller.poll(0) == []
    poller.recheck(own)
    assert poller.poll(1000) == poller.poll(1000) == [own]
    own.recv()
    assert poller.poll(0) == []


def test_plain_socket_is_found_and_unregistered_one_is_not(pair):
    own, other = pair
    reading, writing = socket.socketpair()
    with reading, writing:
        poller = polling(own, reading)
        poller.unregister(own)
        other.send(b"")
        writing.send(b"x")
        assert poller.poll(0) == [reading]


def test_message_that_arrives_during_a_pause_is_found_before_the_timeout_is_reported(pair):
    own, other = pair
    poller = polling(own)

    def pause(*_):
        other.send(b"read")
        time.sleep(1)

    previous = signal.signal(signal.SIGUSR1, pause)
    interruption = threading.Timer(0.05, signal.pthread_kill, [threading.get_ident(), signal.SIGUSR1])
    try:
        interruption.start()
        assert poller.poll(1000) == [own]
    finally:
        interruption.join()
        signal.signal(signal.SIGUSR1, previous)
