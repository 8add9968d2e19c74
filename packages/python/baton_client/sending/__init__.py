"""Sending tasks and following them: calls, runs, the outbox and schedules."""
