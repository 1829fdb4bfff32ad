package io.conclave.member.loop;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.agreement.AgreementPort;
import io.conclave.member.agreement.CheckSchedule;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * The port of a member that takes no part in checks, and whose peers may report no alarms. Its
 * callbacks run at once, so that a snapshot reaches the core in the step in which it arrives.
 */
final class NoAgreement implements AgreementPort {
  @Override
  public CheckSchedule schedule() {
    return new CheckSchedule(CheckSchedule.AtStart.OFF, 0, 0);
  }

  @Override
  public Agreement initial() {
    return Agreement.UNCHECKED;
  }

  @Override
  public void hash(KeySpace tree, Consumer<OptionalLong> done) {}

  @Override
  public boolean isCopy() {
    return false;
  }

  @Override
  public void recordCopy(boolean isCopy, Consumer<Boolean> done) {
    done.accept(true);
  }

  @Override
  public int alarmsWaitTimeouts() {
    return 0;
  }

  @Override
  public void keepFiles(Consumer<Boolean> done) {
    done.accept(true);
  }

  @Override
  public void publish(Agreement result) {}
}
