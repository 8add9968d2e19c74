"""The usual entry point of a Django project."""
import os
import sys

from django.core.management import execute_from_command_line

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")
sys.is_prepared = True  # As django-configurations installs its importer.
sys.exit(execute_from_command_line())
