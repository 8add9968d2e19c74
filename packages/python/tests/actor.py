"""The one task of the cases in strict_cases.json, which does what its argument says."""

import os

from baton_client import App, BatonError, GiveUp, current_job

app = App()


@app.task(name="act", queue=os.environ["SAMPLE_QUEUE"])
def act(role):
    job = current_job()
    with open(os.environ["ACTOR_JOURNAL"], "a") as journal:
        journal.write(f"{role['name']}\n")
    job.log(f"{role['name']} runs")
    job.progress(50, "half")
    for child in role.get("children", ()):
        options = dict(child.get("options", {}))
        with_completion = options.pop("with_completion", False)
        job.spawn(act.options(**options).call(child), with_completion=with_completion)
    try:
        app.send_many(act.options(parent=job, with_completion=True).call({}) for _ in range(role.get("brood", 0)))
    except BatonError as error:
        raise GiveUp(error.code) from None
    if "cancels_itself" in role:
        app.run(job.id).cancel()
    if "sleep" in role:
        job.sleep("nap", role["sleep"])
    if "waits" in role:
        job.wait(role["waits"])
    if "give_up" in role:
        raise GiveUp("no")
    if job.failures < role.get("failures", 0):
        raise ValueError("not yet")
    return role["name"]
