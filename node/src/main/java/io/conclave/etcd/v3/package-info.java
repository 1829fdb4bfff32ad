/**
 * The v3 store of etcd: its import from a database and the log after it, its merge with a v2 store,
 * and its export as a snapshot file.
 */
package io.conclave.etcd.v3;
