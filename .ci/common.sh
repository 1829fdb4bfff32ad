# Finds a JDK and installs the basic tools. The scripts in .ci source this file in the root of the project.

begun=$(date +%s)

# shellcheck source=deploy/jdk.sh
. deploy/jdk.sh
CONCLAVE_JDK_NEEDED=$CONCLAVE_JDK_PREFERRED # the campaigns make the packages
find_jdk node/target/jdk.properties || exit 1
# Maven may run on an older Java; this name is where its toolchains plugin looks for others.
export JAVA25_HOME="$CONCLAVE_JDK"

update_apt() {
  as_root=
  [ "$(id -u)" -eq 0 ] || as_root=sudo
  [ -n "${apt_updated:-}" ] || $as_root apt-get -qq update
  apt_updated=yes
}

# need COMMAND PACKAGE: installs the Debian package if the command, or the file, is missing.
need() {
  { command -v "$1" >/dev/null || [ -e "$1" ]; } && return
  update_apt
  DEBIAN_FRONTEND=noninteractive $as_root apt-get -qq install -y --no-install-recommends "$2"
}

# Programs that Debian lacks come from conda-forge. They are kept outside the checkout, where no build deletes them.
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

need mvn maven
need git git
need ps procps
need cc gcc
need /usr/include/dlfcn.h libc6-dev

# timed MAVEN-COMMAND...: runs Maven, prints where the time went, and exits with Maven's status.
timed() {
  mkdir -p target
  echo 1 >target/ci.status
  prepared=$(date +%s)
  trap print_times EXIT
  trap 'exit 1' INT TERM
  {
    status=0
    "$@" -ntp -Dorg.slf4j.simpleLogger.showDateTime=true 2>&1 || status=$?
    echo "$status" >target/ci.status
  } | tee target/ci.log
  exit "$(cat target/ci.status)"
}

print_times() {
  awk -f .ci/times.awk target/ci.log
  echo "The run took $(($(date +%s) - begun)) s, including $((prepared - begun)) s to install tools."
}
