package io.tidemark.client.internal.transport;

import akka.actor.typed.ActorRef;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * Watches for failures on behalf of a client's idle readers, whose fetches are parked at a replica,
 * so that these readers need no timers and lookups of their own. This class is thread-safe.
 *
 * <p>In each round, the watcher asks one broker for the offset of the cluster's metadata log. Only
 * if that offset has moved does it look up the readers' topics, and it wakes only the readers whose
 * partitions have changed. It also tells a reader if a connection that may have carried its fetch
 * has closed. An idle client thus sends one small request in each round, however many partitions
 * and topics it reads.
 *
 * <p>Invariant: a watched reader is sent its topic's metadata in every round, until the reader has
 * registered a view that is current.
 */
public final class ParkedFetchWatcher {
  /**
   * A reader's parked fetch.
   *
   * @param view what the reader knows about its partition
   * @param metadataOffset the offset of the metadata from which the view was taken
   * @param broker the broker at which the fetch waits
   * @param onPossibleLoss runs if the fetch may be lost, which ends the watch. It must not block
   */
  public record ParkedFetch(
      String topic, PartitionView view, long metadataOffset, int broker, Runnable onPossibleLoss) {}

  /** How the watcher reaches the brokers and the readers. No method may block. */
  interface Network {
    /** Requests metadata without any topic. */
    CompletionStage<TopicDescribed> describeBrokers();

    CompletionStage<TopicDescribed> describeTopic(String topic);

    /** See {@link BrokerTransport#messageLossCount}. */
    long messageLossCount(String address);

    void deliver(TopicDescribed topic, ActorRef<TopicDescribed> reader);
  }

  private static final class Watch {
    private ParkedFetch fetch;

    /** The last metadata offset at which the reader's view was found to be current. */
    private long checkedOffset;

    private long messageLossCount;

    Watch(ParkedFetch fetch, long messageLossCount) {
      this.fetch = fetch;
      this.checkedOffset = fetch.metadataOffset();
      this.messageLossCount = messageLossCount;
    }
  }

  private final Network network;
  private final Executor nextRound;
  private final Map<ActorRef<TopicDescribed>, Watch> watches = new HashMap<>();

  /** The metadata offset of the last response. */
  private long latestOffset = MetadataOffsets.NONE;

  private boolean isRoundScheduled;

  /**
   * Creates a watcher, which does nothing while no fetch is watched.
   *
   * @param nextRound runs a task after the pause between two rounds
   */
  ParkedFetchWatcher(Network network, Executor nextRound) {
    this.network = network;
    this.nextRound = nextRound;
  }

  /** Starts to watch a reader's parked fetch, in place of any earlier fetch of that reader. */
  public synchronized void watch(ActorRef<TopicDescribed> reader, ParkedFetch fetch) {
    Watch watch = watches.computeIfAbsent(reader, it -> new Watch(fetch, countLosses(fetch)));
    // A reader is not told that its view is still current, so its own offset may be older.
    if (!watch.fetch.view().equals(fetch.view())) {
      watch.checkedOffset = fetch.metadataOffset();
    }
    if (watch.fetch.broker() != fetch.broker()) {
      watch.messageLossCount = countLosses(fetch);
    }
    watch.fetch = fetch;
    scheduleRound();
  }

  public synchronized void unwatch(ActorRef<TopicDescribed> reader) {
    watches.remove(reader);
  }

  private long countLosses(ParkedFetch fetch) {
    String address = fetch.view().brokers().get(fetch.broker());
    return address == null ? 0 : network.messageLossCount(address);
  }

  private void scheduleRound() {
    if (!isRoundScheduled) {
      isRoundScheduled = true;
      nextRound.execute(this::runRound);
    }
  }

  /** Sends its requests without the lock, because a response may be handled under other locks. */
  private void runRound() {
    removeDisconnected().forEach(fetch -> fetch.onPossibleLoss().run());
    // The lookups also reveal the offset. A further request could make the rotation of the brokers
    // send every lookup to the same failed broker.
    if (continueRounds() && !lookUpUncheckedTopics()) {
      network
          .describeBrokers()
          .thenAccept(
              brokers -> {
                recordOffset(brokers);
                lookUpUncheckedTopics();
              });
    }
  }

  private synchronized List<ParkedFetch> removeDisconnected() {
    List<ParkedFetch> disconnected = new ArrayList<>();
    for (var iterator = watches.values().iterator(); iterator.hasNext(); ) {
      Watch watch = iterator.next();
      if (watch.messageLossCount != countLosses(watch.fetch)) {
        iterator.remove();
        disconnected.add(watch.fetch);
      }
    }
    return disconnected;
  }

  /** Schedules the next round if any fetch is watched, and returns whether it did. */
  private synchronized boolean continueRounds() {
    isRoundScheduled = false;
    if (!watches.isEmpty()) {
      scheduleRound();
    }
    return isRoundScheduled;
  }

  /** Looks up the topics whose readers may have outdated views, and returns whether any has. */
  private boolean lookUpUncheckedTopics() {
    Set<String> topics = uncheckedTopics();
    for (String topic : topics) {
      network
          .describeTopic(topic)
          .thenAccept(
              described ->
                  checkViews(topic, described).forEach(it -> network.deliver(described, it)));
    }
    return !topics.isEmpty();
  }

  private synchronized Set<String> uncheckedTopics() {
    // A lower offset counts too, because the metadata log is shorter after a restore.
    return watches.values().stream()
        .filter(watch -> watch.checkedOffset != latestOffset)
        .map(watch -> watch.fetch.topic())
        .collect(Collectors.toSet());
  }

  private synchronized void recordOffset(TopicDescribed response) {
    if (response.metadataOffset() != MetadataOffsets.NONE) {
      latestOffset = response.metadataOffset();
    }
  }

  /** Compares the views of a topic's readers with its metadata, and returns those that differ. */
  private synchronized List<ActorRef<TopicDescribed>> checkViews(
      String topic, TopicDescribed described) {
    recordOffset(described);
    List<ActorRef<TopicDescribed>> outdated = new ArrayList<>();
    watches.forEach(
        (reader, watch) -> {
          if (!watch.fetch.topic().equals(topic)) {
            return;
          }
          PartitionView view = watch.fetch.view();
          if (view.equals(PartitionView.of(described, view.partition()))) {
            watch.checkedOffset = described.metadataOffset();
          } else {
            outdated.add(reader);
          }
        });
    return outdated;
  }
}
