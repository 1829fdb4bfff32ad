package io.conclave.watch;

import com.typesafe.config.Config;
import io.conclave.settings.InvalidSettings;
import io.conclave.settings.SettingsReader;

/**
 * The limits on v2 watches. {@code reference.conf} explains each of them.
 *
 * @param watchersMax the maximum number of watchers registered at one time
 * @param backlogEventsMax the maximum number of applied events that may wait for the hub
 */
public record WatchSettings(int watchersMax, int backlogEventsMax) {

  /**
   * Reads and checks the settings under {@code conclave.watch}.
   *
   * @param root the whole configuration
   * @throws InvalidSettings naming every bad key
   */
  public static WatchSettings from(Config root) {
    SettingsReader reader = new SettingsReader(root, "conclave.watch");
    WatchSettings settings =
        new WatchSettings(
            reader.integer("watchers-max", 1, 10_000_000),
            reader.integer("backlog-events-max", 1, 10_000_000));
    reader.finish();
    return settings;
  }
}
