package io.conclave.ctl.archive.store;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The keys to which a copy is encrypted.
 *
 * @param fingerprints those of the encryption keys, sorted; a renewal does not change them
 * @param expiry the first time at which a recipient has no usable key, which may be in the past
 */
public record Recipients(List<String> fingerprints, Optional<Instant> expiry) {}
