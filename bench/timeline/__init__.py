"""The parts of scripts/timeline.sh."""
