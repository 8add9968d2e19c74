"""The benchmarks. `scripts/dev bench` lists and runs them."""
