"""Baton's tests. docs/internals/testing.md describes them."""
