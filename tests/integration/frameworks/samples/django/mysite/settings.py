"""What the tests change in the settings that `startproject` has generated. PGHOST and PGDATABASE name the database."""
import json
import os

from . import generated

globals().update({name: value for name, value in vars(generated).items() if name.isupper()})
INSTALLED_APPS = [*generated.INSTALLED_APPS, "shop"]
MIDDLEWARE = []
SILENCED_SYSTEM_CHECKS = ["admin.E408", "admin.E409", "admin.E410"]
EMAIL_BACKEND = "django.core.mail.backends.filebased.EmailBackend"
EMAIL_FILE_PATH = "mails"
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"], "USER": "admin",
                         **json.loads(os.environ.get("SHOP_CONNECTIONS", "{}"))}}
