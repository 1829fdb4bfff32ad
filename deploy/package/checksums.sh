# Checksums of a release. Sourced by the scripts that add files to it; POSIX sh.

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

# write_checksums DIRECTORY: lists the packages, jars and POMs of a release in its file SHA256SUMS.
write_checksums() (
  cd "$1" || exit
  for file in *.tar.gz *.deb repository/io/conclave/*/*/*.jar repository/io/conclave/*/*/*.pom; do
    [ ! -f "$file" ] || sha 256 "$file"
  done >SHA256SUMS
)
