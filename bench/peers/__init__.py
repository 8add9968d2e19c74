"""What scripts/bench_{peers,scale,topics}.sh and scripts/failover.sh share: servers, measuring, results and their presentation."""
