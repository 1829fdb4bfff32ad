# Finds a JDK that is new enough, and its options. Sourced by the launchers and by .ci/run; POSIX sh, no other effects.

CONCLAVE_JDK_NEEDED=25
unset conclave_version_of conclave_for_build

# jdk_suits HOME: is there a JDK of version $CONCLAVE_JDK_NEEDED or later?
jdk_suits() {
  [ -x "$1/bin/java" ] && [ -x "$1/bin/javac" ] && read_java_version "$1" || return 1
  [ "$conclave_feature" -ge "$CONCLAVE_JDK_NEEDED" ] || return 1
  [ -n "${conclave_for_build-}" ] || return 0
  [ "$conclave_for_build" = any ] || [ "$conclave_feature" -eq "$conclave_for_build" ] || return 1
  # A JDK for another processor does not start, and neither does one that refuses an option of the user's variables.
  "$1/bin/java" -version >/dev/null 2>&1
}

# jdk_for_build: prints the home of a JDK that starts. The tuned version comes first. The build calls it too.
jdk_for_build() (
  for conclave_for_build in "$CONCLAVE_JDK_NEEDED" any; do
    if find_jdk "" 2>/dev/null; then
      echo "$CONCLAVE_JDK"
      return
    fi
  done
  return 1
)

# read_java_version HOME: sets conclave_version, such as 25.0.2, and conclave_feature, such as 25.
# It starts a process only for a JDK without a release file. The stub /usr/bin/java of macOS is no JDK.
read_java_version() {
  [ "${conclave_version_of-}" != "$1" ] || return 0 # the shell reads a file byte by byte
  conclave_version_of=
  conclave_version=
  if [ -r "$1/release" ]; then
    while IFS='=' read -r conclave_key conclave_value; do
      [ "$conclave_key" != JAVA_VERSION ] || { conclave_version=$conclave_value && break; }
    done <"$1/release"
  elif [ -f "$1/lib/modules" ]; then
    conclave_version=$("$1/bin/java" -fullversion 2>&1) || return 1
  fi
  conclave_version=${conclave_version##*version }
  conclave_version=${conclave_version#\"}
  conclave_version=${conclave_version%%[!0-9.]*}
  conclave_feature=${conclave_version%%.*}
  [ -n "$conclave_feature" ] && conclave_version_of=$1
}

# is_tuned: is the version that was last read the one for tuning-*.options? Measure a member under load before you add one.
is_tuned() {
  [ "$conclave_feature" -eq 25 ]
}

# with_options COMMAND FILE ARGUMENT...: runs COMMAND with the options for the version of $CONCLAVE_JDK, then those of
# FILE in $CONCLAVE_DEPLOY, then the arguments.
with_options() {
  conclave_command=$1
  conclave_options=$2
  shift 2
  set -- "@$CONCLAVE_DEPLOY/$conclave_options" "$@"
  if ! read_java_version "$CONCLAVE_JDK"; then
    echo "The version of Java in $CONCLAVE_JDK cannot be read: install it again." >&2
    return 1
  fi
  if is_tuned; then
    [ ! -f "$CONCLAVE_DEPLOY/tuning-$conclave_options" ] || set -- "@$CONCLAVE_DEPLOY/tuning-$conclave_options" "$@"
    [ "$conclave_options" = ctl.options ] || set -- "@$CONCLAVE_DEPLOY/tuning-trim.options" "$@"
    set -- "@$CONCLAVE_DEPLOY/tuning-aot.options" "$@"
  fi
  "$conclave_command" "@$CONCLAVE_DEPLOY/common.options" "$@"
}

# jdk_home_of_path: the home of the java found on PATH.
jdk_home_of_path() {
  conclave_java_on_path=$(command -v java 2>&-) || return 1
  conclave_java_on_path=$(readlink -f "$conclave_java_on_path" 2>&-) || return 1
  echo "${conclave_java_on_path%/bin/java}"
}

# jdk_of_build FILE: sets CONCLAVE_JDK to the java.home in the properties that the build wrote.
jdk_of_build() {
  [ -r "$1" ] || return 1
  while read -r conclave_key conclave_equals conclave_value; do
    if [ "$conclave_key $conclave_equals" = "java.home =" ]; then
      CONCLAVE_JDK=$conclave_value
      return
    fi
  done <"$1"
  return 1
}

# find_jdk FILE: sets CONCLAVE_JDK to the first home that suits: the one that FILE says the build chose,
# $JAVA_HOME, java on PATH, then the places where systems and tools install JDKs. Fails with one sentence
# if there is none.
find_jdk() {
  if jdk_of_build "$1" && jdk_suits "$CONCLAVE_JDK"; then
    return
  fi
  for CONCLAVE_JDK in "${JAVA_HOME:-}" "$(jdk_home_of_path)"; do
    if [ -n "$CONCLAVE_JDK" ] && jdk_suits "$CONCLAVE_JDK"; then
      return
    fi
  done
  for CONCLAVE_JDK in "${JAVA25_HOME:-}" /usr/lib/jvm/* /usr/lib64/jvm/* /usr/java/* \
    /usr/local/openjdk* /opt/java/* /opt/jdk* /opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
    /usr/local/opt/openjdk*/libexec/openjdk.jdk/Contents/Home "${HOME:-}"/Library/Java/JavaVirtualMachines/*/Contents/Home \
    /Library/Java/JavaVirtualMachines/*/Contents/Home "${HOME:-}"/.sdkman/candidates/java/* \
    "${HOME:-}"/.jdks/* "${HOME:-}"/.m2/jdks/* "${HOME:-}"/.gradle/jdks/* "${HOME:-}"/.jenv/versions/* \
    "${HOME:-}"/.jbang/cache/jdks/* "${HOME:-}"/.asdf/installs/java/* "${HOME:-}"/.jabba/jdk/* \
    "${HOME:-}"/.local/share/mise/installs/java/*; do
    if jdk_suits "$CONCLAVE_JDK"; then
      return
    fi
  done
  echo "No JDK $CONCLAVE_JDK_NEEDED or later found: install one (for example from https://adoptium.net)" \
    "or let JAVA_HOME point to it." >&2
  return 1
}
