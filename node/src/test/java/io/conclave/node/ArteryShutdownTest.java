package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import scala.concurrent.Promise;

@Tag("slow")
@Tag("gate")
final class ArteryShutdownTest {
  @Test
  @Timeout(180)
  void aMemberRestartsAlthoughAStreamOfArteryNeverEnds(@TempDir Path directory) throws Exception {
    try (var member = ConfiguredMember.start(directory, "")) {
      member.fill("/kept", 1, 1);
      var endless =
          new ArteryTransport.InboundStreamMatValues<Object>(
              NotUsed.getInstance(), Promise.<Done>apply().future());
      artery(member.running).updateStreamMatValues(Integer.MAX_VALUE, endless);

      member.running.restart(() -> {});

      assertFalse(member.running.isClosing());
      ConfiguredMember.await("the restarted member", () -> serves(member, "/v2/keys/kept0"));
    }
  }

  private static boolean serves(ConfiguredMember member, String path) throws Exception {
    try {
      return member.get(path).statusCode() == 200;
    } catch (IOException notListening) {
      return false;
    }
  }

  private static ArteryTransport artery(RunningMember member) throws ReflectiveOperationException {
    Field field = RunningMember.class.getDeclaredField("system");
    field.setAccessible(true);
    var system = (ExtendedActorSystem) ((ActorSystem<?>) field.get(member)).classicSystem();
    return (ArteryTransport) ((RemoteActorRefProvider) system.provider()).transport();
  }
}
