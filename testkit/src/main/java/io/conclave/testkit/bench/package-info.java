/**
 * The benchmark that puts the same load on Conclave and on a peer. Start at {@code Bench}. {@code
 * PageBench} runs every {@code Section} of the performance page.
 */
package io.conclave.testkit.bench;
