/**
 * The long run, which looks for resources that grow under a steady load. {@link
 * io.conclave.testkit.soak.Soak} is the command. It uses {@code testkit.process} and {@code
 * testkit.wire}.
 */
package io.conclave.testkit.soak;
