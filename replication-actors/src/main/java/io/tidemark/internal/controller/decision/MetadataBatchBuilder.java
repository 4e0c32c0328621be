package io.tidemark.internal.controller.decision;

import io.tidemark.internal.controller.decision.PartitionLeaderElection.Loss;
import io.tidemark.internal.metadata.MetadataBatchCodec;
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
 * Collects the records of one controller decision, which then take effect atomically. Each record
 * is immediately applied to the builder's own view of the metadata, so that later steps of the
 * decision see it.
 *
 * <p>A decision about a broker can affect thousands of partitions, which would keep the controller
 * from serving the quorum for too long. Such a decision is therefore divided into {@linkplain
 * #addStep steps}, and those that do not fit into this batch are left for the following ones.
 */
public final class MetadataBatchBuilder {
  private final List<MetadataRecord> records = new ArrayList<>();
  private final List<Step> remainingSteps = new ArrayList<>();
  private final LoadedStandbys standbys;
  private final int maxRecords;
  private MetadataImage image;

  /** Creates a builder without a limit, for metadata that is rewritten outside of the log. */
  public MetadataBatchBuilder(MetadataImage latest) {
    this(latest, new LoadedStandbys(), Integer.MAX_VALUE);
  }

  /**
   * Creates a builder for the active controller.
   *
   * @param maxRecords the number of records from which the batch {@linkplain #isFull is full}
   */
  public MetadataBatchBuilder(MetadataImage latest, LoadedStandbys standbys, int maxRecords) {
    this.image = latest;
    this.standbys = standbys;
    this.maxRecords = maxRecords;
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

  /** Returns whether work that can wait should be left for a later batch. */
  public boolean isFull() {
    return records.size() >= maxRecords;
  }

  /**
   * Adds a record after encoding and decoding it, so that a record that other nodes could not
   * receive or apply fails here, before it reaches the log.
   */
  public void add(MetadataRecord record) {
    // Partition changes skip the round trip: they are small, contain no text that could fail to
    // encode, and a failover waits for thousands of them.
    MetadataRecord decoded =
        record instanceof PartitionChanged
            ? record
            : MetadataRecordCodec.decode(MetadataBatchCodec.encodeWithinLimit(record));
    image = image.apply(image.nextOffset(), decoded);
    records.add(decoded);
  }

  /**
   * A part of a large change, usually the part for one partition. It must read and change the
   * metadata only through the batch that it is given.
   */
  @FunctionalInterface
  public interface Step {
    void addTo(MetadataBatchBuilder batch);
  }

  /**
   * Runs the step now, or leaves it for a later batch if this one is full. Steps run in the order
   * in which they were added, and the controller changes no partition for any other reason until
   * the last one has run. However, the controller may fail in between, so the metadata must be safe
   * after each step.
   */
  public void addStep(Step step) {
    if (isFull()) {
      remainingSteps.add(step);
    } else {
      step.addTo(this);
    }
  }

  /** Returns the steps that did not fit into this batch. */
  public List<Step> remainingSteps() {
    return remainingSteps;
  }

  /** Returns whether all steps have run. */
  public boolean isComplete() {
    return remainingSteps.isEmpty();
  }

  /** Returns an action that removes all records and steps that are added from now on. */
  public Runnable savepoint() {
    MetadataImage before = image;
    int recordCount = records.size();
    int stepCount = remainingSteps.size();
    return () -> {
      image = before;
      records.subList(recordCount, records.size()).clear();
      remainingSteps.subList(stepCount, remainingSteps.size()).clear();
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

  /**
   * Applies an election rule once to each partition that has a replica on one of these brokers,
   * with one {@linkplain #addStep step} for each partition.
   */
  public void reelectInSteps(Set<Integer> brokers, ElectionRule rule) {
    Set<PartitionId> touched = new LinkedHashSet<>();
    brokers.forEach(broker -> touched.addAll(image.partitionsOn(broker)));
    touched.forEach(partition -> addStep(batch -> batch.reelect(partition, rule)));
  }

  /** Applies an election rule to an existing partition, and adds a record if its state changes. */
  public void reelect(PartitionId partition, ElectionRule rule) {
    rule.next(electionOf(partition), image.requirePartition(partition))
        .ifPresent(state -> add(new PartitionChanged(partition, state)));
  }

  /**
   * Fences all these brokers first and elects new leaders afterwards, so that none of them is
   * elected by the change that fences it.
   *
   * @param hasExpired whether a broker is fenced because its session has timed out
   */
  public void fence(Set<Integer> brokers, IntPredicate hasExpired) {
    for (int id : brokers) {
      add(new BrokerFenced(id, image.requireBroker(id).epoch(), hasExpired.test(id)));
    }
    reelectInSteps(
        brokers, (election, state) -> election.removeFromIsr(state, brokers, Loss.NOTHING));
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
