"""What scripts/bench_peers.sh, scripts/bench_scale.sh and scripts/failover.sh share: servers, measuring, results and their presentation."""
