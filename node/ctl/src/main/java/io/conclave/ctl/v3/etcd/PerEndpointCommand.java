package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Parameters;

/** A command that sends its calls to every endpoint, instead of the first that responds. */
abstract class PerEndpointCommand extends AdminCommand {
  @Parameters(hidden = true)
  List<String> ignored = new ArrayList<>();

  /** The calls for one endpoint. */
  interface Calls<R extends Message> {
    R send(Client endpoint) throws Failure;
  }

  /**
   * The outcome at one endpoint.
   *
   * @param error why there is no response, as etcdctl words it; otherwise empty
   * @param detail why the endpoint could not be reached; may be empty
   */
  record Result<R extends Message>(
      String endpoint, Optional<R> response, String error, String detail, Duration took) {}

  /** Returns whether {@code --cluster} is set. */
  abstract boolean isForCluster();

  /** Returns the given endpoints, or with {@code --cluster} the client URLs of all members. */
  final List<String> endpoints() throws Failure {
    if (!isForCluster()) {
      return client().endpoints();
    }
    try {
      return client().call(ClusterService.MEMBER_LIST, new MemberListRequest()).members().stream()
          .flatMap(member -> member.clientUrls().stream())
          .toList();
    } catch (CallFailure failure) {
      printDetail(failure.detail());
      throw Exit.ERROR.because(
          "failed to fetch endpoints from etcd cluster member list: " + failure.text());
    }
  }

  /** Calls all endpoints at once, so that dead members cost one timeout together. */
  final <R extends Message> List<Result<R>> callAll(Calls<R> calls) throws Failure {
    Client cluster = client();
    List<CompletableFuture<Result<R>>> running = new ArrayList<>();
    for (String endpoint : endpoints()) {
      running.add(
          CompletableFuture.supplyAsync(
              () -> callOne(cluster, endpoint, calls), Thread.ofPlatform().daemon()::start));
    }
    return running.stream().map(CompletableFuture::join).toList();
  }

  static <R extends Message> Result<R> callOne(Client cluster, String endpoint, Calls<R> calls) {
    long start = System.nanoTime();
    Optional<R> response = Optional.empty();
    String error = "";
    String detail = "";
    try (Client one = cluster.at(endpoint)) {
      response = Optional.of(calls.send(one));
    } catch (CallFailure failure) {
      error = failure.text();
      detail = failure.detail();
    } catch (Failure failure) {
      error = failure.getMessage().replaceFirst("^Error: ", "");
    }
    return new Result<>(
        endpoint, response, error, detail, Duration.ofNanos(System.nanoTime() - start));
  }

  /** Prints the failure of an endpoint to stderr, with its name and its error in {@code format}. */
  final void printFailure(String format, Result<?> result) {
    printDetail(result.detail());
    console().err().println(format.formatted(result.endpoint(), result.error()));
  }

  final void printDetail(String detail) {
    if (!detail.isEmpty()) {
      console().err().println(detail);
    }
  }
}
