package io.conclave.member.repair;

import java.nio.file.Path;

/**
 * The settings of the {@link ValueRepairActor}.
 *
 * @param list the file that lists all uses of damaged values, while there are any
 */
public record RepairSettings(ScrubPace scrub, Path list) {}
