/**
 * Injects faults into a real cluster while clients work, and checks their histories. Start at
 * {@code Torture}. It may use {@code testkit.process}, {@code testkit.wire} and {@code
 * testkit.linear}.
 */
package io.conclave.testkit.torture;
