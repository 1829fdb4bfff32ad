/**
 * The versioned binary formats of Raft's data. {@code EntryCodec} encodes what is stored on disk,
 * and {@code PeerMessageCodec} what is sent to peers. It depends on {@code raft.core} and {@code
 * base}.
 */
package io.conclave.raft.codec;
