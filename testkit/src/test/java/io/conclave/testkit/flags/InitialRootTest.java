package io.conclave.testkit.flags;

import static io.conclave.testkit.flags.FlaggedMember.assertContains;
import static io.conclave.testkit.flags.FlaggedMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.node.flags.StartRefused;
import io.conclave.testkit.wire.WireHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Observes {@code --initial-root-password-file}. */
@Tag("slow")
@Timeout(600)
final class InitialRootTest {
  @TempDir private Path home;

  @Test
  @Tag("gate")
  void anOpenStoreIsClosedAndKeepsALaterPassword() throws Exception {
    var member = new FlaggedMember(home);
    try (member) {
      member.start();
      // A crash between the two steps also leaves root with authentication off.
      member.call("auth/user/add", "{'name':'root','password':'earlier'}").required("header");
    }
    try (member) {
      member.start(flag("\uFEFFfirst\r\n"));
      assertNotEquals(200, member.get("/v2/keys").status());
      WireHeader token = logIn(member, "first");
      for (String path : List.of("/v2/keys", "/v1/keys/a", "/v2/backup")) {
        assertEquals(401, member.get(path).status(), path);
      }
      assertContains("user name is empty", member.call("kv/range", "{'key':'YQ=='}"));
      assertContains("--initial-root-password-file", member.call("auth/disable", "{}", token));
      member.call("auth/user/changepw", "{'name':'root','password':'second'}", token);
    }
    try (member) {
      member.start(flag("first\n"));
      assertContains("root", member.call("auth/user/list", "{}", logIn(member, "second")));
    }
  }

  @Test
  void aFileWithoutOneShortLineIsRefused() throws Exception {
    try (var member = new FlaggedMember(home)) {
      for (String content : List.of("", "\n", "a\nb", "a".repeat(1025))) {
        String flag = flag(content);
        assertContains(
            "one line", assertThrows(StartRefused.class, () -> member.launch(flag)).getMessage());
      }
    }
  }

  private String flag(String content) throws IOException {
    return "--initial-root-password-file=" + Files.writeString(home.resolve("root"), content);
  }

  private static WireHeader logIn(FlaggedMember member, String password) throws Exception {
    await("the member is ready", () -> member.get("/readyz").status() == 200);
    var login = member.call("auth/authenticate", "{'name':'root','password':'" + password + "'}");
    return new WireHeader("Authorization", login.required("token").asString());
  }
}
