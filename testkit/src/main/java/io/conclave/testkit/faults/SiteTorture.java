package io.conclave.testkit.faults;

import io.conclave.json.JsonFactories;
import io.conclave.json.JsonMappers;
import io.conclave.testkit.process.LaunchCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import tools.jackson.core.JacksonException;

/**
 * A torture of two sites, each with three members on hosts of their own. It needs what the {@link
 * FaultTable} needs.
 *
 * @param actions some of {@link #ACTIONS}. Each occurs at least once
 */
public record SiteTorture(LaunchCommand server, List<String> actions, long seconds, long seed) {
  public static final List<String> ACTIONS = List.of("switch", "site-loss");

  static final String FILE = "plan.json";

  /** Runs the torture, and returns whether all checks held. The logs stay in {@code home}. */
  public boolean run(Path home, Consumer<String> progress)
      throws IOException, InterruptedException {
    try {
      JsonMappers.create().writeValue(home.resolve(FILE).toFile(), this);
    } catch (JacksonException failed) {
      throw JsonFactories.checked(failed);
    }
    Process run = Network.isolated(SiteRun.class, home.toAbsolutePath()).start();
    Runtime.getRuntime().addShutdownHook(new Thread(run::destroy));
    try (BufferedReader lines = run.inputReader(StandardCharsets.UTF_8)) {
      lines.lines().forEach(progress);
      return run.waitFor() == 0;
    } finally {
      run.destroy();
    }
  }
}
