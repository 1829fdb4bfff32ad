# Provides the Debian 12 that the tests' hosts boot (see SystemdHosts). Sourced after common.sh.

need mmdebstrap mmdebstrap ip iproute2 nft nftables dnsmasq dnsmasq-base

# A changed recipe gets a new tree.
export CONCLAVE_HOST_TREE="${CONCLAVE_HOST_TREE:-${downloads:?}/host-tree-$(cksum <.ci/host-tree | cut -d' ' -f1)}"

# prepare_host_tree: the tree gets its name only when it is complete. Other checkouts wait for it.
prepare_host_tree() (
  mkdir -p "${CONCLAVE_HOST_TREE%/*}"
  exec 9>"$CONCLAVE_HOST_TREE.lock"
  flock 9
  [ ! -d "$CONCLAVE_HOST_TREE" ] || return 0
  if [ "$(id -u)" -ne 0 ]; then
    echo "$0: The tests on hosts with systemd need root." >&2
    return 1
  fi
  update_apt
  rm -rf "$CONCLAVE_HOST_TREE.part"
  # No mount and no process outlives these namespaces.
  unshare --mount-proc --pid --fork --kill-child .ci/host-tree "$CONCLAVE_HOST_TREE.part" &&
    sync --file-system "$CONCLAVE_HOST_TREE.part" && mv "$CONCLAVE_HOST_TREE.part" "$CONCLAVE_HOST_TREE"
)
