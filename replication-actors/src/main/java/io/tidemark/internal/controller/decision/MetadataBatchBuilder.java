package io.tidemark.internal.controller.decision;

import io.tidemark.internal.controller.decision.PartitionLeaderElection.Loss;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerFenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Collects the records of one controller decision, which are then appended to the metadata log as
 * an atomic batch. For example, fencing a broker and electing new leaders for its partitions take
 * effect together. Each record is immediately applied to the builder's own view of the metadata, so
 * that later steps of the decision see it.
 */
public final class MetadataBatchBuilder {
  private final List<MetadataRecord> records = new ArrayList<>();
  private final LoadedStandbys standbys;
  private MetadataImage image;

  public MetadataBatchBuilder(MetadataImage latest) {
    this(latest, new LoadedStandbys());
  }

  public MetadataBatchBuilder(MetadataImage latest, LoadedStandbys standbys) {
    this.image = latest;
    this.standbys = standbys;
  }

  /** Returns the metadata with all records of this batch applied. */
  public MetadataImage image() {
    return image;
  }

  public List<MetadataRecord> records() {
    return records;
  }

  public boolean isEmpty() {
    return records.isEmpty();
  }

  /**
   * Adds a record after encoding and decoding it, so that a record that other nodes could not apply
   * fails here, before it reaches the log.
   */
  public void add(MetadataRecord record) {
    // Partition changes skip the round trip: they contain no text that could fail to encode, and a
    // failover waits for thousands of them.
    MetadataRecord decoded =
        record instanceof PartitionChanged
            ? record
            : MetadataRecordCodec.decode(MetadataRecordCodec.encode(record));
    image = image.apply(image.nextOffset(), decoded);
    records.add(decoded);
  }

  /** Returns an action that removes all records that are added from now on. */
  public Runnable savepoint() {
    MetadataImage before = image;
    int count = records.size();
    return () -> {
      image = before;
      records.subList(count, records.size()).clear();
    };
  }

  /**
   * Computes a partition's next state with one of the methods of {@link PartitionLeaderElection}.
   * An empty result means that nothing changes.
   */
  @FunctionalInterface
  public interface ElectionRule {
    Optional<PartitionState> next(PartitionLeaderElection election, PartitionState state);
  }

  /** Applies an election rule once to each partition that has a replica on one of these brokers. */
  public void reelect(Set<Integer> brokers, ElectionRule rule) {
    Set<PartitionId> touched = new LinkedHashSet<>();
    brokers.forEach(broker -> touched.addAll(image.partitionsOn(broker)));
    touched.forEach(partition -> reelect(partition, rule));
  }

  /** Applies an election rule to an existing partition, and adds a record if its state changes. */
  public void reelect(PartitionId partition, ElectionRule rule) {
    rule.next(electionOf(partition), image.requirePartition(partition))
        .ifPresent(state -> add(new PartitionChanged(partition, state)));
  }

  /**
   * Fences all these brokers first and elects new leaders afterwards, so that none of them is
   * elected in the batch that fences it.
   *
   * @param hasExpired whether a broker is fenced because its session has timed out
   */
  public void fence(Set<Integer> brokers, IntPredicate hasExpired) {
    for (int id : brokers) {
      add(new BrokerFenced(id, image.requireBroker(id).epoch(), hasExpired.test(id)));
    }
    reelect(brokers, (election, state) -> election.removeFromIsr(state, brokers, Loss.NOTHING));
  }

  /**
   * Returns the election rules for an existing partition, based on the metadata in this batch. A
   * broker whose replica of the partition is offline is treated as fenced.
   */
  public PartitionLeaderElection electionOf(PartitionId partition) {
    TopicImage topic = image.requireTopic(partition.topicId());
    if (image.backups().isDownloading(topic.id())) {
      // The topic is still being restored, so treat all brokers as unavailable. Otherwise a replica
      // with only part of the backup could become the leader, for example in an unclean election.
      return new PartitionLeaderElection(Map.of(), topic.config());
    }
    List<Integer> offline = image.requirePartition(partition).offline();
    IntPredicate mayLead = id -> image.mayLead(id, topic.name());
    IntPredicate isLoaded =
        id -> !TopicName.hasStandbys(topic.name()) || standbys.isLoaded(partition, id);
    Predicate<ReplicaAssignment> awaitsLoading =
        assignment -> standbys.delaysReassignment(partition, assignment, image);
    return new PartitionLeaderElection(
        brokersWithFenced(offline), topic.config(), mayLead, isLoaded, awaitsLoading);
  }

  private Map<Integer, RegisteredBroker> brokersWithFenced(List<Integer> fenced) {
    if (fenced.isEmpty()) {
      return image.brokers();
    }
    Map<Integer, RegisteredBroker> brokers = new HashMap<>(image.brokers());
    fenced.forEach(id -> brokers.computeIfPresent(id, (same, broker) -> broker.asFenced(false)));
    return brokers;
  }

  /**
   * Applies a function to a node's administrative state, and adds a record if the state changes.
   */
  public void changeNode(int brokerId, UnaryOperator<NodeState> change) {
    NodeState before = image.nodes().stateOf(brokerId);
    NodeState after = change.apply(before);
    if (!after.equals(before)) {
      add(new MetadataRecord.NodeChanged(brokerId, after));
    }
  }
}
