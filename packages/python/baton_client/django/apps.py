"""Names the application, whose label would otherwise be `django`."""

from django.apps import AppConfig


class BatonConfig(AppConfig):  # type: ignore[misc]
    name = "baton_client.django"
    label = "baton_client"
