package io.conclave.node;

import com.typesafe.config.ConfigFactory;
import io.conclave.node.flags.StartRefused;
import java.net.InetAddress;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** An application that embeds a member, and prints what happened to the member and to the JVM. */
final class HostProgram {
  private HostProgram() {}

  public static void main(String[] flags) throws Exception {
    Map<String, String> before = globalState();
    InetAddress.getByName("localhost");
    try (RunningMember member = RunningMember.start(List.of(flags))) {
      member.awaitReady(Duration.ofMinutes(2));
      System.out.println("ready");
    } catch (StartRefused | MemberEnded failed) {
      System.out.println(
          failed.getClass().getSimpleName() + " " + failed.getCause().getClass().getSimpleName());
    }
    Map<String, String> changed = globalState();
    changed.entrySet().removeAll(before.entrySet());
    System.out.println("changed " + changed);
    System.out.println("provider " + ConfigFactory.load().getString("pekko.actor.provider"));
  }

  private static Map<String, String> globalState() {
    Map<String, String> state = new TreeMap<>();
    System.getProperties().forEach((name, value) -> state.put(name.toString(), value.toString()));
    state.remove("user.timezone"); // the JDK sets it on first use
    state.put("DNS cache", String.valueOf(Security.getProperty("networkaddress.cache.ttl")));
    state.put("locale", Locale.getDefault().toString());
    state.put("handler", String.valueOf(Thread.getDefaultUncaughtExceptionHandler()));
    return state;
  }
}
