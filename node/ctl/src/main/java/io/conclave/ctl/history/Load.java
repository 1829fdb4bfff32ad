package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Undo.Consent;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Writes the keys of a file that differ: makes a plan, shows it, asks, and carries it out. */
public final class Load {
  private final Store store;
  private final Request request;
  private final Console console;

  /**
   * The options of the command.
   *
   * @param name the name of the file, for messages
   * @param renames the new prefixes by the old ones
   * @param pruned the prefixes in which keys that the file lacks are deleted, after the renames
   * @param patience the time for which the writes wait for an unavailable cluster
   * @param program the beginning of the commands that are suggested, with the connection flags
   */
  public record Request(
      String name,
      Map<Bytes, Bytes> renames,
      List<Bytes> pruned,
      Consent consent,
      boolean listsAll,
      Duration patience,
      String program) {}

  public Load(Store store, Request request, Console console) {
    this.store = store;
    this.request = request;
    this.console = console;
  }

  /**
   * Checks the file, shows the plan and carries it out.
   *
   * @throws StoreFailure unless the whole plan was carried out, or only shown as requested
   * @throws IOException if the file or the temporary file fails before the first write
   */
  public void run(InputStream file) throws StoreFailure, Failure, IOException {
    try (ValueSpool values = new ValueSpool()) {
      var plan = new LoadPlan(store, request, values);
      plan.read(file);
      if (plan.steps.isEmpty() && plan.leasedInFile.isEmpty()) {
        console.out().println("The file has no keys; nothing was written.");
        return;
      }
      plan.compareWithCluster();
      var report = new LoadReport(plan, request, console.out());
      report.printPlan();
      if (plan.steps.values().stream().anyMatch(Load::isImpossible)) {
        throw new StoreFailure(
            "nothing was written; take these keys out of the file, or remove the cause");
      }
      List<Step> planned = plan.matching(Step::isPending);
      if (planned.isEmpty()) {
        console
            .out()
            .println(
                "Nothing was written, because no "
                    + (plan.steps.isEmpty() ? "" : "other ")
                    + "key differs.");
      } else if (request.consent == Consent.DRY_RUN) {
        console.out().println("This was a dry run; nothing was written.");
      } else if (request.consent == Consent.YES || console.confirms("Apply this plan?")) {
        carryOut(plan, planned, report);
      } else {
        throw new StoreFailure(
            "the plan was not confirmed, so nothing was written; answer y, or add --yes");
      }
    }
  }

  static boolean isImpossible(Step step) {
    return !step.isPending() && !step.state.protectsClient();
  }

  private void carryOut(LoadPlan plan, List<Step> planned, LoadReport report) throws StoreFailure {
    Optional<String> stop =
        new UndoRun(store, plan, false).runAndReport(request.patience, console, report);
    if (stop.filter(reason -> !reason.equals(UndoRun.OUTDATED)).isPresent()) {
      throw new StoreFailure("the load stopped: " + stop.get());
    }
    if (planned.stream().anyMatch(step -> step.state != State.DONE)) {
      throw new StoreFailure(
          "another client has changed keys of the plan, and they keep its values; run the command"
              + " again for a new plan");
    }
  }
}
