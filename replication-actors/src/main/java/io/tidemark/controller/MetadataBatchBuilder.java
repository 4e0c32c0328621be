package io.tidemark.controller;

import io.tidemark.common.PartitionState;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.MetadataRecordCodec;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.MetadataRecord;
import io.tidemark.protocol.MetadataRecord.BrokerFenced;
import io.tidemark.protocol.MetadataRecord.PartitionChanged;
import io.tidemark.protocol.NodeState;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;

/**
 * Builds one atomic batch of metadata records. Each record is applied immediately, so that later
 * decisions in the same batch see it.
 */
public final class MetadataBatchBuilder {
  private final List<MetadataRecord> records = new ArrayList<>();
  private final LoadedStandbys standbys;
  private MetadataImage image;

  public MetadataBatchBuilder(MetadataImage latest) {
    this(latest, new LoadedStandbys());
  }

  MetadataBatchBuilder(MetadataImage latest, LoadedStandbys standbys) {
    this.image = latest;
    this.standbys = standbys;
  }

  public MetadataImage image() {
    return image;
  }

  public List<MetadataRecord> records() {
    return records;
  }

  public boolean isEmpty() {
    return records.isEmpty();
  }

  /** Applies the record as the other nodes will read it. So it throws here, if it would there. */
  void add(MetadataRecord record) {
    // A partition's state has only numbers, and a fail-over waits for thousands of them.
    MetadataRecord read =
        record instanceof PartitionChanged
            ? record
            : MetadataRecordCodec.decode(MetadataRecordCodec.encode(record));
    image = image.apply(image.nextOffset(), read);
    records.add(read);
  }

  /** Returns an action that removes all records that are added from now on. */
  Runnable savepoint() {
    MetadataImage before = image;
    int count = records.size();
    return () -> {
      image = before;
      records.subList(count, records.size()).clear();
    };
  }

  /** A rule of {@link LeaderElection}. */
  @FunctionalInterface
  interface Rule {
    Optional<PartitionState> next(LeaderElection election, PartitionState state);
  }

  /** Applies the rule once to each partition with a replica on one of these brokers. */
  void reelect(Set<Integer> brokers, Rule rule) {
    Set<PartitionId> touched = new LinkedHashSet<>();
    brokers.forEach(broker -> touched.addAll(image.partitionsOn(broker)));
    touched.forEach(partition -> reelect(partition, rule));
  }

  void reelect(PartitionId partition, Rule rule) {
    rule.next(electionOf(partition), image.partition(partition))
        .ifPresent(state -> add(new PartitionChanged(partition, state)));
  }

  /**
   * Fences all these brokers before any election. So no broker that is fenced in this batch becomes
   * leader in it.
   */
  void fence(Set<Integer> brokers, boolean clean) {
    fence(brokers, clean, false);
  }

  /** Fences brokers whose sessions have timed out. */
  void expire(Set<Integer> brokers) {
    fence(brokers, true, true);
  }

  private void fence(Set<Integer> brokers, boolean clean, boolean expired) {
    for (int id : brokers) {
      Broker broker = image.brokers().get(id);
      if (!broker.fenced()) {
        add(new BrokerFenced(id, broker.epoch(), expired));
      }
    }
    reelect(brokers, (election, state) -> election.leave(state, brokers, clean));
  }

  LeaderElection electionOf(PartitionId partition) {
    Topic topic = image.topicsById().get(partition.topicId());
    if (image.backups().fills(topic.id())) {
      // No replica may lead with a part of the backup, not even after an unclean election.
      return new LeaderElection(Map.of(), topic.config());
    }
    List<Integer> offline = image.partition(partition).offline();
    IntPredicate isLoaded =
        id -> !TopicName.hasStandbys(topic.name()) || standbys.isLoaded(partition, id);
    if (offline.isEmpty()) {
      return new LeaderElection(image.brokers(), topic.config(), isLoaded);
    }
    Map<Integer, Broker> brokers = new HashMap<>(image.brokers());
    offline.forEach(id -> brokers.computeIfPresent(id, (same, it) -> it.asFenced(false)));
    return new LeaderElection(brokers, topic.config(), isLoaded);
  }

  void changeNode(int brokerId, UnaryOperator<NodeState> change) {
    NodeState before = image.nodes().of(brokerId);
    NodeState after = change.apply(before);
    if (!after.equals(before)) {
      add(new MetadataRecord.NodeChanged(brokerId, after));
    }
  }
}
