/**
 * Training runs for the ahead-of-time caches, which make the programs start faster. The build runs
 * {@code MemberRehearsal} and {@code ProxyRehearsal}. It may use any package, and no other package
 * uses it.
 */
package io.conclave.aot;
