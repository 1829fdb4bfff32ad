/**
 * The commands of etcdctl 3, and Conclave's own commands that use the v3 API, as picocli commands.
 * Start at {@code Root}; each command extends {@code V3Command}. It may use {@code ctl.grpc},
 * {@code ctl.process}, and other classes that need no Pekko.
 */
package io.conclave.ctl.v3;
