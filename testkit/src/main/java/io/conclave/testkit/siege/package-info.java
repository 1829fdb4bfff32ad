/**
 * Sends hostile and clumsy clients to one member, which must keep serving others. Start at {@code
 * Siege}. It may use {@code testkit.process} and {@code testkit.wire}.
 */
package io.conclave.testkit.siege;
