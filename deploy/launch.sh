# Starts one of the project's programs. Sourced by the scripts in deploy/bin, which set CONCLAVE_DEPLOY to
# this directory; POSIX sh. Names begin like that because those of the caller's environment must reach what
# a program starts, as `conclavectl exec-watch` does, and mean nothing here. The launchers silence errors with 2>&-,
# because a chroot may lack /dev/null.

CONCLAVE_ROOT=${CONCLAVE_DEPLOY%/deploy}
. "$CONCLAVE_DEPLOY/jdk.sh"

# launch MODULE CLASS ARGUMENT...: becomes java running CLASS, after building MODULE if it was never
# built. Sources that changed since then are not noticed; `mvn -DskipTests package` builds again.
# $CONCLAVE_JVM_OPTIONS and $CONCLAVE_CACHE name a file of options and an AOT cache other than the module's.
# $CONCLAVE_JVM_FLAG overrides one of those options.
launch() {
  conclave_module=$1
  shift
  if [ -d "$CONCLAVE_DEPLOY/runtime" ]; then
    # A release brings its own Java, see deploy/package.
    CONCLAVE_JDK=$CONCLAVE_DEPLOY/runtime
    conclave_target=$CONCLAVE_DEPLOY/lib
  else
    conclave_target=$CONCLAVE_ROOT/$conclave_module/target
    find_jdk "$conclave_target/jdk.properties" || exit 1
    if ! is_built; then
      build
      find_jdk "$conclave_target/jdk.properties" || exit 1 # the build may have chosen a newer one
    fi
  fi
  # In a POSIX locale, and in one that is not installed, Java would lose every letter beyond ASCII in an argument or
  # path, and two keys could become one. On macOS, Java always uses UTF-8, and the locale C.UTF-8 may be missing.
  # The usual locales are known without a further process.
  case ${LC_ALL:-${LC_CTYPE:-${LANG:-C}}} in
    C | POSIX | C.UTF-8) conclave_charmap= ;; # Another category, such as LC_TIME, may name a missing locale.
    *) conclave_charmap=$(locale charmap 2>&-) || : ;;
  esac
  case $conclave_charmap in
    '' | ANSI_X3.4-1968 | US-ASCII) [ -d /System/Library ] || override LC_ALL C.UTF-8 ;;
  esac
  # A cache of another JDK does not fit; then the JVM goes on without it, and silently. Of newer jars it notices
  # nothing (JDK 25) and would mix their classes with those of the cache.
  conclave_cache=$conclave_target/${CONCLAVE_CACHE-$conclave_module}.aot
  conclave_classes=$conclave_target/${conclave_module##*/}.jar
  [ -f "$conclave_cache" ] || conclave_cache=
  for conclave_jar in "$conclave_classes" "$conclave_target"/lib/*.jar; do
    [ -z "$conclave_cache" ] || ! [ "$conclave_jar" -nt "$conclave_cache" ] || conclave_cache=
  done
  conclave_yielding=
  if [ -n "${JAVA_OPTS-}${JAVA_TOOL_OPTIONS-}${JDK_JAVA_OPTIONS-}${_JAVA_OPTIONS-}" ]; then
    . "$CONCLAVE_DEPLOY/heap.sh"
    yielding_options
    # The JVM refuses a cache beside the options of class data sharing.
    ! user_sets -Xshare: SharedArchiveFile= SharedClassListFile= DumpLoadedClassList= ArchiveClassesAtExit= || conclave_cache=
  fi
  case ${conclave_cache##*/} in
    ctl.aot) conclave_classes=$conclave_target/picocli.jar:$conclave_classes ;;
    brief.aot | plain.aot) conclave_classes=$conclave_target/picocli.jar:$conclave_target/brief.jar ;;
  esac
  # With this file, DnsCache has nothing left to set, for which the JDK would open every jar (ADR 5).
  [ "${conclave_cache##*/}" != plain.aot ] || user_sets inetaddr java.security.properties ||
    set -- "-Djava.security.properties=$conclave_target/plain.security" "$@"
  # Without /proc, Linux does not tell the JVM where its own libraries are.
  [ -e /proc/self/exe ] || [ -d /System/Library ] || override LD_LIBRARY_PATH "$CONCLAVE_JDK/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
  [ "${SYSTEMD_EXEC_PID-}" != $$ ] || require_executable_memory
  name_java
  # JAVA_OPTS is meant to be split into words.
  # shellcheck disable=SC2086
  with_options become_java "${CONCLAVE_JVM_OPTIONS-jvm.options}" ${CONCLAVE_JVM_FLAG-} $conclave_yielding \
    ${conclave_cache:+"-XX:AOTCache=$conclave_cache" -Xlog:aot=off -Xlog:cds=off} ${JAVA_OPTS-} \
    -classpath "$conclave_classes" "$@"
}

# override NAME VALUE: exports a variable for Java alone. The note has "=" and the caller's value, or is empty if there was
# none. ChildProcesses restores it for the programs that a command starts.
override() {
  eval "export \"CONCLAVE_CALLERS_$1=\${$1+=\$$1}\""
  export "$1=$2"
}

# A unit that was written for etcd may forbid what every JVM needs, and Java's own message blames the kernel.
require_executable_memory() {
  case $(env -i "$CONCLAVE_JDK/bin/java" -Xint -Xmx8m -XX:+UseSerialGC -XX:-UsePerfData -XX:ErrorFile=/dev/null \
    -version 2>&1) in
    *'as executable'* | *commit_memory*'not permitted'*)
      echo "Java may not compile code here: set MemoryDenyWriteExecute=no with 'systemctl edit'." >&2
      exit 2
      ;;
  esac
}

become_java() {
  exec "$conclave_java" "$@"
}

# name_java: sets conclave_java to the JVM under the name of the running script, so that pidof, pgrep, killall and
# supervisors find the process by it. Those look at the name in exec or in argv[0]: a link is enough. Where no link
# can be made, as in a release that belongs to root, there are those of deploy/package/make.
name_java() {
  conclave_java=$CONCLAVE_JDK/bin/java
  [ -e /proc/self/exe ] || return 0 # else Java looks for its libraries beside the link
  conclave_link=$conclave_target/names/${0##*/}
  if ! [ "$conclave_link" -ef "$conclave_java" ] && mkdir -p "$conclave_target/names" 2>&- &&
    ln -s "$conclave_java" "$conclave_link.$$" 2>&-; then
    mv -f "$conclave_link.$$" "$conclave_link"
  fi
  for conclave_link in "$conclave_link" "$conclave_target/names/conclave"; do
    if [ "$conclave_link" -ef "$conclave_java" ]; then
      conclave_java=$conclave_link
      return 0
    fi
  done
}

# The build writes jdk.properties last.
is_built() {
  [ -f "$conclave_target/jdk.properties" ] && [ -f "$conclave_target/${conclave_module##*/}.jar" ] &&
    [ -d "$conclave_target/lib" ]
}

# Builds the module; launchers started at the same time wait for the first. The command line is always
# included, because building it later would replace the jars of running members.
build() {
  if ! command -v mvn >/dev/null; then
    echo "Nothing is built yet and there is no mvn to build it: install Maven 3.10 or later." >&2
    exit 1
  fi
  exec 9<"$CONCLAVE_DEPLOY/launch.sh"
  conclave_waiting="Waiting for another launcher that is building Conclave."
  if command -v flock >/dev/null; then
    flock -n 9 || { echo "$conclave_waiting" >&2; flock 9; }
  elif command -v perl >/dev/null; then # macOS has no flock
    perl -MFcntl=:flock -e 'flock STDIN, LOCK_EX | LOCK_NB or warn "@ARGV\n" and flock STDIN, LOCK_EX' "$conclave_waiting" <&9
  fi
  if ! is_built; then
    echo "Building Conclave; this happens once and takes a few minutes." >&2
    # Maven keeps the user's Java, which may have the certificates of a company. The build chooses its own.
    conclave_maven_java=${JAVA_HOME-}
    "$conclave_maven_java/bin/java" -version >/dev/null 2>&1 || conclave_maven_java=$(jdk_for_build) || :
    JAVA_HOME=$conclave_maven_java mvn -B -f "$CONCLAVE_ROOT/pom.xml" -Dmaven.test.skip -Dconclave.licenses.skip \
      -pl "node/ctl,$conclave_module" -am package 9<&- </dev/null 2>&1 | progress
  fi
  exec 9<&-
  if ! is_built; then
    echo "The build failed; run mvn -DskipTests package to see the full output." >&2
    exit 1
  fi
}

# progress: of Maven's output, the modules, a count of the downloads, and errors.
progress() {
  downloads=0
  while read -r line; do
    case $line in
      "[INFO] Building Conclave"*) echo "  ${line#"[INFO] Building "}" >&2 ;;
      "[ERROR]"*) echo "$line" >&2 ;;
      *"Downloaded from"*)
        downloads=$((downloads + 1))
        [ $((downloads % 50)) -ne 0 ] || echo "  $downloads files fetched" >&2
        ;;
    esac
  done
}
