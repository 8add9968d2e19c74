# shellcheck shell=bash
# Makes the screenshots in the docs again, from clusters of its own.
#
#   scripts/dev pictures [shop | tutorial]
#
#   shop        only the README's picture, from examples/shop; takes about five minutes
#   tutorial    only the tutorial's pictures, from the demonstration; takes about two minutes
#   BATON_BIN   a folder of binaries to use instead of building

[[ "$*" =~ ^(shop|tutorial|)$ ]] || usage_error "name shop, tutorial or nothing"
install_packages pictures
use_release_binaries
scratch="$(mktemp -d)"
trap 'rm -r "$scratch"' EXIT

shrink() { pngquant --force --ext .png --strip --nofs 128 "$@"; }

picture_of_shop() (
  use_shop
  examples/shop/run.py --any-ports >"$scratch/shop" &
  shop=$!
  trap 'kill "$shop"; wait "$shop"' EXIT
  until page="$(grep -soP "^Baton's page: +\K\S+" "$scratch/shop")"; do
    kill -0 "$shop"
    sleep 1
  done
  tests/integration/page/run.py pictures shop "$page"
  shrink docs/page.png
)

pictures_of_tutorial() (
  export BATON_DEMO_DIR="$scratch/demo" BATON_DEMO_PORT=0 BATON_DEMO_SECONDS=20
  trap 'scripts/demo.sh stop' EXIT
  scripts/demo.sh start
  eval "$(scripts/demo.sh env)"
  tests/integration/page/run.py pictures tutorial "${API%/api/v1}"
  shrink docs/guides/tutorial/*.png
)

[[ "$*" == tutorial ]] || picture_of_shop
[[ "$*" == shop ]] || pictures_of_tutorial
