# shellcheck shell=bash
# Test tools from conda-forge, which Debian lacks or has only in old versions. Without micromamba these functions do
# nothing, and the tests that need the tools are skipped, which fails their suite.

# install_from_conda FOLDER PROGRAM PACKAGE...: installs the packages into the cache, unless the program is there.
install_from_conda() {
  local prefix="${XDG_CACHE_HOME:-$HOME/.cache}/baton/$1"
  [[ ! -x "$prefix/bin/$2" ]] && command -v micromamba >/dev/null || return 0
  micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "${@:3}" >&2 ||
    echo "Going on without ${*:3}." >&2
}

install_container_tools() {
  install_from_conda container-tools kube-apiserver docker-compose etcd kubernetes-client kubernetes-server
}

install_amqp_reference() {
  install_from_conda amqp-reference pytest rabbitmq-server=4.2 celery=5.6 pika pytest{,-timeout,-xdist}
}

# The client packages are tested on the current Node.js LTS and the newest Python, and on the oldest Node.js that they support.
install_client_runtimes() {
  install_from_conda newest-runtimes pytest nodejs=26 python=3.15 opentelemetry-sdk pytest{,-timeout,-xdist}
  install_from_conda oldest-node node nodejs=18.20
  install_from_conda sqlalchemy python3 python=3.13 sqlalchemy=2 greenlet psycopg psycopg2 asyncpg django
}

install_django() {
  install_from_conda django pytest django=6.0 psycopg pytest{,-timeout,-xdist}
}

# Web frameworks and other libraries that applications use with the Python package, and the oldest Django that it supports.
install_frameworks() {
  install_from_conda frameworks pytest python=3.13 django=6 flask flask-sqlalchemy sqlalchemy=2.1 greenlet fastapi uvicorn httpx \
    pydantic sentry-sdk psycopg eventlet gevent pytest{,-django,-timeout,-xdist}
  install_from_conda oldest-django pytest python=3.11 django=4.2 psycopg pytest{,-django}
}

# The version of Debian 13, which is stricter about TLS than that of Debian 12.
install_newer_libcurl() {
  install_from_conda libcurl curl curl=8.14
}

install_temporal() {
  install_from_conda temporal temporal temporalio-cli=1.7
}
