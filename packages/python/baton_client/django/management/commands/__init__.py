"""The commands that the package adds to `manage.py`."""
