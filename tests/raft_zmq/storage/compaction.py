"""What a node and its worker do after a snapshot, in one step."""


def compact(storage, first_index_to_keep, sending=()):
    storage.stop_sending(sending)
    storage.retire(first_index_to_keep)
    storage.wal.compact(0)
