/**
 * The formats, levels and outputs of the server's log. Start at {@code StartupLog}, which works
 * before Logback is loaded. It uses no other package of this module.
 */
package io.conclave.node.log;
