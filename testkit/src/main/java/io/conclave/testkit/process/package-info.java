/**
 * Starts members as real processes for tests. Start at {@code MemberProcess}. It may use {@code
 * testkit.wire}.
 */
package io.conclave.testkit.process;
