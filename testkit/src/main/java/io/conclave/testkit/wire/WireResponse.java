package io.conclave.testkit.wire;

import io.conclave.base.Bytes;

/** A complete response, with the transfer encoding of its body removed. */
public record WireResponse(WireHead head, Bytes body) {}
