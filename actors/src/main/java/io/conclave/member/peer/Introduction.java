package io.conclave.member.peer;

/**
 * The information that a member sends about itself in a handshake.
 *
 * @param recovered how far its journal and its log reached at the start of its boot
 * @param bootstrapHash hash of its bootstrap entry, 0 if it has none yet
 * @param address host and port of its Artery endpoint, as spelled in its own configuration
 */
public record Introduction(Pins.Known recovered, long bootstrapHash, String address) {}
