package io.conclave.ctl.v3.own;

import io.conclave.ctl.history.ArchiveHistory;
import io.conclave.ctl.history.ChangeFilter;
import io.conclave.ctl.history.Expiring;
import io.conclave.ctl.history.NamespaceDeletion;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.Undo;
import io.conclave.ctl.history.Undo.Consent;
import io.conclave.ctl.history.Undo.Switch;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code undo}. */
@Command(name = "undo", description = "revert selected changes of keys, by new writes")
public final class UndoCommand extends PastCommand {

  @Option(
      names = "--to",
      paramLabel = "REVISION|TIME",
      description = "the state to restore, such as 1200, 2026-03-01T14:30:00Z, 14:30 or 10m")
  String toOrNull;

  @Option(
      names = "--snapshot",
      paramLabel = "FILE",
      description = "put the keys back as they are in this snapshot or backup")
  @Nullable Path snapshot;

  @Option(names = "--dry-run", description = "only show the plan")
  boolean dryRun;

  @Option(names = "--diff", description = "show how the plan changes each listed value")
  boolean diff;

  @Option(
      names = {"--yes", "-y"},
      description = "apply the plan without asking")
  boolean yes;

  @Option(names = "--list-all", description = "list all keys of the plan")
  boolean listsAll;

  @Option(
      names = "--expiring",
      paramLabel = "skip|permanent|TTL",
      description = "what to do with keys that had a v2 TTL or a lease that has ended (skip)")
  String expiring = "skip";

  @Option(
      names = "--skip-changed",
      description = "if keys change after the plan is made, still restore the others")
  boolean skipsChanged;

  @Option(
      names = "--include-leased",
      description =
          "also write locks, and keys with a living lease or v2 TTL; this can harm clients")
  boolean includesLeased;

  @Option(
      names = "--overwrite-conflicts",
      description = "also write keys that changed again after the selected changes")
  boolean overwritesConflicts;

  @Override
  void run(Scope scope) throws Failure, StoreFailure, IOException {
    requireSimpleFormat();
    String problem = "--expiring takes skip, permanent, or a TTL of at least 1s, such as 10m";
    Expiring lifetime =
        Expiring.parse(expiring).orElseThrow(() -> Exit.BAD_ARGUMENTS.because(problem));
    try (Store store = store(console().out()::println)) {
      // The web page names its own address, which may be a proxy that passes on only the JSON
      // gateway. If the probe fails, the first call reports the cause.
      store.client().reachesMember();
      var request =
          new Undo.Request(
              scope,
              mistake(store, scope),
              lifetime,
              dryRun ? Consent.DRY_RUN : yes ? Consent.YES : Consent.ASK,
              switches(),
              PATIENCE,
              suggested().besideVariables());
      new Undo(store, request, console()).run();
    }
  }

  /** Opens the source of the old keys, and returns the changes to revert. */
  private ChangeFilter mistake(Store store, Scope scope) throws Failure, StoreFailure, IOException {
    if (snapshot != null) {
      for (String other :
          List.of("--archive", "--to", "--revision", "--since", "--until", "--by")) {
        refuseBoth("--snapshot", other);
      }
      boolean onlyMissing = isGiven("--action");
      if (onlyMissing && !actions.equals(List.of("delete"))) {
        throw Exit.BAD_ARGUMENTS.because(
            "with --snapshot, --action takes only delete, which selects the keys that are missing");
      }
      return store.undoFromSnapshot(snapshot, scope, onlyMissing, this::remark);
    }
    ChangeFilter filter = filter(moment("--to", toOrNull));
    boolean hasStart = filter.after().isPresent() || filter.since().isPresent();
    if (!hasStart && namespaces.size() > 1) {
      throw Exit.BAD_ARGUMENTS.because(
          "each namespace has its own deletion; run the command once for each, or give --to");
    }
    if (!hasStart && namespaces.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(
          "undo needs --revision, or --to or --since with a revision or a time; conclavectl history"
              + " lists them");
    }
    if (archive != null) {
      store.use(
          ArchiveHistory.toUndo(
              store, openArchive(archive), archiveFlags(archive), scope, this::remark));
    }
    return hasStart
        ? filter
        : NamespaceDeletion.select(store, scope, filter, console().out()::println);
  }

  private Set<Switch> switches() {
    Set<Switch> given = EnumSet.allOf(Switch.class);
    given.removeIf(each -> !isOn(each));
    return given;
  }

  private boolean isOn(Switch which) {
    return switch (which) {
      case INCLUDE_LEASED -> includesLeased;
      case OVERWRITE_CONFLICTS -> overwritesConflicts;
      case SKIP_CHANGED -> skipsChanged;
      case DIFF -> diff;
      case LIST_ALL -> listsAll;
    };
  }
}
