package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Rpc;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * A gRPC connection over TLS that keeps many calls in progress, and discards their responses. It
 * shares the machine with the server, and a full client would take more processor time than the
 * server does. One thread sends, and another one receives.
 */
final class FloodConnection {
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RESET = 3;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int WINDOW_UPDATE = 8;
  private static final int END_STREAM = 1;
  private static final int ACK = 1;
  private static final int END_HEADERS = 4;
  private static final int INITIAL_WINDOW_SIZE = 4;
  private static final int DEFAULT_WINDOW = 65_535;
  private static final int FRAME_BYTES = 16 << 10;
  private static final int RECEIVE_WINDOW = 1 << 30;

  private final DataInputStream in;
  private final DataOutputStream out;

  // The monitor guards all of the following fields.
  private final Map<Integer, Call> calls = new HashMap<>();
  private final Set<Call> sending = new LinkedHashSet<>();
  private final List<Frame> control = new ArrayList<>();
  private int nextId = 1;
  private int initialWindow = DEFAULT_WINDOW;
  private long window = DEFAULT_WINDOW;
  private long succeeded;
  private long failed;
  private boolean isBroken;

  private record Frame(int type, int flags, int stream, Bytes payload) {}

  private static final class Call {
    final int id;
    final Bytes request;
    int sentBytes;

    /** The increments of the stream's window so far. */
    long granted;

    boolean hasMessage;

    Call(int id, Bytes request) {
      this.id = id;
      this.request = request;
    }
  }

  /** Connects with the JVM's default certificates. */
  FloodConnection(URI member) throws IOException {
    var socket =
        (SSLSocket) SSLSocketFactory.getDefault().createSocket(member.getHost(), member.getPort());
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    socket.setSSLParameters(parameters);
    socket.setTcpNoDelay(true);
    socket.startHandshake();
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 4 * FRAME_BYTES));
    out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), 4 * FRAME_BYTES));
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    var setting =
        ByteBuffer.allocate(6).putShort((short) INITIAL_WINDOW_SIZE).putInt(RECEIVE_WINDOW);
    write(List.of(new Frame(SETTINGS, 0, 0, Bytes.adopt(setting.array())), grant(RECEIVE_WINDOW)));
    Thread.ofPlatform().daemon().start(this::receive);
  }

  /** Keeps {@code count} calls in progress until the deadline, and then waits for their ends. */
  void flood(Rpc<?, ?> method, List<Bytes> requests, int count, long deadlineNanos)
      throws IOException, InterruptedException {
    Bytes headers =
        Bytes.join(
            List.of(
                header(":method", "POST"),
                header(":scheme", "https"),
                header(":authority", "store"),
                header(":path", "/" + method.path()),
                header("content-type", "application/grpc"),
                header("te", "trailers")));
    while (true) {
      List<Frame> frames = new ArrayList<>();
      synchronized (this) {
        while (calls.size() < count && System.nanoTime() < deadlineNanos) {
          var call = new Call(nextId, requests.get(nextId / 2 % requests.size()));
          nextId += 2;
          calls.put(call.id, call);
          sending.add(call);
          frames.add(new Frame(HEADERS, END_HEADERS, call.id, headers));
          addData(call, frames);
        }
        List.copyOf(sending).forEach(call -> addData(call, frames));
        frames.addAll(control);
        control.clear();
        if (isBroken) {
          throw new IOException("the server has closed a connection of the flood");
        } else if (calls.isEmpty()) {
          return;
        } else if (frames.isEmpty()) {
          wait();
        }
      }
      write(frames);
    }
  }

  /** Adds as much of a request as flow control allows. */
  private void addData(Call call, List<Frame> frames) {
    while (call.sentBytes < call.request.length()) {
      long allowed = Math.min(window, initialWindow + call.granted - call.sentBytes);
      int left = call.request.length() - call.sentBytes;
      int bytes = (int) Math.min(Math.min(left, FRAME_BYTES), allowed);
      if (bytes <= 0) {
        return;
      }
      Bytes part = call.request.slice(call.sentBytes, call.sentBytes + bytes);
      frames.add(new Frame(DATA, bytes == left ? END_STREAM : 0, call.id, part));
      call.sentBytes += bytes;
      window -= bytes;
    }
    sending.remove(call);
  }

  /** Encodes a field as a literal of HPACK. Its name and value are shorter than 127 bytes. */
  private static Bytes header(String name, String value) {
    return Bytes.utf8("\0" + (char) name.length() + name + (char) value.length() + value);
  }

  private static Frame grant(int bytes) {
    return new Frame(
        WINDOW_UPDATE, 0, 0, Bytes.adopt(ByteBuffer.allocate(4).putInt(bytes).array()));
  }

  private void write(List<Frame> frames) throws IOException {
    for (Frame frame : frames) {
      out.writeInt(frame.payload().length() << 8 | frame.type());
      out.writeByte(frame.flags());
      out.writeInt(frame.stream());
      out.write(frame.payload().unsafeArray());
    }
    out.flush();
  }

  private void receive() {
    byte[] payload = new byte[FRAME_BYTES];
    try {
      for (int unacknowledged = 0; ; ) {
        int lengthAndType = in.readInt();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        int length = lengthAndType >>> 8;
        int type = lengthAndType & 0xff;
        in.readFully(payload, 0, length);
        unacknowledged += type == DATA ? length : 0;
        synchronized (this) {
          onFrame(type, flags, stream, ByteBuffer.wrap(payload, 0, length));
          if (unacknowledged > RECEIVE_WINDOW / 2) {
            control.add(grant(unacknowledged));
            unacknowledged = 0;
          }
          if (!control.isEmpty() || type != DATA) {
            notifyAll();
          }
        }
      }
    } catch (IOException closed) {
      synchronized (this) {
        isBroken = true;
        notifyAll();
      }
    }
  }

  /** A call has succeeded if it ends with a message, because an error has only headers. */
  private void onFrame(int type, int flags, int stream, ByteBuffer payload) {
    Call call = calls.get(stream);
    if (type == SETTINGS && flags != ACK) {
      while (payload.hasRemaining()) {
        int id = payload.getShort();
        int value = payload.getInt();
        initialWindow = id == INITIAL_WINDOW_SIZE ? value : initialWindow;
      }
      control.add(new Frame(SETTINGS, ACK, 0, Bytes.EMPTY));
    } else if (type == PING && flags != ACK) {
      control.add(new Frame(PING, ACK, 0, Bytes.copyOf(payload)));
    } else if (type == WINDOW_UPDATE && stream == 0) {
      window += payload.getInt();
    } else if (call != null && type == WINDOW_UPDATE) {
      call.granted += payload.getInt();
    } else if (call != null && type == DATA) {
      call.hasMessage = true;
    } else if (call != null && (type == RESET || (type == HEADERS && (flags & END_STREAM) != 0))) {
      calls.remove(stream);
      sending.remove(call);
      boolean hasSucceeded = type == HEADERS && call.hasMessage;
      succeeded += hasSucceeded ? 1 : 0;
      failed += hasSucceeded ? 0 : 1;
    }
  }

  synchronized long succeeded() {
    return succeeded;
  }

  synchronized long failed() {
    return failed;
  }
}
