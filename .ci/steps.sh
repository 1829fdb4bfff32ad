# Runs the steps of a script, and at its exit prints their times and fails if one has failed. Sourced after common.sh.

exec 8<.ci/steps.sh
if ! flock -n 8; then
  echo "$0: Another run is using the build in this checkout. Wait for it, or name several parts in one command." >&2
  exit 1
fi

begun=$(date +%s)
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

# maven ARGUMENT...: runs Maven within a step, at the niceness $priority.
maven() {
  nice -n "${priority:-0}" mvn -B "$@" -ntp -Dorg.slf4j.simpleLogger.showDateTime=true \
    "-Dconclave.reports=$records/reports/$step"
}

# build MAVEN'S OPTION...: also writes the class paths and the SBOM, which the other parts need.
build() {
  maven verify -Pchecks -pl '!.ci' -Dconclave.sbom.phase=prepare-package ${test_timeout:+"$test_timeout"} "$@"
}

# test_module MODULE MAVEN'S OPTION...: runs tests of a compiled module, and changes nothing in the build.
test_module() {
  directory=$PWD/$1
  shift
  maven -f .ci/pom.xml validate surefire:test@built "-Dconclave.module=$directory" "-DtempDir=surefire-$step" \
    "-Dmaven.test.additionalClasspath=$(tr : , <"$directory/target/test-classpath")" ${test_timeout:+"$test_timeout"} "$@"
}

# test_tagged TAG MAVEN'S OPTION...: runs test_module for each module that has a test with this tag.
test_tagged() {
  tag=$1
  shift
  failures=0
  for classpath in */target/test-classpath */*/target/test-classpath; do
    module=${classpath%/target/*}
    grep -rqsF "@Tag(\"$tag\")" "$module/src/test/java" || continue
    test_module "$module" "$@" || failures=1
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
  find "$records" -maxdepth 1 -name '*.log' -exec awk -f .ci/times.awk {} +
  printf '\nSteps, of which some run at once:\n'
  cat "$records/steps"
  passed reports || cat "$records/reports.log" 2>/dev/null || :
  echo "The run took $(($(date +%s) - begun)) s."
  ! grep -q FAILED "$records/steps" || status=1
  exit $status
}
