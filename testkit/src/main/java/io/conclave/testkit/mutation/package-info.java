/**
 * Plants bugs in the sources, and checks that the simulation finds them. Start at {@code BugHunt}.
 * It may use {@code testkit.sim}.
 */
package io.conclave.testkit.mutation;
