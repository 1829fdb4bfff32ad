# Finds a JDK and installs the basic tools. The scripts in .ci source this file in the root of the project.

# shellcheck source=deploy/jdk.sh
. deploy/jdk.sh
find_jdk node/target/jdk.properties || exit 1
# Maven may run on an older Java; this name is where its toolchains plugin looks for others.
export JAVA25_HOME="$CONCLAVE_JDK"

update_apt() {
  as_root=
  [ "$(id -u)" -eq 0 ] || as_root=sudo
  [ -n "${apt_updated:-}" ] || $as_root apt-get -qq update
  apt_updated=yes
}

# need COMMAND PACKAGE [COMMAND PACKAGE]...: installs each Debian package whose command, or file, is missing.
need() {
  missing=
  while [ $# -gt 0 ]; do
    command -v "$1" >/dev/null || [ -e "$1" ] || missing="$missing $2"
    shift 2
  done
  [ -n "$missing" ] || return 0
  update_apt
  # shellcheck disable=SC2086 # These are several words.
  DEBIAN_FRONTEND=noninteractive $as_root apt-get -qq install -y --no-install-recommends $missing
}

# Programs that Debian 12 lacks come from conda-forge or Debian 13. They are kept outside the checkout, where no build deletes them.
downloads=${XDG_CACHE_HOME:-${HOME:-$(getent passwd "$(id -u)" | cut -d: -f6)}/.cache}/conclave-ci

# from_conda_forge NAME ALTERNATIVE PACKAGE...: installs the packages in $downloads/NAME, unless an earlier run did.
from_conda_forge() {
  prefix=$downloads/$1
  alternative=$2
  shift 2
  [ ! -e "$prefix/installed" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo "$0: micromamba is missing. Install it, or set $alternative." >&2
    exit 1
  fi
  rm -rf "$prefix"
  micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "$@"
  touch "$prefix/installed"
}

# from_debian_13 NAME ALTERNATIVE ARCHITECTURE PACKAGE...: unpacks the packages in $downloads/NAME, unless an earlier run did.
# apt keeps its lists there too, so the system's stay as they are.
from_debian_13() {
  prefix=$downloads/$1
  [ ! -e "$prefix/installed" ] || return 0
  update_apt
  rm -rf "$prefix"
  mkdir -p "$prefix/apt/lists/partial"
  (
    cd "$prefix/apt" || exit
    # shellcheck disable=SC2016 # apt expands the field.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
    : "${mirror:?apt knows no mirror of Debian. Set $2.}"
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
    architecture=$3
    shift 3
    apt_13() {
      apt-get -qq -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "Dir::Cache=$PWD" \
        -o "Dir::State::Lists=$PWD/lists" -o Dir::State::Status=/dev/null -o "Dir::Etc::SourceList=$PWD/sources.list" \
        -o Dir::Etc::SourceParts=/dev/null "$@"
    }
    apt_13 update
    apt_13 download "$@"
    for package in *.deb; do
      dpkg-deb --extract "$package" ..
    done
  )
  rm -r "$prefix/apt"
  touch "$prefix/installed"
}

need mvn maven
newer_maven=$(.ci/maven "$downloads")
PATH=${newer_maven:+$newer_maven:}$PATH
need git git
need ps procps
need cc gcc
need /usr/include/dlfcn.h libc6-dev
