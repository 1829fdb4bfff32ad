package io.conclave.node.peerport;

import io.conclave.net.tls.HandshakeFailure;
import io.conclave.node.peerport.PeerPort.ResetReason;
import java.nio.ByteBuffer;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * The {@link SSLEngine} at one end of an Artery connection. It either uses TLS or passes plain text
 * through unchanged. Artery uses TLS for all connections or for none, but a cluster that migrates
 * from http to https needs both.
 *
 * <p>With TLS, the engine also checks the framing, as {@link PeerPort} does for plain text: if no
 * client certificate is required, anyone can connect.
 *
 * <p>Used by one thread at a time.
 */
final class PeerEngine extends SSLEngine {
  /** The first byte of our Artery magic. No TLS record begins with it. */
  private static final byte PLAIN = 1;

  private final SSLEngine tls;
  private final Optional<Server> server;

  /**
   * Whether the connection is plain text. Empty for an accepted connection until its first bytes
   * arrive.
   */
  private Optional<Boolean> isPlain;

  private Optional<PeerConnection> connection = Optional.empty();

  /** Whether the end of a handshake was reported. Plain text has none, but callers wait for it. */
  private boolean handshakeReported;

  /** Whether the peer's certificate has passed {@link PeerTls#checkMember}. */
  private boolean peerVerified;

  private boolean inboundClosed;
  private boolean outboundClosed;

  /**
   * The additional state of an accepted connection.
   *
   * @param acceptsPlain whether plain text is allowed
   * @param owner finds the connection, and checks the peer's certificate
   */
  private record Server(boolean acceptsPlain, FrameGuard guard, PeerTls owner) {}

  private PeerEngine(SSLEngine tls, Optional<Server> server, Optional<Boolean> isPlain) {
    this.tls = tls;
    this.server = server;
    this.isPlain = isPlain;
  }

  static SSLEngine ofClient(SSLEngine tls, boolean isPlain) {
    return isPlain ? new PeerEngine(tls, Optional.empty(), Optional.of(true)) : tls;
  }

  static SSLEngine ofServer(SSLEngine tls, boolean acceptsPlain, FrameGuard guard, PeerTls owner) {
    Server server = new Server(acceptsPlain, guard, owner);
    return new PeerEngine(tls, Optional.of(server), Optional.empty());
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer from, ByteBuffer[] to, int offset, int length)
      throws SSLException {
    if (isPlain.isEmpty() && !detectProtocol(from, server.orElseThrow())) {
      return new SSLEngineResult(Status.BUFFER_UNDERFLOW, HandshakeStatus.NEED_UNWRAP, 0, 0);
    }
    if (isPlain.orElseThrow()) {
      return copy(from, to[offset], inboundClosed);
    }
    ByteBuffer clear = to[offset].duplicate();
    SSLEngineResult result =
        handshaking(() -> {
          SSLEngineResult one = tls.unwrap(from, to, offset, length);
          if (one.bytesProduced() > 0) {
            verifyPeer(); // Data can arrive before the end of the handshake is reported.
          }
          return one;
        });
    if (result.bytesProduced() > 0) {
      inspect(clear.limit(clear.position() + result.bytesProduced()), server.orElseThrow().guard());
    }
    return result;
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] from, int offset, int length, ByteBuffer to)
      throws SSLException {
    return isPlain.orElse(false)
        ? copy(from[offset], to, outboundClosed)
        : handshaking(() -> tls.wrap(from, offset, length, to));
  }

  /**
   * Detects whether the connection is plain text or TLS. Returns false if more bytes are needed.
   */
  private boolean detectProtocol(ByteBuffer first, Server as) {
    if (as.acceptsPlain() && first.hasRemaining() && first.get(first.position()) == PLAIN) {
      isPlain = Optional.of(true);
    } else if (PeerTls.hasRandom(first)) {
      isPlain = Optional.of(false);
      connection = as.owner().senderOf(first);
    }
    return isPlain.isPresent();
  }

  private interface Step {
    SSLEngineResult run() throws SSLException;
  }

  private SSLEngineResult handshaking(Step step) throws SSLException {
    try {
      SSLEngineResult result = step.run();
      if (result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
        verifyPeer();
      }
      return result;
    } catch (SSLException refused) {
      connection.ifPresent(one -> one.failed(ResetReason.TLS, HandshakeFailure.reason(refused)));
      throw closeAfter(refused);
    }
  }

  private void verifyPeer() throws SSLException {
    if (!peerVerified) {
      PeerTls owner = server.orElseThrow().owner();
      owner.watchIncoming(tls, connection);
      owner.checkMember(tls.getSession());
      owner.addressCheck().require(tls.getSession(), connection.map(PeerConnection::address));
      peerVerified = true;
    }
  }

  /**
   * Closes the engine after an error. Artery keeps a connection until its engine closes, whatever
   * it throws.
   */
  private SSLException closeAfter(SSLException refused) {
    tls.closeOutbound();
    return refused;
  }

  private void inspect(ByteBuffer clear, FrameGuard guard) throws SSLException {
    Optional<ResetReason> refusal = guard.inspect(clear);
    if (refusal.isPresent()) {
      ResetReason why = refusal.get();
      connection.ifPresent(one -> one.failed(why, "the peer does not use the members' protocol"));
      throw closeAfter(new SSLException("the peer sent an invalid Artery frame"));
    }
    connection.ifPresent(one -> one.received(guard.completedFrame(), guard.unfinishedBytes()));
  }

  private SSLEngineResult copy(ByteBuffer from, ByteBuffer to, boolean closed) {
    if (closed) {
      return new SSLEngineResult(Status.CLOSED, HandshakeStatus.NOT_HANDSHAKING, 0, 0);
    }
    int count = Math.min(from.remaining(), to.remaining());
    to.put(from.slice(from.position(), count));
    from.position(from.position() + count);
    HandshakeStatus status =
        handshakeReported ? HandshakeStatus.NOT_HANDSHAKING : HandshakeStatus.FINISHED;
    handshakeReported = true;
    return new SSLEngineResult(Status.OK, status, count, count);
  }

  @Override
  public HandshakeStatus getHandshakeStatus() {
    if (isPlain.isEmpty()) {
      return HandshakeStatus.NEED_UNWRAP;
    }
    if (!isPlain.get()) {
      return tls.getHandshakeStatus();
    }
    return handshakeReported || outboundClosed
        ? HandshakeStatus.NOT_HANDSHAKING
        : HandshakeStatus.NEED_WRAP;
  }

  @Override
  public void beginHandshake() throws SSLException {
    if (!isPlain.orElse(false)) {
      tls.beginHandshake();
    }
  }

  @Override
  public void closeInbound() throws SSLException {
    inboundClosed = true;
    if (isPlain.isPresent() && !isPlain.get()) {
      tls.closeInbound();
    }
  }

  @Override
  public boolean isInboundDone() {
    return isPlain.orElse(true) ? inboundClosed : tls.isInboundDone();
  }

  @Override
  public void closeOutbound() {
    outboundClosed = true;
    tls.closeOutbound();
  }

  @Override
  public boolean isOutboundDone() {
    return isPlain.orElse(true) ? outboundClosed : tls.isOutboundDone();
  }

  @Override
  public Runnable getDelegatedTask() {
    return tls.getDelegatedTask();
  }

  @Override
  public SSLSession getSession() {
    return tls.getSession();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return tls.getSupportedCipherSuites();
  }

  @Override
  public String[] getEnabledCipherSuites() {
    return tls.getEnabledCipherSuites();
  }

  @Override
  public void setEnabledCipherSuites(String[] suites) {
    tls.setEnabledCipherSuites(suites);
  }

  @Override
  public String[] getSupportedProtocols() {
    return tls.getSupportedProtocols();
  }

  @Override
  public String[] getEnabledProtocols() {
    return tls.getEnabledProtocols();
  }

  @Override
  public void setEnabledProtocols(String[] protocols) {
    tls.setEnabledProtocols(protocols);
  }

  @Override
  public void setUseClientMode(boolean client) {
    tls.setUseClientMode(client);
  }

  @Override
  public boolean getUseClientMode() {
    return tls.getUseClientMode();
  }

  @Override
  public void setNeedClientAuth(boolean need) {
    tls.setNeedClientAuth(need);
  }

  @Override
  public boolean getNeedClientAuth() {
    return tls.getNeedClientAuth();
  }

  @Override
  public void setWantClientAuth(boolean want) {
    tls.setWantClientAuth(want);
  }

  @Override
  public boolean getWantClientAuth() {
    return tls.getWantClientAuth();
  }

  @Override
  public void setEnableSessionCreation(boolean enabled) {
    tls.setEnableSessionCreation(enabled);
  }

  @Override
  public boolean getEnableSessionCreation() {
    return tls.getEnableSessionCreation();
  }
}
