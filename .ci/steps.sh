# Runs the steps of a script, and at its exit prints their times and fails if one has failed. Sourced after common.sh.

exec 8<.ci/steps.sh
if ! flock -n 8; then
  echo "$0: Another run is using the build in this checkout. Wait for it, or name several parts in one command." >&2
  exit 1
fi

begun=${begun:-$(date +%s)}
records=$PWD/target/${records_name:-ci}
rm -rf "$records"
mkdir -p "$records/reports"
: >"$records/steps"
export CONCLAVE_PORT_CLAIMS="$records/ports" # See FreePort.
trap conclude EXIT
trap 'end_children $$; exit 1' INT TERM

# step NAME COMMAND...: runs the command, and records its output, time and result. After a failure, later steps still run.
step() {
  step=$1
  shift
  step_begun=$(date +%s)
  # The shell runs a trap at once only while it is in `wait`.
  { "$@" 2>&1 8<&- && : >"$records/$step.passed"; } | tee "$records/$step.log" &
  wait $!
  verdict=passed
  passed "$step" || verdict="FAILED, see $records/$step.log"
  printf '%8d s  %s %s\n' $(($(date +%s) - step_begun)) "$step" "$verdict" >>"$records/steps"
}

passed() {
  [ -e "$records/$1.passed" ]
}

# maven ARGUMENT...: runs Maven within a step.
maven() {
  mvn -B "$@" -ntp "-Dconclave.reports=$records/reports/$step"
}

build() {
  maven verify -DskipTests "$@"
}

# check_dependencies: runs Maven Enforcer, and writes the SBOM that the packages need. It changes no jar.
check_dependencies() {
  maven validate -Pchecks -pl '!.ci' -Dconclave.sbom.phase=validate "$@"
}

# test_tagged TAGS DIRECTORIES MAVEN'S OPTION...: runs tests in each built module that has a tag of the regular
# expression in one of these directories below io/conclave. It changes nothing in the build.
test_tagged() {
  pattern="@Tag\(\"($1)\"\)"
  directories=$2
  shift 2
  failures=0
  for classpath in */target/test-classpath */*/target/test-classpath; do
    module=$PWD/${classpath%/target/*}
    # shellcheck disable=SC2086 # Each directory is a word.
    (cd "$module/src/test/java/io/conclave" && grep -rqsE "$pattern" $directories) 2>/dev/null || continue
    maven -f .ci/pom.xml validate surefire:test@built "-Dconclave.module=$module" \
      "-Dmaven.test.additionalClasspath=$(tr : , <"$classpath")" "$@" || failures=1
  done
  return $failures
}

check_reports() {
  "$CONCLAVE_JDK/bin/java" -XX:TieredStopAtLevel=1 .ci/Reports.java "$records/reports" .ci/expected-skips.txt
}

# end_children PID: background jobs ignore Ctrl-C.
end_children() {
  for child in $(pgrep -P "$1"); do
    kill -STOP "$child" 2>/dev/null || continue
    (end_children "$child")
    { kill -TERM "$child" && kill -CONT "$child"; } 2>/dev/null || :
  done
}

conclude() {
  status=$?
  printf '\nSteps:\n'
  cat "$records/steps"
  echo "The run took $(($(date +%s) - begun)) s."
  ! grep -q FAILED "$records/steps" || status=1
  exit $status
}
