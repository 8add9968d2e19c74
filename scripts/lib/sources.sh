# shellcheck shell=bash
# Gets the sources of Debian's libraries, for the checks that compile one anew. Needs scripts/lib/packages.sh.

# download_source NAME VERSION: fetches the archives of that source package from the machine's own mirror into the
# current folder, where apt also keeps its lists; the machine's stay as they are. Fails, and prints why, if there are none.
download_source() {
  local suite address
  suite="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"
  [[ "$2" != *~bpo* ]] || suite+=-backports
  address="$(source_of "$suite")"
  [[ -n "$address" ]] || address="$(source_of "${suite%-backports}")"
  if [[ -z "$address" ]]; then
    echo "this machine has no apt source for $suite, where the source of $1 is"
    return 1
  fi
  echo "deb-src $address $suite main" >sources.list
  mkdir -p lists/partial none
  cat >apt.conf <<END
Dir::Etc::SourceList "$PWD/sources.list";
Dir::Etc::SourceParts "$PWD/none";
Dir::State::Lists "$PWD/lists";
Dir::Cache "$PWD";
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
END
  # C-Raft's backport has no .dsc, so only the archives can be had.
  if ! { apt-get -c apt.conf update && apt-get -c apt.conf source --tar-only "$1=$2"; } >said 2>&1; then
    tail -n 5 said >&2
    echo "apt-get finds no source of $1 $2 in $suite"
    return 1
  fi
}
