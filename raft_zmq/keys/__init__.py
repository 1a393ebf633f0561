"""CURVE keys for nodes and clients, and the directory that holds their secret."""
