"""Running a handler for a claim. The folder `worker` beside it gets the claims and keeps the processes."""
