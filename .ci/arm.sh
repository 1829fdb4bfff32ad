# Provides a Java for Arm that runs under QEMU, for ArmMemberTest. Sourced after common.sh.
# The packages come from Debian 13, because Debian 12 has only Java 17. They are unpacked, not installed.

# unpack_arm_java DIRECTORY: apt keeps its lists in the directory too, so the system's stay as they are.
unpack_arm_java() (
  update_apt
  rm -rf "$1"
  mkdir -p "$1/apt/lists/partial"
  cd "$1/apt" || exit
  # shellcheck disable=SC2016 # apt expands the field.
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
  : "${mirror:?apt knows no mirror of Debian. Set CONCLAVE_ARM_JDK.}"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
  set -- -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::Cache=$PWD" -o "Dir::State::Lists=$PWD/lists" \
    -o Dir::State::Status=/dev/null -o "Dir::Etc::SourceList=$PWD/sources.list" -o Dir::Etc::SourceParts=/dev/null
  apt-get "$@" update
  apt-get "$@" download openjdk-25-jre-headless libc6 libgcc-s1 libstdc++6 zlib1g
  for package in *.deb; do
    dpkg-deb --extract "$package" ..
  done
  cd ..
  rm -r apt
  ln -s usr/lib lib
  # Java's configuration files are links to /etc.
  find usr/lib/jvm -lname '/etc/*' | while read -r link; do
    ln -sfn "$PWD$(readlink "$link")" "$link"
  done
  touch installed
)

need qemu-aarch64-static qemu-user-static
if [ -z "${CONCLAVE_ARM_JDK:-}" ]; then
  export QEMU_LD_PREFIX="${downloads:?}/arm64"
  [ -e "$QEMU_LD_PREFIX/installed" ] || unpack_arm_java "$QEMU_LD_PREFIX"
  export CONCLAVE_ARM_JDK="$QEMU_LD_PREFIX/usr/lib/jvm/java-25-openjdk-arm64"
fi
