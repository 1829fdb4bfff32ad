/** The commands of etcdctl and etcdutl. Start at {@code GetCommand}. It may use {@code command}. */
package io.conclave.ctl.v3.etcd;
