"""An application named SHOP_APP, whose tasks have the options in SHOP_TASKS. timed.mjs is the same."""
import json
import os

from baton_client import App, current_job

app = App(name=os.environ["SHOP_APP"])


def scheduled_for():
    time = current_job().scheduled_for
    return time and time.isoformat()


for name, options in json.loads(os.environ["SHOP_TASKS"]).items():
    app.task(name=name, queue=os.environ["SHOP_QUEUE"], **options)(scheduled_for)
