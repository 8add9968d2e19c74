"""Sends and waits in green threads of the library that the argument names, as a web server with such workers does."""
import sys

if sys.argv[1] == "eventlet":
    import eventlet
    eventlet.monkey_patch()
    pool = eventlet.GreenPool()
else:
    import gevent.monkey
    gevent.monkey.patch_all()
    import gevent.pool
    pool = gevent.pool.Pool()

from shop import double


def send_and_wait(number):
    return double.send(number).result(timeout=120)


print("results:", list(pool.imap(send_and_wait, range(10))))
