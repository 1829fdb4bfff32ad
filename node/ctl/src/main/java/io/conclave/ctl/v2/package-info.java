/**
 * The v2 commands. Their tests are in the testkit: {@code CommandReplayTest} compares the commands
 * with etcdctl's, and {@code CommandLineTest} runs those that etcdctl lacks.
 */
package io.conclave.ctl.v2;
