package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.net.grpc.AlarmMember;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AlarmResponse;
import io.conclave.net.grpc.AlarmType;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Implements the v3 call {@code Alarm}. An alarm is not stored, as it is in etcd, but follows the
 * state of a member and ends with its cause. Other members report theirs in an {@link AlarmReport}.
 */
final class Alarms {

  private final MemberGateways gateways;
  private final Supplier<Membership> membership;
  private final MemberId self;
  private final ReplyHeader header;

  /** The values of AlarmType that a member can raise. */
  private enum Type {
    NOSPACE(AlarmType.NOSPACE),
    CORRUPT(AlarmType.CORRUPT);

    private final AlarmType alarmType;

    Type(AlarmType alarmType) {
      this.alarmType = alarmType;
    }

    private boolean isNamedBy(AlarmRequest request) {
      return request.alarm() == AlarmType.NONE || request.alarm() == alarmType;
    }
  }

  private record Alarm(MemberId member, Type type) {
    private AlarmMember message() {
      return new AlarmMember().memberId(member.value()).alarm(type.alarmType);
    }
  }

  Alarms(
      MemberGateways gateways, MemberId self, Supplier<Membership> membership, ReplyHeader header) {
    this.membership = membership;
    this.gateways = gateways;
    this.self = self;
    this.header = header;
  }

  /** Returns the alarms of all members that have the requested type. */
  Message list(AlarmRequest request) {
    return response(all().stream().filter(alarm -> alarm.type.isNamedBy(request)).toList());
  }

  /**
   * Returns the errors of a status response: each alarm in etcd's format, then the cause and remedy
   * of this member's alarms.
   */
  List<String> errors() {
    List<String> errors = new ArrayList<>();
    for (Alarm alarm : all()) {
      errors.add(
          "memberID:%s alarm:%s "
              .formatted(Long.toUnsignedString(alarm.member.value()), alarm.type));
    }
    for (Type type : Type.values()) {
      ownProblem(type).ifPresent(errors::add);
    }
    return errors;
  }

  /** Returns the member and the type of each alarm, as labels of a metric. */
  List<List<String>> labels() {
    return all().stream()
        .map(alarm -> List.of(alarm.member.toString(), alarm.type.name()))
        .toList();
  }

  /** Refuses to raise an alarm, and to clear one of this member while its cause remains. */
  Reply change(AlarmRequest request) {
    if (request.action() != AlarmRequest.AlarmAction.DEACTIVATE) {
      return EtcdError.NO_ALARM_ACTIVATION.reply();
    }
    long member = request.memberId();
    List<Alarm> cleared = new ArrayList<>();
    for (Type type : Type.values()) {
      boolean isOwn = member == 0 || member == self.value();
      if (isOwn && type.isNamedBy(request) && ownProblem(type).isPresent()) {
        if (type == Type.NOSPACE) {
          gateways.space().disarm();
        }
        Optional<String> remaining = ownProblem(type);
        if (remaining.isPresent()) {
          return EtcdError.ALARM_REMAINS.reply(remaining.get());
        }
        cleared.add(new Alarm(self, type));
      }
    }
    return Reply.of(response(cleared));
  }

  private Message response(List<Alarm> alarms) {
    return new AlarmResponse()
        .header(header.current())
        .alarms(alarms.stream().map(Alarm::message).toList());
  }

  private List<Alarm> all() {
    List<Alarm> alarms = new ArrayList<>();
    for (Type type : Type.values()) {
      ownProblem(type).ifPresent(problem -> alarms.add(new Alarm(self, type)));
      for (MemberId member : membership.get().members().keySet()) {
        if (!member.equals(self) && isReported(member, type)) {
          alarms.add(new Alarm(member, type));
        }
      }
    }
    return alarms;
  }

  private boolean isReported(MemberId member, Type type) {
    AlarmReport report = gateways.alarmsOf(member);
    return switch (type) {
      case NOSPACE -> report.noSpace();
      case CORRUPT -> report.corrupt();
    };
  }

  /** Returns the cause and the remedy if this member has the alarm. */
  private Optional<String> ownProblem(Type type) {
    return switch (type) {
      case NOSPACE -> gateways.spaceProblem();
      case CORRUPT -> gateways.dataProblem();
    };
  }
}
