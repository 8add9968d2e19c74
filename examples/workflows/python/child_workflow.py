"""A workflow runs other workflows as its children, and occupies no worker while it waits for them."""

from baton_client import App, current_job

app = App()


@app.workflow
def ship(parcel: str) -> str:
    job = current_job()
    label = job.step("label", lambda: f"label for {parcel}")
    job.sleep("pickup", "100ms")
    return label


@app.workflow
def fulfil(parcels: list[str]) -> list[str]:
    return current_job().gather("parcels", [ship.call(parcel) for parcel in parcels])


if __name__ == "__main__":
    print(fulfil.send(["books", "lamp"]).result())
