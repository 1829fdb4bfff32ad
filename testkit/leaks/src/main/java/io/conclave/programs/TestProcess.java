package io.conclave.programs;

import io.conclave.repairs.RepairCheck;
import java.util.ArrayList;
import java.util.List;

/**
 * Prepares processes without the developer's settings for etcd and its tools. Those would conflict
 * with a test's flags, or lead it to the developer's own cluster. Members that these processes
 * start report to the {@link RepairCheck}.
 */
public final class TestProcess {
  private TestProcess() {}

  public static ProcessBuilder builder(String... command) {
    return builder(List.of(command));
  }

  public static ProcessBuilder builder(List<String> command) {
    var builder = new ProcessBuilder(new ArrayList<>(command));
    builder.environment().keySet().removeIf(name -> name.matches("ETCD(CTL|UTL)?_.*"));
    builder.environment().putAll(RepairCheck.variables());
    return builder;
  }

  /** Also sets {@code ETCD} and {@code ETCDCTL} to the suitable programs, if there are any. */
  public static ProcessBuilder script(List<String> command) {
    ProcessBuilder builder = builder(command);
    for (Program program : List.of(Program.ETCD, Program.ETCDCTL)) {
      program.find().ifPresent(path -> builder.environment().put(program.name(), path.toString()));
    }
    return builder;
  }
}
