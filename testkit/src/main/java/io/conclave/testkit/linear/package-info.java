/**
 * Checks histories of register operations for linearizability. Start at {@code
 * LinearizabilityChecker}. The simulator and the fault injection use it, and it uses neither.
 */
package io.conclave.testkit.linear;
