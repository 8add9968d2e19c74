"""An application's tests with FastAPI's test client, which runs the application in another thread."""
import httpx
import pytest
from fastapi.testclient import TestClient
from shop import app, web


def test_with_the_test_client():
    with TestClient(web) as client, app.testing() as recorder:
        run = app.run(client.post("/welcome", json={"name": "Ada"}).json()["task"])
        recorder.drain()
        assert run.status() == "SUCCESS"


@pytest.mark.anyio
async def test_in_an_event_loop():
    async with httpx.AsyncClient(transport=httpx.ASGITransport(web), base_url="http://127.0.0.1") as client:
        with app.testing() as recorder:
            run = app.run((await client.post("/welcome", json={"name": "Ada"})).json()["task"])
            await recorder.drain_async()
            assert await run.result_async() is None
