/**
 * The format and the levels of the server's log. Start at {@code StartupLog}, which defines the
 * line format and works before Logback is loaded. It uses no other package of this module.
 */
package io.conclave.node.log;
