/**
 * The v2 commands, and the choice between them and the v3 commands of the same name. Its tests are
 * in the testkit: {@code CommandReplayTest} compares the commands with etcdctl's, {@code
 * CommandLineTest} runs those that etcdctl lacks, and {@code V3CommandLineTest} tests the choice.
 */
package io.conclave.ctl.v2;
