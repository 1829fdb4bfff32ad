package io.conclave.ctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Console.Name;
import io.conclave.ctl.process.Failure;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ApiChoiceTest {
  /** The digits are the API of conclavectl, of bin/etcdctl, and with the variable at 2 and at 3. */
  @ParameterizedTest
  @CsvSource({
    "get /a,                              3223",
    "get /a /b,                           3223",
    "watch /a -- true,                    3223",
    "ls --recursive -p /,                 3223",
    "auth enable,                         3223",
    "-u root --timeout 9s user list,      3223",
    "role add root,                       3223",
    "member remove 1,                     3223",
    "lock /a sh -c true,                  3223",
    "--ttl=5 lock /a true,                3223",
    "--endpoints unix://socket get /a,    3223",
    "get --nosuch /a,                     3223",
    "nosuch,                              3223",
    "help,                                3223",
    "help get,                            3223",
    "set /a 1,                            2222",
    "--cacert ca set /a 1,                2222",
    "doctor,                              2222",
    "get --quorum /a,                     2223",
    "-o extended get /a,                  2223",
    "--no-sync get /a,                    2223",
    "watch --recursive /a,                2223",
    "member add m http://a:1,             2223",
    "--user root member add m http://a:1, 2223",
    "user remove u,                       2223",
    "user remove --help,                  2223",
    "role grant r --path /a --read,       2223",
    "put /a 1,                            3323",
    "--lease 1a put /a 1,                 3323",
    "get --prefix /a,                     3323",
    "--limit 1 get /a,                    3323",
    "--user root get /a,                  3323",
    "--user root lock /a sh -c true,      3323",
    "lock /a,                             3323",
    "member --peer-urls http://a:1 add m, 3323",
    "member promote 1,                    3323",
    "user grant u r,                      3323",
    "--since 10m history /a,              3333"
  })
  void theVariableOrElseTheLineOrElseTheNameDecides(String line, String apis) throws Failure {
    assertEquals(
        apis,
        api(line, Name.CONCLAVECTL, "")
            + api(line, Name.ETCDCTL, "")
            + api(line, Name.CONCLAVECTL, "2")
            + api(line, Name.ETCDCTL, "3"));
    assertEquals(apis.substring(3), api(line, Name.ETCD_3, ""));
  }

  @Test
  void theCommandOfALockKeepsItsOptions() throws Failure {
    assertEquals(
        Optional.of(words("lock --ttl 5 /a -- make --debug")),
        choose("lock --ttl 5 /a make --debug", Name.CONCLAVECTL, ""));
  }

  private static String api(String line, Name name, String variable) throws Failure {
    return choose(line, name, variable).isPresent() ? "3" : "2";
  }

  private static Optional<List<String>> choose(String line, Name name, String variable)
      throws Failure {
    var console =
        new Console(
            InputStream.nullInputStream(), System.out, System.err, Map.of("ETCDCTL_API", variable));
    return ApiChoice.lineOfV3(words(line), console.named(name));
  }

  private static List<String> words(String line) {
    return List.of(line.split(" "));
  }
}
