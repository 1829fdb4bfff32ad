# Provides a Java for Arm that runs under QEMU, for ArmMemberTest. Sourced after common.sh.

need qemu-aarch64-static qemu-user-static
if [ -z "${CONCLAVE_ARM_JDK:-}" ]; then
  # Debian 12 has only Java 17.
  from_debian_13 arm64 CONCLAVE_ARM_JDK arm64 openjdk-25-jre-headless libc6 libgcc-s1 libstdc++6 zlib1g
  export QEMU_LD_PREFIX="${prefix:?}"
  export CONCLAVE_ARM_JDK="$prefix/usr/lib/jvm/java-25-openjdk-arm64"
  ln -sfn usr/lib "$prefix/lib"
  # Java's configuration files are links to /etc.
  find "$prefix/usr/lib/jvm" -lname '/etc/*' | while read -r link; do
    ln -sfn "$prefix$(readlink "$link")" "$link"
  done
fi
