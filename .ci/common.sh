# Finds a JDK and installs the basic tools. .ci/run and .ci/nightly source this file in the root of the project.

begun=$(date +%s)

# shellcheck source=deploy/jdk.sh
. deploy/jdk.sh
CONCLAVE_JDK_NEEDED=$CONCLAVE_JDK_PREFERRED # the campaigns make the packages
find_jdk node/target/jdk.properties || exit 1
# Maven may run on an older Java; this name is where its toolchains plugin looks for others.
export JAVA25_HOME="$CONCLAVE_JDK"

# need COMMAND PACKAGE: installs the Debian package if the command, or the file, is missing.
need() {
  { command -v "$1" >/dev/null || [ -e "$1" ]; } && return
  as_root=
  [ "$(id -u)" -eq 0 ] || as_root=sudo
  [ -n "${apt_updated:-}" ] || $as_root apt-get -qq update
  apt_updated=yes
  DEBIAN_FRONTEND=noninteractive $as_root apt-get -qq install -y --no-install-recommends "$2"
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
