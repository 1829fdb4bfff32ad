# Finds a JDK that is new enough. Sourced by the launchers and by .ci/run; POSIX sh, no other effects.

CONCLAVE_JDK_NEEDED=21
# The AOT caches, java25.options and the packages need this version.
CONCLAVE_JDK_PREFERRED=25

# jdk_suits HOME: is there a JDK of version $CONCLAVE_JDK_NEEDED or later?
jdk_suits() {
  [ -x "$1/bin/java" ] && [ -x "$1/bin/javac" ] && java_is_at_least "$1" "$CONCLAVE_JDK_NEEDED"
}

# java_is_at_least HOME VERSION: reads the release file and starts no process, so that asking costs nothing.
java_is_at_least() {
  [ -r "$1/release" ] || return 1
  while IFS='=' read -r conclave_key conclave_value; do
    [ "$conclave_key" = JAVA_VERSION ] || continue
    conclave_value=${conclave_value#\"}
    conclave_value=${conclave_value%%[!0-9]*}
    [ "${conclave_value:-0}" -ge "$2" ]
    return
  done <"$1/release"
  return 1
}

# jdk_home_of_path: the home of the java found on PATH.
jdk_home_of_path() {
  conclave_java_on_path=$(command -v java 2>/dev/null) || return 1
  conclave_java_on_path=$(readlink -f "$conclave_java_on_path" 2>/dev/null) || return 1
  echo "${conclave_java_on_path%/bin/java}"
}

# jdk_of_build FILE: the java.home in the properties that the build wrote.
jdk_of_build() {
  [ -r "$1" ] || return 1
  while read -r conclave_key conclave_equals conclave_value; do
    if [ "$conclave_key $conclave_equals" = "java.home =" ]; then
      echo "$conclave_value"
      return
    fi
  done <"$1"
}

# find_jdk FILE: sets CONCLAVE_JDK to the first home that suits: the one that FILE says the build chose,
# $JAVA_HOME, java on PATH, then the places where systems and tools install JDKs. Fails with one sentence
# if there is none.
find_jdk() {
  for CONCLAVE_JDK in "$(jdk_of_build "$1")" "${JAVA_HOME:-}" "$(jdk_home_of_path)"; do
    if [ -n "$CONCLAVE_JDK" ] && jdk_suits "$CONCLAVE_JDK"; then
      return
    fi
  done
  for CONCLAVE_JDK in "${JAVA25_HOME:-}" /usr/lib/jvm/* /usr/lib64/jvm/* /usr/java/* \
    /usr/local/openjdk* /opt/java/* /opt/jdk* /opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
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
