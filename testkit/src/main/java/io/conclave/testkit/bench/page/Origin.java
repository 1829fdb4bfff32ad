package io.conclave.testkit.bench.page;

/**
 * Says when, where and with which programs a table was measured.
 *
 * @param previous the version of the previous release; empty if it was left out
 * @param etcd the version of etcd
 */
public record Origin(String commit, String date, String machine, String previous, String etcd) {}
