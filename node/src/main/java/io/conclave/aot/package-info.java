/**
 * Training runs for the ahead-of-time caches, which make the programs start faster. The build runs
 * {@code MemberRehearsal} and {@code ProxyRehearsal}. It may use any package, and only the training
 * of the command line uses it.
 */
package io.conclave.aot;
