package io.conclave.ctl.dump;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.keyfile.KeyFile;
import io.conclave.json.JsonFactories;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;

/** Prints the whole plan of a load as one JSON object. */
final class LoadJson {
  private final LoadPlan plan;
  private final boolean hidesValues;
  private final JsonGenerator json;

  private LoadJson(LoadPlan plan, boolean hidesValues, JsonGenerator json) {
    this.plan = plan;
    this.hidesValues = hidesValues;
    this.json = json;
  }

  static void print(LoadPlan plan, ValuePages pages, boolean hidesValues, PrintStream out)
      throws StoreFailure, IOException {
    JsonGenerator json = JsonFactories.create().createGenerator(ObjectWriteContext.empty(), out);
    new LoadJson(plan, hidesValues, json).write(pages);
    json.flush();
    out.println();
  }

  private void write(ValuePages pages) throws StoreFailure, IOException {
    json.writeStartObject();
    json.writeNumberProperty("revision", plan.revision);
    json.writeNumberProperty("unchanged", plan.unchanged.size());
    if (!plan.matching(Step::isPending).isEmpty()) {
      json.writeBooleanProperty("atomic", plan.isAtomic);
    }
    json.writeArrayPropertyStart("changes");
    writeChanges(plan.matching(step -> !step.state.protectsClient()), pages);
    json.writeEndArray();
    json.writeArrayPropertyStart("leftAlone");
    for (Step step : plan.matching(step -> step.state.protectsClient())) {
      json.writeStartObject();
      json.writeStringProperty("key", KeyFile.toJsonString(step.key));
      json.writeBooleanProperty("inFile", !step.isDelete());
      json.writeStringProperty("reason", step.state.reason);
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  /** Reads the old values page by page, in the order of the steps. */
  private void writeChanges(List<Step> steps, ValuePages pages) throws StoreFailure, IOException {
    Deque<Step> rest = new ArrayDeque<>(steps);
    pages.read(
        steps.stream().filter(step -> step.exists() && !hidesValues).map(step -> step.key).toList(),
        ValuePages::each,
        found -> {
          while (!rest.getFirst().key.equals(found.key())) {
            writeChange(rest.removeFirst(), null);
          }
          writeChange(rest.removeFirst(), found.value());
        });
    for (Step step : rest) {
      writeChange(step, null);
    }
  }

  private void writeChange(Step step, @Nullable Bytes old) throws IOException {
    json.writeStartObject();
    json.writeStringProperty("action", LoadReport.actionOf(step.write()));
    json.writeStringProperty("key", KeyFile.toJsonString(step.key));
    if (old != null) {
      json.writeStringProperty("old", KeyFile.toJsonString(old));
    }
    if (!hidesValues && !step.isDelete()) {
      json.writeStringProperty("new", KeyFile.toJsonString(plan.values.read(step.valueOrNull)));
    }
    if (!step.isPending()) {
      json.writeStringProperty("obstacle", step.state.reason);
    }
    json.writeEndObject();
  }
}
