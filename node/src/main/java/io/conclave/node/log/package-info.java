/**
 * The formats, levels and outputs of the server's log. Start at {@code StartupLog}, which works
 * before Logback is loaded. Of this module, it uses only {@code systemd}.
 */
package io.conclave.node.log;
