"""What only the steps of an `app.task` have: the checkpoint of release 0.4.0, copies of errors, and one wait at a time."""
