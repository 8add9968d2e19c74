"""Starts and watches real clusters for tests, benchmarks and demonstrations. Begin with cluster.py."""
