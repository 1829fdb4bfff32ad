/**
 * The command line of the simulator and of the search for planted bugs. Start at {@code Simulate}.
 * It may use {@code testkit.sim} and {@code testkit.mutation}.
 */
package io.conclave.testkit.simulate;
