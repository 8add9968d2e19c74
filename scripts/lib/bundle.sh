# shellcheck shell=bash
# Collects the shared libraries of the programs, for the archive and for the container image.

# libraries_of BUILD: prints the libraries that the three programs need. `baton` loads libpq and libcurl itself.
libraries_of() {
  local libpq libcurl
  libpq="$(dpkg -L libpq5 | grep '/libpq\.so\.5$')"
  libcurl="${libpq%/*}/libcurl.so.4" # The name of its package differs between releases of Debian.
  printf '%s\n' "$libpq" "$libcurl"
  ldd "$1"/bin/baton{,-center,-manager} "$libpq" "$libcurl" | awk '$2 == "=>" { print $3 }' | sort -u
}

# copy_libraries FOLDER LIBRARY...: copies them into FOLDER/lib, and their licenses and Baton's into FOLDER/licenses.
# Baton's file also covers GCC's libraries, which may belong to no package.
copy_libraries() {
  local library package patterns=()
  mkdir -p "$1"/{lib,licenses}
  cp -L "${@:2}" "$1/lib/"
  for library in "${@:2}"; do patterns+=("*/$(basename "$(realpath "$library")")"); done
  for package in $(dpkg -S "${patterns[@]}" 2>/dev/null | sed '/^diversion /d; s/[:,].*//' | sort -u); do
    cp "/usr/share/doc/$package/copyright" "$1/licenses/$package" || true # A slim system has dropped some.
  done
  cp "$baton_copyright" "$1/licenses/baton"
}
baton_copyright="$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../deploy/debian/copyright")"

# copy_program FROM TO FOLDER [FLAG OF PATCHELF...]: the copy is stripped, and looks for its libraries in FOLDER first.
copy_program() {
  strip -o "$2" "$1"
  # Unlike RUNPATH, RPATH also holds for what the libraries need.
  patchelf --force-rpath --set-rpath "$3" "${@:4}" "$2"
}
