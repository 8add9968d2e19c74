"""A task of another back end, in a module that only the option `imports` names."""
from django.tasks import task


@task(backend="immediate")
def report():
    return "reported"
