/**
 * The programs that run the v3 commands with picocli. Start at {@code Root}. It and its subpackages
 * may use {@code ctl.grpc}, {@code ctl.process}, and other classes that need no Pekko.
 */
package io.conclave.ctl.v3;
