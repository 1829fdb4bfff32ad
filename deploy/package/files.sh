# shellcheck shell=sh
# Names, packs and lists the files of a release. The scripts that add files to it source this one.

# With this variable, dpkg-deb and buildah would change the times of the jars, and the AOT caches would no longer fit.
unset SOURCE_DATE_EPOCH

# this_platform: prints the system and the processor as the names of the files have them, such as linux-x86_64.
this_platform() {
  echo "$(uname -s)-$(uname -m)" | tr '[:upper:]' '[:lower:]'
}

# debian_version VERSION: a snapshot or a candidate must sort before its release.
debian_version() {
  echo "$1" | sed 's/-SNAPSHOT/-snapshot/; s/-/~/'
}

# pack DIRECTORY TARBALL: files unpacked by root belong to root, not to the user who built them, and all can read them.
pack() {
  chmod -R go=rX "$1"
  case $(tar --version) in
    *GNU*) tar --owner=0 --group=0 -czf "$2" -C "${1%/*}" "${1##*/}" ;;
    *) COPYFILE_DISABLE=1 tar --no-xattrs --uid 0 --gid 0 -czf "$2" -C "${1%/*}" "${1##*/}" ;;
  esac
}

# sha BITS [FILE...]: runs sha1sum or sha256sum, or shasum on systems that lack them.
sha() {
  bits=$1
  shift
  if command -v "sha${bits}sum" >/dev/null; then
    "sha${bits}sum" "$@"
  else
    shasum -a "$bits" "$@"
  fi
}

# write_checksums DIRECTORY: lists the files of a release, except other checksums, in its file SHA256SUMS.
write_checksums() (
  cd "$1" || exit
  for file in conclave* images/* repository/io/conclave/*/*/*.jar repository/io/conclave/*/*/*.pom; do
    [ ! -f "$file" ] || sha 256 "$file"
  done >SHA256SUMS
)
