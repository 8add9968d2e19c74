"""Runs a case at Baton and at RabbitMQ 4.2, which shows that the case asks for what RabbitMQ does."""
import pytest

from tests.harness.cluster import Cluster
from tests.integration.amqp.doors import channel_at
from tests.integration.amqp.rabbitmq import rabbitmq, url_of

BATON = ["three_managers", pytest.param("one_manager", marks=pytest.mark.slow)]
RABBITMQ = [pytest.param("rabbitmq", marks=pytest.mark.slow)]


def pytest_generate_tests(metafunc):
    if "urls" in metafunc.fixturenames:
        is_stricter = metafunc.definition.get_closest_marker("stricter_than_rabbitmq")
        metafunc.parametrize("urls", BATON if is_stricter else BATON + RABBITMQ, indirect=True)


@pytest.fixture(scope="session")
def rabbitmq_url():
    with rabbitmq() as server:
        yield url_of(server)


@pytest.fixture(scope="module")
def urls(request):
    """Three addresses of one broker. They differ if it has three managers."""
    if request.param == "rabbitmq":
        yield [request.getfixturevalue("rabbitmq_url")] * 3
    else:
        size = 3 if request.param == "three_managers" else 1
        with Cluster(managers=size, copies=size, amqp=True) as cluster:
            yield [cluster.amqp_url(number % size) for number in range(3)]


def channel_fixture(number):
    @pytest.fixture
    def channel(urls):
        with channel_at(urls[number]) as opened:
            yield opened
    return channel


# Channels with confirms, each at another address. A case takes `here` and `there`, or `a`, `b` and `c`.
here, there = map(channel_fixture, range(2))
a, b, c = map(channel_fixture, range(3))
