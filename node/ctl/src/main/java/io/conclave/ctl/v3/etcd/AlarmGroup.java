package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.net.grpc.AlarmMember;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AlarmResponse;
import io.conclave.net.grpc.AlarmType;
import io.conclave.net.grpc.MaintenanceService;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code alarm} and its commands. */
@Command(
    name = "alarm",
    description = "list or disarm the alarms of all members",
    subcommands = {AlarmGroup.ListAll.class, AlarmGroup.Disarm.class})
public final class AlarmGroup {

  /** Returns the name of an alarm's type, or its number if it is unknown. */
  static String typeOf(AlarmMember alarm) {
    return alarm.alarm() == AlarmType.UNRECOGNIZED
        ? Long.toString(alarm.alarmNumber())
        : alarm.alarm().name();
  }

  /** A command of this group. */
  abstract static class AlarmCommand extends AdminCommand {
    @Parameters(hidden = true)
    List<String> arguments = new ArrayList<>();

    final AlarmResponse activeAlarms() throws Failure {
      requireCount(arguments, 0, "alarm " + spec.name() + " command accepts no arguments");
      return client().call(MaintenanceService.ALARM, new AlarmRequest());
    }

    final void printAlarms(AlarmResponse response) throws Failure {
      Printer printer = printer();
      List<AlarmMember> alarms = response.alarms();
      printer.print(
          response,
          () -> alarms.forEach(alarm -> printer.line(line(alarm))),
          () -> {
            printer.header(response);
            for (AlarmMember alarm : alarms) {
              printer.idField("MemberID", alarm.memberId());
              printer.field("AlarmType", typeOf(alarm));
              printer.line("");
            }
          });
    }

    private static String line(AlarmMember alarm) {
      long member = alarm.memberId();
      String prefix = member == 0 ? "" : "memberID:" + Long.toUnsignedString(member) + " ";
      return prefix + "alarm:" + typeOf(alarm) + " ";
    }
  }

  @Command(name = "list", description = "list the alarms")
  static final class ListAll extends AlarmCommand {
    @Override
    public void run() throws Failure {
      printAlarms(activeAlarms());
    }
  }

  @Command(name = "disarm", description = "disarm all alarms, and list those that have ended")
  static final class Disarm extends AlarmCommand {
    @Override
    public void run() throws Failure {
      List<AlarmMember> ended = new ArrayList<>();
      for (AlarmMember alarm : activeAlarms().alarms()) {
        AlarmRequest request =
            new AlarmRequest()
                .action(AlarmRequest.AlarmAction.DEACTIVATE)
                .memberId(alarm.memberId())
                .alarmNumber(alarm.alarmNumber());
        ended.addAll(client().call(MaintenanceService.ALARM, request).alarms());
      }
      printAlarms(new AlarmResponse().alarms(ended));
    }
  }
}
