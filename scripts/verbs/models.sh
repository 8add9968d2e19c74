# shellcheck shell=bash
# Checks the models of docs/internals/models: each must hold, and each mistake planted in one must be found.
#
#   scripts/dev models [--quick | --full] [MODEL]
#
# Installs spin and gcc if they are missing. Ends with a table and one line that sums up. --quick takes the smallest bounds;
# --full adds the largest configurations (up to 9 GB, and an hour). Exit 1 if anything is not as expected.

install_packages models
exec tests/integration/models/check_models.py "$@"
