/**
 * Parses and validates etcd's flags and variables. {@code Flag} lists them, and {@code
 * NodeSettings} is the result. It may use {@code node.log} and the lower modules.
 */
package io.conclave.node.flags;
