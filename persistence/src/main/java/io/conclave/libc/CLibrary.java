package io.conclave.libc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The functions of the C library that the programs call, on 64-bit systems. Their man pages
 * describe them. An embedded member calls them only if its JVM {@link #isAllowed allows} that.
 */
public final class CLibrary {
  /** {@code SIG_DFL}, which is a null pointer. */
  private static final long DEFAULT_ACTION = 0;

  // The values of Linux.
  private static final int F_GETFL = 3;
  private static final int F_SETFL = 4;
  private static final int O_APPEND = 0x400;

  /** Keeps the linked functions by name, because linking takes far longer than a call. */
  private static final Map<String, MethodHandle> LINKED = new ConcurrentHashMap<>();

  private CLibrary() {}

  /** Returns whether the JVM was started with native access, so that it warns of no call. */
  public static boolean isAllowed() {
    return CLibrary.class.getModule().isNativeAccessEnabled();
  }

  /** Both buffers must be direct, and {@code path} must come from {@link #text}. */
  public static int statvfs(ByteBuffer path, ByteBuffer result) {
    return call(Integer.class, "statvfs", path, result);
  }

  /** Copies a text to native memory, as a string of C. */
  public static ByteBuffer text(String text) {
    return copy((text + '\0').getBytes(UTF_8));
  }

  public static int socket(int family, int type, int protocol) {
    return call(Integer.class, "socket", family, type, protocol);
  }

  public static long sendTo(int socket, byte[] message, int flags, byte[] address) {
    long length = message.length;
    return call(
        Long.class, "sendto", socket, copy(message), length, flags, copy(address), address.length);
  }

  public static int close(int descriptor) {
    return call(Integer.class, "close", descriptor);
  }

  /**
   * @throws NoSuchElementException if the C library is too old to have this function
   */
  public static void closeRange(int first, int last, int flags) {
    call(Integer.class, "close_range", first, last, flags);
  }

  /**
   * Makes each write to a descriptor go to the end of its file. Does nothing except on Linux with
   * native access.
   */
  public static void switchToAppending(int descriptor) {
    if ("Linux".equals(System.getProperty("os.name")) && isAllowed()) {
      int flags = call(Integer.class, "fcntl", descriptor, F_GETFL, 0);
      call(Integer.class, "fcntl", descriptor, F_SETFL, flags | O_APPEND);
    }
  }

  public static int madvise(long address, long length, int advice) {
    return call(Integer.class, "madvise", address, length, advice);
  }

  public static void restoreDefaultAction(int signal) {
    call(Long.class, "signal", signal, DEFAULT_ACTION);
  }

  public static void raise(int signal) {
    call(Integer.class, "raise", signal);
  }

  /** Replaces the program of this process. Returns only if that fails. */
  public static void execv(String program, List<String> words) {
    try (Arena arena = Arena.ofConfined()) {
      // A null pointer ends the list.
      MemorySegment argv = arena.allocate(ValueLayout.ADDRESS, words.size() + 1L);
      for (int i = 0; i < words.size(); i++) {
        argv.setAtIndex(ValueLayout.ADDRESS, i, arena.allocateFrom(words.get(i)));
      }
      call(Integer.class, "execv", text(program), argv.asByteBuffer());
    }
  }

  /** Copies bytes to native memory. */
  private static ByteBuffer copy(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(0, bytes);
  }

  /**
   * Calls a function. Its result and each argument is an {@code Integer} or a {@code Long}; an
   * argument may also be a direct buffer, which is passed as a pointer.
   */
  public static <T> T call(Class<T> result, String name, Object... arguments) {
    var layouts = new MemoryLayout[arguments.length];
    Object[] values = new Object[arguments.length];
    for (int i = 0; i < arguments.length; i++) {
      layouts[i] = layoutOf(arguments[i].getClass());
      values[i] =
          arguments[i] instanceof ByteBuffer buffer ? MemorySegment.ofBuffer(buffer) : arguments[i];
    }
    try {
      MethodHandle function =
          LINKED.computeIfAbsent(
              name, _ -> link(name, FunctionDescriptor.of(layoutOf(result), layouts)));
      return result.cast(function.invokeWithArguments(values));
    } catch (NoSuchElementException missing) {
      throw missing;
    } catch (Throwable unexpected) { // C functions don't throw, but method handles declare it
      throw new IllegalStateException("can't call " + name + " of the C library", unexpected);
    }
  }

  @SuppressWarnings("restricted") // The launchers enable native access, and others ask isAllowed.
  private static MethodHandle link(String name, FunctionDescriptor descriptor) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), descriptor);
  }

  private static ValueLayout layoutOf(Class<?> type) {
    if (type == Integer.class) {
      return ValueLayout.JAVA_INT;
    }
    return type == Long.class ? ValueLayout.JAVA_LONG : ValueLayout.ADDRESS;
  }
}
