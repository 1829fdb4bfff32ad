/**
 * The table of faults. It runs Conclave or etcd on separate hosts, measures what clients get, and
 * compares that with what Conclave reports. It needs Linux and root.
 */
package io.conclave.testkit.faults;
