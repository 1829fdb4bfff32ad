package io.conclave.persistence.values;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Value files in memory, which know what a power loss would leave of them. */
final class MemoryValueDisk implements ValueDisk {
  private final Map<Long, MemoryFile> files = new TreeMap<>();
  private Set<Long> durableNumbers = Set.of();
  private boolean failsNextSync;
  private int reads;

  int reads() {
    return reads;
  }

  void flipByte(Handle handle) {
    files.get(handle.file()).content[(int) handle.offset()] ^= 1;
  }

  /** Makes one sync of a file fail. As in Linux, the next one reports success. */
  void failNextSync() {
    failsNextSync = true;
  }

  boolean isDurable(Handle handle) {
    return durableNumbers.contains(handle.file())
        && handle.offset() + handle.length() <= files.get(handle.file()).syncedBytes;
  }

  @Override
  public List<Long> numbers() {
    return List.copyOf(files.keySet());
  }

  @Override
  public File open(long number) {
    return files.get(number);
  }

  @Override
  public File create(long number) {
    files.put(number, new MemoryFile());
    return open(number);
  }

  @Override
  public void delete(long number) {
    files.remove(number);
  }

  @Override
  public void syncDirectory() {
    durableNumbers = Set.copyOf(files.keySet());
  }

  @Override
  public String name(long number) {
    return Long.toString(number);
  }

  @Override
  public long spareBytes() {
    return 1L << 40;
  }

  private final class MemoryFile implements File {
    private byte[] content = new byte[0];
    private int syncedBytes;

    @Override
    public long size() {
      return content.length;
    }

    @Override
    public boolean read(byte[] into, long offset) {
      reads++;
      if (offset + into.length > content.length) {
        return false;
      }
      ByteBuffer.wrap(content).get((int) offset, into);
      return true;
    }

    @Override
    public void write(ByteBuffer bytes, long offset) {
      content = Arrays.copyOf(content, (int) offset + bytes.remaining());
      bytes.get(content, (int) offset, bytes.remaining());
    }

    @Override
    public void sync() throws IOException {
      if (failsNextSync) {
        failsNextSync = false;
        throw new IOException("the test fails this sync");
      }
      syncedBytes = content.length;
    }

    @Override
    public void close() {}
  }
}
