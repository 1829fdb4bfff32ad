/**
 * The benchmark that puts the same load on Conclave and on a peer. Start at {@code Bench}. It
 * reaches servers only over the network, except that {@code KubernetesBench} starts them itself.
 */
package io.conclave.testkit.bench;
