package io.tidemark.management.internal.http;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.internal.core.ParkedWorkPage;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.MachineView.Work;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.MachineReplicaReport;
import io.tidemark.management.internal.status.MachineSummary;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Finds the messages that a state machine has sent and that are <em>parked</em> at their receivers,
 * that is, kept for a later retry because the receiver failed to handle them. The dashboard shows
 * them on the sender's page.
 *
 * <p>The sender regards such a message as delivered. Without this search, an operator looking at a
 * stuck order would not see that its message to the payment state machine is failing. The search
 * asks up to 64 partitions that report parked messages and that the operator may read.
 */
final class ParkedAtReceiverSearch {
  private static final int MAX_PARTITIONS = 64;
  private static final int MAX_MESSAGES = 50;

  /** A short timeout, so that the sender's page still loads while a receiver is unavailable. */
  private static final long TIMEOUT_SECONDS = 3;

  private record SearchResult(List<Work> messages, boolean mayHaveMore) {}

  private ParkedAtReceiverSearch() {}

  /**
   * Returns a copy of the sender's view whose pending work includes its messages that are parked at
   * their receivers.
   */
  static CompletionStage<MachineView> addTo(
      MachineView view, ApiRequest request, ClusterView cluster) {
    List<MachineReplicaReport> receivers =
        MachineSummary.leadersOf(cluster).stream()
            .filter(it -> it.state().messages().parked() > 0)
            .filter(
                leader ->
                    request.isAuthorized(
                        RequiredPermission.topic(
                            Operation.READ, TopicName.MACHINES + leader.state().type())))
            .toList();
    return MachineTypeClient.allOf(
            receivers.stream().limit(MAX_PARTITIONS).map(it -> searchPartition(request, it)))
        .thenApply(
            results -> {
              List<Work> sent = results.stream().flatMap(it -> it.messages().stream()).toList();
              boolean mayHaveMore =
                  view.hasMoreWork()
                      || receivers.size() > MAX_PARTITIONS
                      || sent.size() > MAX_MESSAGES
                      || results.stream().anyMatch(SearchResult::mayHaveMore);
              List<Work> work =
                  Stream.concat(sent.stream().limit(MAX_MESSAGES), view.work().stream()).toList();
              return new MachineView(
                  view.stateType(),
                  view.state(),
                  view.problem(),
                  work,
                  mayHaveMore,
                  view.timeline());
            });
  }

  /**
   * Reads the sender's parked messages from one receiving partition. After a failure or a timeout,
   * the result is empty and marked as incomplete.
   */
  private static CompletionStage<SearchResult> searchPartition(
      ApiRequest request, MachineReplicaReport receiver) {
    String type = receiver.state().type();
    return MachineTypeClient.authorize(request, Operation.READ, type)
        .read(
            "Searching for parked messages",
            receiver.partition().partition(),
            ParkedWorkPage.Request.firstPage("", request.parameter("id")).toMachineCall())
        .thenApply(ParkedWorkPage::decode)
        .thenApply(
            page ->
                new SearchResult(
                    page.items().stream()
                        .filter(it -> it.work().otherType().equals(request.parameter("type")))
                        .map(it -> toSentMessage(type, it))
                        .toList(),
                    page.next() >= 0))
        .toCompletableFuture()
        .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .exceptionally(failure -> new SearchResult(List.of(), /* mayHaveMore= */ true));
  }

  /**
   * Presents a parked message from the sender's point of view. The result has no key, because the
   * message can be retried or discarded only at its receiver.
   */
  private static Work toSentMessage(String receiverType, ParkedWorkPage.Item item) {
    Work parked = item.work();
    return new Work(
        "message to",
        /* key= */ "",
        receiverType,
        item.machineId(),
        parked.type(),
        parked.value(),
        parked.progress());
  }
}
