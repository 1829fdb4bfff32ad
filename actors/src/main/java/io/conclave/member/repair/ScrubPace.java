package io.conclave.member.repair;

import java.time.Duration;

/**
 * How quickly and how often all values on disk are verified.
 *
 * @param bytesPerSecond the rate of a pass; with 0, only suspected files are verified
 * @param pause the time between two passes
 */
public record ScrubPace(long bytesPerSecond, Duration pause) {}
