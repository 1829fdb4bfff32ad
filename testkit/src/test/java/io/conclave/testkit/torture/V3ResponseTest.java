package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.testkit.torture.V3Response.Outcome;
import io.conclave.testkit.wire.JsonResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class V3ResponseTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          200 | {'header':{}}                                       | OK      | false
          200 | {'result':{'header':{}}}                            | OK      | false
          200 | {'error':{'grpc_code':14}}                          | UNKNOWN | false
          200 |                                                     | UNKNOWN | false
          503 | {'code':14,'message':'etcdserver: request timed out'} | UNKNOWN | false
          503 | {'code':14,'message':'etcdserver: server stopped'}  | UNKNOWN | false
          504 | {'code':4,'message':'context deadline exceeded'}    | UNKNOWN | false
          500 | not JSON                                            | UNKNOWN | false
          503 | {'code':14,'message':'etcdserver: not started'}     | FAIL    | false
          500 | {'code':14,'message':'there is no connection available'} | FAIL | false
          503 | {'message':'too many requests'}                     | FAIL    | false
          429 | {'code':8,'message':'database space exceeded'}      | FAIL    | false
          400 | {'code':3,'message':'key is not provided'}          | FAIL    | true
          """)
  void onlyARefusalIsAFailure(int status, String body, Outcome outcome, boolean rejected) {
    String json = body == null ? "" : body.replace('\'', '"');
    V3Response response = V3Response.of(new JsonResponse(status, 0, JsonResponse.parse(json)));
    assertEquals(outcome, response.outcome());
    assertEquals(rejected, response.isRejected());
  }
}
