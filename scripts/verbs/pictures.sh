# shellcheck shell=bash
# Makes every screenshot in the docs again, from a demonstration cluster of its own. Takes about two minutes.
#
#   BATON_BIN   a folder of binaries to use instead of building

[[ $# == 0 ]] || usage_error "this command takes no arguments"
install_packages pictures
use_release_binaries

scratch="$(mktemp -d)"
export BATON_DEMO_DIR="$scratch/demo" BATON_DEMO_PORT=0 BATON_DEMO_SECONDS=20
trap 'scripts/demo.sh stop; rm -r "$scratch"' EXIT
scripts/demo.sh start
eval "$(scripts/demo.sh env)"
tests/integration/page/run.py pictures "${API%/api/v1}"
pngquant --force --ext .png --strip --nofs 128 docs/page.png docs/guides/tutorial/*.png
