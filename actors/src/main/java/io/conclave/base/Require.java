package io.conclave.base;

/** Invariant checks that stay on in production; a failed one means a bug or damaged data. */
public final class Require {
  private Require() {}

  /** Throws {@link IllegalStateException} with the formatted text unless {@code holds}. */
  public static void require(boolean holds, String format, Object... arguments) {
    if (!holds) {
      throw new IllegalStateException(String.format(format, arguments));
    }
  }

  /** Boxes its numbers only for a failure. Code that is not optimized yet would always do that. */
  public static void require(boolean holds, String format, long first, long second) {
    if (!holds) {
      throw new IllegalStateException(String.format(format, first, second));
    }
  }

  /** Like {@link #require(boolean, String, long, long)}, for three numbers. */
  public static void require(boolean holds, String format, long first, long second, long third) {
    if (!holds) {
      throw new IllegalStateException(String.format(format, first, second, third));
    }
  }
}
