package io.conclave.ctl.grpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decodes the header blocks of responses (RFC 7541). The connection sets the size of the dynamic
 * table to zero. Of the static table, only {@code :status} is of interest.
 */
final class ResponseHeaders {
  private static final int FIRST_STATUS = 8;
  private static final List<String> STATUSES =
      List.of("200", "204", "206", "304", "400", "404", "500");

  /**
   * The length of each byte's Huffman code, from {@code a} for 5 bits to {@code z} for 30. The code
   * is canonical, so the lengths determine it.
   */
  private static final String CODE_LENGTHS =
      "isxxxxxxxtzxxzxxxxxxxxzxxxxxxxxxbffhibdgffdgdbbbaaabbbbbbbcdkbhf"
          + "ibccccccccccccccccccccccdcdioijbkabababbbaccbbbabcbaabccccckgjix"
          + "prpprrrsrssssststtrstssssqrsrsstrqprrssqsrrtqrssqqrqsrssprrrsrrs"
          + "vvporsruvvvwwvtuoqvwwvwtqqvvxwwwptpqrqqsrruuttvsvwvvwwwwwxwwwwwv";

  private ResponseHeaders() {}

  static Map<String, String> decode(byte[] block) throws IOException {
    Map<String, String> headers = new HashMap<>();
    ByteBuffer in = ByteBuffer.wrap(block);
    try {
      while (in.hasRemaining()) {
        int first = in.get() & 0xff;
        if (first >= 0x80) {
          int index = integer(in, first, 0x7f);
          if (isStatus(index)) {
            headers.put(":status", STATUSES.get(index - FIRST_STATUS));
          }
        } else if ((first & 0xe0) == 0x20) {
          integer(in, first, 0x1f); // a change of the dynamic table's size
        } else {
          int index = integer(in, first, first >= 0x40 ? 0x3f : 0x0f);
          String name = index == 0 ? string(in) : isStatus(index) ? ":status" : "";
          headers.put(name, string(in));
        }
      }
    } catch (BufferUnderflowException truncated) {
      throw malformed();
    }
    return headers;
  }

  private static boolean isStatus(int index) {
    return index >= FIRST_STATUS && index < FIRST_STATUS + STATUSES.size();
  }

  private static int integer(ByteBuffer in, int first, int mask) throws IOException {
    int value = first & mask;
    if (value < mask) {
      return value;
    }
    for (int shift = 0; shift <= 21; shift += 7) {
      byte next = in.get();
      value += (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw malformed();
  }

  private static String string(ByteBuffer in) throws IOException {
    byte first = in.get();
    int length = integer(in, first, 0x7f);
    if (length > in.remaining()) {
      throw malformed();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return first < 0 ? huffman(bytes) : new String(bytes, ISO_8859_1);
  }

  private static String huffman(byte[] bytes) throws IOException {
    var text = new StringBuilder();
    int bits = 0;
    int rank = 0; // of the bits so far, among the codes and prefixes of their length
    for (int i = 0; i < bytes.length * 8; i++) {
      rank = rank << 1 | bytes[i / 8] >> 7 - i % 8 & 1;
      int letter = 'a' - 5 + ++bits;
      if (letter > 'z') {
        throw malformed();
      }
      int symbol = CODE_LENGTHS.indexOf(letter);
      for (; symbol >= 0 && rank > 0; rank--) {
        symbol = CODE_LENGTHS.indexOf(letter, symbol + 1);
      }
      if (symbol >= 0) {
        text.append((char) symbol);
        bits = 0;
      }
    }
    return text.toString();
  }

  private static IOException malformed() {
    return new IOException("the headers of the response are malformed");
  }
}
