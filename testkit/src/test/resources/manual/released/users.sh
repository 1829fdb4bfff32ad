# Both ways to enable authentication, anonymous clients, and a lost password.

# The shell has the variables of another user, and root's password comes from the standard input.
enter_as_root() (
  export ETCDCTL_USER=app ETCDCTL_PASSWORD=s3same
  echo R00t | enter "$@"
)

expect_closed_store() {
  responds 401 /app/a
  responds 401 /app/a -XPUT -d value=2
  holds /app/a 1 -u app:s3same
  responds 401 /other -XPUT -d value=1 -u app:s3same
}

enable_through_v2() {
  enter users/with-the-commands-of-etcd-2-1
  enter users/with-the-commands-of-etcd-2-2
  enter users/with-the-commands-of-etcd-2-3
  enter users/with-the-commands-of-etcd-2-4
  enter users/with-the-commands-of-etcd-2-5
  enter users/with-the-commands-of-etcd-2-6
  enter users/with-the-commands-of-etcd-2-7 '^1$'
}

admit_readers() {
  enter_as_root users/anonymous-clients-2
  holds /public/a 1
  responds 401 /public/a -XPUT -d value=2
  expect_closed_store
}

begin_again() {
  stop member KILL
  rm -r default.etcd
  serve_default
}

# With the commands of etcd 2, a store stays open until the role guest is removed. The page asks for this variable.
export ETCDCTL_API=2
serve_default
enable_through_v2
responds 201 /other -XPUT -d value=1
enter users/with-the-commands-of-etcd-2-8
expect_closed_store

unset ETCDCTL_API

# Without the variable, the same commands close the store. Scripts for etcd 2 grant to guest without adding it.
begin_again
conclavectl put /public/a 1
enable_through_v2
expect_closed_store
admit_readers

# With v2's requests.
begin_again
enter v2/authentication-1
enter v2/authentication-2
enter v2/authentication-3
enter v2/authentication-4
enter v2/authentication-5
enter v2/authentication-6
enter v2/authentication-7
enter v2/authentication-8

# With the commands of etcd 3.
begin_again
conclavectl put /public/a 1
enter users/top-1
enter users/top-2
enter users/top-3
enter users/top-4
enter users/top-5
enter users/top-6
enter users/top-7
enter users/top-8 '^OK$'
expect_closed_store
enter_as_root users/anonymous-clients-1
admit_readers
enter troubleshooting/clients-are-refused-2 /app/ 's/NAME/app --user root:R00t/'

# The variable has the password of the user that the flag names. A script for etcd 2 pipes it instead.
printf 'one\ntwo' | ETCDCTL_USER=app ETCDCTL_PASSWORD=R00t conclavectl -u root set /piped
holds /piped 'one\\ntwo' -u root:R00t
printf 'R00t\nthree' | ETCDCTL_API=2 ETCDCTL_USER=app ETCDCTL_PASSWORD=s3same conclavectl -u root set /piped
holds /piped three -u root:R00t
echo four | ETCDCTL_API='' ETCDCTL_USER=app ETCDCTL_PASSWORD=R00t conclavectl -u root lock /lock -- cat | grep -x four

# replace_password COMMAND PASSWORD
replace_password() {
  stop member TERM
  serve recovery/lost-root-password-1 "s|…|$(alone default)|" http://127.0.0.1:23790
  printf '%s\n' "$2" "$2" | enter "$1"
  stop member TERM
  serve_default
  holds /app/a 1 -u "root:$2"
  responds 401 /app/a -u root:R00t
}
replace_password recovery/lost-root-password-2 new
replace_password recovery/lost-root-password-3 newer
