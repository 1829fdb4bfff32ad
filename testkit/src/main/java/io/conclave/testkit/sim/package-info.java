/**
 * Simulates whole clusters in one thread from one seed, with faults and safety checks. Start at
 * {@code Simulation}. It runs the pure packages of {@code actors} and {@code persistence.values},
 * and may use {@code testkit.linear}.
 */
package io.conclave.testkit.sim;
