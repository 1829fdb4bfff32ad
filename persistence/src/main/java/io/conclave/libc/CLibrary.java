package io.conclave.libc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.invoke.MethodHandle;
import java.lang.reflect.Array;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The functions of the C library that the programs call, on 64-bit systems. Their man pages
 * describe them. An embedded member calls them only if its JVM {@link #isAllowed allows} that.
 *
 * <p>The calls go through {@code java.lang.foreign}, which is final only since Java 22. This class
 * reaches that package by reflection, so that the whole module compiles for Java 21. There it is a
 * preview with the same methods, and reflection needs no {@code --enable-preview}.
 */
public final class CLibrary {
  /** {@code SIG_DFL}, which is a null pointer. */
  private static final long DEFAULT_ACTION = 0;

  /** Keeps the linked functions by name, because linking takes far longer than a call. */
  private static final Map<String, MethodHandle> LINKED = new ConcurrentHashMap<>();

  private CLibrary() {}

  /** Returns whether the JVM was started with native access, so that it warns of no call. */
  public static boolean isAllowed() {
    try {
      return (boolean)
          Module.class.getMethod("isNativeAccessEnabled").invoke(CLibrary.class.getModule());
    } catch (ReflectiveOperationException unknown) {
      return false;
    }
  }

  /** Both buffers must be direct, and {@code path} must come from {@link #text}. */
  public static int statvfs(ByteBuffer path, ByteBuffer result) {
    return call(Integer.class, "statvfs", path, result);
  }

  /** Copies a text to native memory, as a string of C. */
  public static ByteBuffer text(String text) {
    return copy(terminated(text));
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
    List<byte[]> texts = words.stream().map(CLibrary::terminated).toList();
    // One buffer holds the pointers, a null pointer, and the texts to which they point.
    int pointerBytes = (texts.size() + 1) * Long.BYTES;
    int textBytes = texts.stream().mapToInt(text -> text.length).sum();
    ByteBuffer argv = ByteBuffer.allocateDirect(pointerBytes + textBytes);
    argv.order(ByteOrder.nativeOrder());
    long start = addressOf(argv);
    int offset = pointerBytes;
    for (byte[] text : texts) {
      argv.putLong(start + offset).put(offset, text);
      offset += text.length;
    }
    call(Integer.class, "execv", text(program), argv.clear());
  }

  private static byte[] terminated(String text) {
    return (text + '\0').getBytes(UTF_8);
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
    try {
      Object layouts = Array.newInstance(foreign("MemoryLayout"), arguments.length);
      Object[] values = new Object[arguments.length];
      for (int i = 0; i < arguments.length; i++) {
        Array.set(layouts, i, layoutOf(arguments[i].getClass()));
        values[i] = arguments[i] instanceof ByteBuffer buffer ? segmentOf(buffer) : arguments[i];
      }
      MethodHandle function = LINKED.get(name);
      if (function == null) {
        function = link(name, layoutOf(result), layouts);
        LINKED.put(name, function);
      }
      return result.cast(function.invokeWithArguments(values));
    } catch (NoSuchElementException missing) {
      throw missing;
    } catch (Throwable unexpected) { // C functions don't throw, but method handles declare it
      throw new IllegalStateException("can't call " + name + " of the C library", unexpected);
    }
  }

  /** Does {@code linker.downcallHandle(function, FunctionDescriptor.of(result, parameters))}. */
  private static MethodHandle link(String name, Object result, Object parameters)
      throws ReflectiveOperationException {
    Class<?> linkers = foreign("Linker");
    Object linker = linkers.getMethod("nativeLinker").invoke(null);
    Object library = linkers.getMethod("defaultLookup").invoke(linker);
    var function =
        (Optional<?>) foreign("SymbolLookup").getMethod("find", String.class).invoke(library, name);
    Class<?> descriptors = foreign("FunctionDescriptor");
    Object descriptor =
        descriptors
            .getMethod("of", foreign("MemoryLayout"), parameters.getClass())
            .invoke(null, result, parameters);
    Object noOptions = Array.newInstance(foreign("Linker$Option"), 0);
    return (MethodHandle)
        linkers
            .getMethod(
                "downcallHandle", foreign("MemorySegment"), descriptors, noOptions.getClass())
            .invoke(linker, function.orElseThrow(), descriptor, noOptions);
  }

  private static Object layoutOf(Class<?> type) throws ReflectiveOperationException {
    String name = type == Integer.class ? "JAVA_INT" : type == Long.class ? "JAVA_LONG" : "ADDRESS";
    return foreign("ValueLayout").getField(name).get(null);
  }

  private static Object segmentOf(ByteBuffer buffer) throws ReflectiveOperationException {
    return foreign("MemorySegment").getMethod("ofBuffer", Buffer.class).invoke(null, buffer);
  }

  private static long addressOf(ByteBuffer buffer) {
    try {
      return (long) foreign("MemorySegment").getMethod("address").invoke(segmentOf(buffer));
    } catch (ReflectiveOperationException unexpected) {
      throw new IllegalStateException(unexpected);
    }
  }

  private static Class<?> foreign(String name) throws ClassNotFoundException {
    return Class.forName("java.lang.foreign." + name);
  }
}
