package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerEnvelopeCodec;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.repair.ScrubPace;
import io.conclave.member.repair.ValueRepair;
import java.time.Duration;
import java.util.TreeSet;

/** Runs the real {@link ValueRepair} in one boot of a simulated member. */
final class SimRepair {
  private static final long TICK_MICROS = 50_000;
  private static final ScrubPace SCRUB = new ScrubPace(128 << 10, Duration.ofDays(1));

  private final SimHost host;
  private final ProcessScheduler life;
  private final ValueRepair repair;

  SimRepair(SimHost host, ProcessScheduler life, PeerDirectory directory, SimKeySpace keySpace) {
    this.host = host;
    this.life = life;
    var member =
        new ValueRepair.Environment(
            host.disk().snapshots.valueStore(),
            directory,
            keySpace::tree,
            () -> true,
            () -> new TreeSet<>(keySpace.tree().membership().members().keySet()),
            _ -> {
              throw new SafetyViolation(host + " discards history that its peers could repair");
            });
    this.repair = new ValueRepair(member, SCRUB, host.random(), new ValueRepair.Report() {});
    scheduleTick();
  }

  private void scheduleTick() {
    life.after(TICK_MICROS, () -> host.onDataDisk(this::tick));
  }

  private void tick() {
    repair.tick();
    scheduleTick();
  }

  void arrived(Bytes encoded) {
    PeerEnvelope envelope = PeerEnvelopeCodec.decode(encoded);
    if (envelope.message() instanceof PeerMessage.ValueRequest) {
      host.count(CountedEvent.VALUES_REQUESTED);
    }
    repair.received(envelope);
  }
}
