# Derives a member's heap from its quota. Sourced by deploy/bin/conclave; POSIX sh, no other effects.
# The JVM itself limits the heap to a share of the memory of the machine or container, see jvm.options.

# quota_in_file FILE: the value of quota-backend-bytes in a configuration file, in YAML or JSON; of several, the last.
# A pipe is left alone, because the member could not read it again.
quota_in_file() {
  [ -f "$1" ] && [ -r "$1" ] || return 0
  head -c 1048576 <"$1" | LC_ALL=C tr -d "\\000\"'" | LC_ALL=C tr 'A-Z\t\r' 'a-z \n' |
    LC_ALL=C sed 's/#.*//' | LC_ALL=C tr '\n' ' ' |
    LC_ALL=C sed -n 's/.*quota-backend-bytes *: *\([-+.0-9a-z_]*\).*/\1/p' | tr -d _
}

# heap_for_quota QUOTA: the heap in MiB whose budget for keys, 30 %, holds a full quota of small values. It prints
# nothing unless that is more than the 7 GiB for the default quota: a lower quota must not lock out existing data.
# Above 29 GiB the JVM would need longer pointers. The member, not this function, refuses a malformed quota.
heap_for_quota() {
  case $1 in
    '' | *[!-+.0-9a-fA-FxX]*) return 0 ;;
    -*[1-9]*) conclave_bytes=999999999999 ;; # no quota
    *) conclave_bytes=$(export LC_ALL=C && printf '%.0f' "$1" 2>/dev/null) || return 0 ;;
  esac
  case $conclave_bytes in
    '' | *[!0-9]*) return 0 ;;
    ?????????????*) conclave_bytes=999999999999 ;;
  esac
  conclave_mib=$(((conclave_bytes >> 20) * 7 / 2))
  [ "$conclave_mib" -le 7168 ] || echo $((conclave_mib < 29696 ? conclave_mib : 29696))
}

# heap_options QUOTA: the options that follow those of jvm.options and precede $JAVA_OPTS.
heap_options() {
  conclave_mib=$(heap_for_quota "$1")
  [ -z "$conclave_mib" ] || echo "-XX:ErgoHeapSizeLimit=${conclave_mib}m"
  # The JVM would refuse a maximum below the -Xms of jvm.options.
  case ${JAVA_OPTS-} in
    *-Xmx[1-6][0-9][mM]*) echo -Xms8m ;;
  esac
}
