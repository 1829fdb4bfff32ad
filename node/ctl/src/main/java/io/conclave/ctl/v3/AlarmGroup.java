package io.conclave.ctl.v3;

import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code alarm} and its commands. */
@Command(
    name = "alarm",
    description = "list or disarm the alarms of all members",
    subcommands = {AlarmGroup.ListAll.class, AlarmGroup.Disarm.class})
final class AlarmGroup {
  private static final List<String> TYPES = List.of("NONE", "NOSPACE", "CORRUPT");
  private static final long DEACTIVATE = 2;

  /** Returns the name of an alarm's type, or its number if it is unknown. */
  static String typeOf(Message alarm) {
    long type = alarm.number("alarm");
    return type >= 0 && type < TYPES.size() ? TYPES.get((int) type) : Long.toString(type);
  }

  /** A command of this group. */
  abstract static class AlarmCommand extends AdminCommand {
    @Parameters(hidden = true)
    List<String> arguments = new ArrayList<>();

    final Message activeAlarms() throws Failure {
      requireCount(arguments, 0, "alarm " + spec.name() + " command accepts no arguments");
      return call("Maintenance/Alarm", "AlarmRequest");
    }

    final void printAlarms(Message response) throws Failure {
      Printer printer = printer();
      List<Message> alarms = response.messages("alarms");
      printer.print(
          response,
          () -> alarms.forEach(alarm -> printer.line(line(alarm))),
          () -> {
            printer.header(response);
            for (Message alarm : alarms) {
              printer.field("MemberID", Long.toUnsignedString(alarm.number("memberID")));
              printer.field("AlarmType", typeOf(alarm));
              printer.line("");
            }
          });
    }

    private static String line(Message alarm) {
      long member = alarm.number("memberID");
      String prefix = member == 0 ? "" : "memberID:" + Long.toUnsignedString(member) + " ";
      return prefix + "alarm:" + typeOf(alarm) + " ";
    }
  }

  @Command(name = "list", description = "list the alarms")
  static final class ListAll extends AlarmCommand {
    @Override
    void run() throws Failure {
      printAlarms(activeAlarms());
    }
  }

  @Command(name = "disarm", description = "disarm all alarms, and list those that have ended")
  static final class Disarm extends AlarmCommand {
    @Override
    void run() throws Failure {
      List<Message> ended = new ArrayList<>();
      for (Message alarm : activeAlarms().messages("alarms")) {
        Message request =
            Message.of("AlarmRequest")
                .set("action", DEACTIVATE)
                .set("memberID", alarm.number("memberID"))
                .set("alarm", alarm.number("alarm"));
        ended.addAll(client().call("Maintenance/Alarm", request).messages("alarms"));
      }
      printAlarms(Message.of("AlarmResponse").setAll("alarms", ended));
    }
  }
}
