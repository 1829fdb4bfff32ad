/**
 * Does the I/O of {@code --auto-join}, whose decisions are in {@code member.recovery}. Start at
 * {@code EmptyStart} for a joining member, and at {@code AdmissionService} for the others. It may
 * use {@code node.bootstrap}, the packages that this uses, and the lower modules.
 */
package io.conclave.node.autojoin;
