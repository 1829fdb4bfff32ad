/**
 * The Prometheus metrics of a member. {@code Metrics} and its groups declare all of them, with
 * etcd's names where etcd has one. {@code Repairs} counts the faults that the member heals. This
 * package depends on no other package of Conclave.
 */
package io.conclave.metrics;
