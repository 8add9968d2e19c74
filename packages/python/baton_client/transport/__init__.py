"""Reaching the managers: addresses, connections, and repeating a request."""
