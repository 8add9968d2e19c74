"""What scripts/bench_peers.sh and scripts/bench_scale.sh share: servers, measuring, results and their presentation."""
