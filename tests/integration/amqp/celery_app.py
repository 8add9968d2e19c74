"""A Celery project that knows nothing of its broker but the address."""
import os
import ssl

from celery import Celery
from celery.exceptions import Reject

app = Celery("project", broker=os.environ["BROKER"], backend="rpc://")
app.conf.update(task_acks_late=True, worker_prefetch_multiplier=1, task_routes={"celery_app.elsewhere": "other"},
                broker_transport_options={"confirm_publish": True})
if os.environ.get("QUEUE_TYPE") == "quorum":  # Countdowns then wait in a chain of queues with dead letters.
    app.conf.update(task_default_queue_type="quorum", task_default_queue="quorum", task_default_exchange_type="topic")
if "CELERY_EXCLUSIVE" in os.environ:
    app.conf.update(control_queue_exclusive=True, event_queue_exclusive=True)
if "CELERY_DEFAULTS" in os.environ:
    app.conf.update(task_acks_late=False, worker_prefetch_multiplier=4, broker_transport_options={})
if "BROKER_CA" in os.environ:
    app.conf.broker_use_ssl = {"ca_certs": os.environ["BROKER_CA"], "cert_reqs": ssl.CERT_REQUIRED}


@app.task
def add(a: int, b: int) -> int:
    return a + b


@app.task
def elsewhere() -> str:
    return "other"


@app.task(bind=True)
def third_time_lucky(self, countdown: float = 0.05) -> int:
    if self.request.retries < 2:
        raise self.retry(countdown=countdown)
    return self.request.retries


@app.task(bind=True)
def rejects_once(self) -> bool:
    if not self.request.delivery_info["redelivered"]:
        raise Reject(requeue=True)
    return True
