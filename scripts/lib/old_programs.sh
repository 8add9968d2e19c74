# shellcheck shell=bash
# The real programs of earlier releases. The current folder is the root of the tree.

# The versions in scripts/releases.txt, oldest first, and the commit of each.
RELEASES=()
declare -A RELEASE_COMMITS=()
read_releases() {
  local version commit
  while read -r version commit _; do
    [[ "$version" == [0-9]* ]] || continue
    RELEASES+=("$version")
    RELEASE_COMMITS[$version]="$commit"
  done < "${BASH_SOURCE[0]%/*}/../releases.txt"
}
read_releases

# programs_of VERSION: prints the folder of that release's programs, which build_programs_of fills.
programs_of() {
  echo "${XDG_CACHE_HOME:-$HOME/.cache}/baton/releases/$1/bin"
}

# build_programs_of VERSION: builds them from git history, unless they are there. The folder appears whole or not at all.
# The newest release also leaves its Debian package beside that folder, as baton.deb.
build_programs_of() (
  local commit="${RELEASE_COMMITS[$1]:-}" programs tree package=""
  programs="$(programs_of "$1")"
  [[ "$1" != "${RELEASES[-1]}" ]] || ! command -v dpkg > /dev/null || package="${programs%/*}/baton.deb"
  if [[ -z "$commit" ]]; then
    echo "There is no release '$1'. There are: ${RELEASES[*]}" >&2
    exit 1
  fi
  mkdir -p "${programs%/*}"
  exec 8> "${programs%/*}/lock"
  flock 8
  [[ ! -d "$programs" || ! -e "${package:-$programs}" ]] || exit 0
  # If git refuses the checkout, it says why.
  [[ ! -e .git ]] || git rev-parse --git-dir > /dev/null || exit 1
  if ! git cat-file -e "$commit^{commit}" 2> /dev/null; then
    echo "Building $1 needs a git checkout with commit $commit. In a shallow clone, run: git fetch --unshallow" >&2
    exit 1
  fi
  # shellcheck source=scripts/lib/packages.sh
  source scripts/lib/packages.sh
  # shellcheck source=scripts/lib/toolchain.sh
  source scripts/lib/toolchain.sh
  install_toolchain
  install_packages build old-releases run
  echo "Building Baton $1 once, into $programs" >&2
  tree="$(mktemp -d "${programs%/*}/build.XXXXXX")"
  trap 'rm -rf "$tree"' EXIT
  git archive "$commit" | tar -x -C "$tree"
  # Not optimised, which takes a fraction of the time: the programs only have to be right.
  cmake -S "$tree" --preset release -DBUILD_TESTING=OFF -DCMAKE_BUILD_TYPE=None -DCMAKE_UNITY_BUILD=ON > /dev/null
  scripts/lib/build.py "$tree/build/release" baton baton_center baton_manager
  if [[ -n "$package" ]]; then
    scripts/lib/build.py "$tree/build/release" baton_product
    mv "$("$tree/scripts/package.sh" --build "$tree/build/release")" "$package"
  fi
  [[ -d "$programs" ]] || mv "$tree/build/release/bin" "$programs"
)
