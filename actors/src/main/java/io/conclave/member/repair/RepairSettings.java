package io.conclave.member.repair;

import java.nio.file.Path;

/**
 * The settings of the {@link ValueRepairActor}.
 *
 * @param scrubBytesPerSecond the rate at which all values are verified; 0 for never
 * @param list the file that lists all uses of damaged values, while there are any
 */
public record RepairSettings(long scrubBytesPerSecond, Path list) {}
