"""A Django application that uses Baton."""
