package io.conclave.repairs;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Declares the repairs that a test causes on purpose. {@link RepairCheck} fails it on others. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface ExpectsRepair {
  /**
   * Returns how the expected lines of the trace begin: with a kind, such as {@code repaired_value},
   * or with a kind and a cause, such as {@code restarted_actor: journal}.
   */
  String[] value();
}
