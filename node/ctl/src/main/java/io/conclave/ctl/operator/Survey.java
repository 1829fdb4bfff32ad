package io.conclave.ctl.operator;

import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.MemberReport;
import java.util.List;
import java.util.Optional;

/**
 * What the members of a cluster have reported to the user of the command line.
 *
 * @param clientsRefusal the reason, if members have a table of clients and none has shown it
 */
record Survey(
    List<MemberReport> members, List<String> prefixFindings, Optional<String> clientsRefusal) {
  Diagnosis diagnosis() {
    return Diagnosis.of(members).with(List.of(), prefixFindings);
  }
}
