"""The test passes the addresses in BATON_URL and SHOP_DATABASE_HOST."""
import os


def baton(queues, **options):
    return {"BACKEND": "baton_client.django.Backend", "QUEUES": queues, "OPTIONS": {"imports": ["shop.reports"], **options}}


DEBUG = "SHOP_DEBUG" in os.environ
SECRET_KEY = "test"
ALLOWED_HOSTS = ["testserver"]
ROOT_URLCONF = "shop.urls"
TIME_ZONE = "Europe/Berlin"
INSTALLED_APPS = ["baton_client.django", "shop"]
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "web", "PASSWORD": "web",
                         "HOST": os.environ["SHOP_DATABASE_HOST"], "ATOMIC_REQUESTS": True,
                         "CONN_MAX_AGE": None, "CONN_HEALTH_CHECKS": True},
             "lite": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}}
TASKS = {"default": baton(["default", "forgetful"]),
         "retrying": baton(["default"], attempts=3, backoff=0),
         "hasty": baton(["default"], timeout="1s"),
         "nightly": baton(["nightly"], attempts=2, backoff=0, timeout="500ms", max_expiries=1),
         "impatient": baton(["default", "short"], attempts=2, send_timeout=2),
         "anywhere": baton([]),
         "outbox": baton([], outbox="default"),
         "immediate": {"BACKEND": "django.tasks.backends.immediate.ImmediateBackend"}}
