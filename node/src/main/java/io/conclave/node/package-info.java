/**
 * Starts and stops a member. {@code Main} is the entry point of the process, and {@code
 * RunningMember} starts a member inside another program. It may use all modules except {@code
 * testkit}.
 */
package io.conclave.node;
