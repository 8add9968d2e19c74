"""Steps, waits and gathers, and the job through which a handler uses them."""
