package io.tidemark.internal.backup.decision;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.controller.recovery.RestoreChanges;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.metadata.BackupsImage;
import io.tidemark.internal.metadata.FeaturesImage;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.RestoreState.Phase;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import io.tidemark.internal.version.FeatureLevel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Builds the metadata changes with which the active controller records the status of backups and
 * advances a restore. Keeping this state in the metadata log lets a new controller continue after a
 * failover, and each change is safe to repeat.
 *
 * <p>The restore of a whole cluster first blocks writes ({@link #beginClusterRestore}) and confirms
 * that the cluster is empty ({@link #completeEmptinessCheck}). It then creates the backup's topics
 * without leaders ({@link #restoreNextBatch}), and elects leaders once the replicas have downloaded
 * their records ({@link #openTopic}).
 */
public final class BackupChanges {

  /**
   * The number of records in a metadata batch at which no further topic is added. A topic is never
   * split across batches.
   */
  private static final int BATCH_RECORDS = 500;

  private static final ControllerResponse DONE = new ControllerResponse.Done(ErrorCode.NONE);
  private static final ControllerResponse METADATA_CHANGED =
      reject(ErrorCode.LEADER_NOT_AVAILABLE, "a leader, a topic or a setting has just changed");

  private BackupChanges() {}

  public static MetadataDecision recordStatus(BackupStatus status) {
    return changes -> {
      changes.add(new MetadataRecord.BackupsChanged(status));
      return DONE;
    };
  }

  /**
   * Returns a decision that updates this cluster's right to write to its folder in the backup
   * store.
   */
  public static MetadataDecision updateStoreOwnership(UnaryOperator<StoreOwnership> change) {
    return changes -> {
      changes.add(
          new MetadataRecord.StoreWriterChanged(
              change.apply(changes.image().backups().storeOwnership())));
      return DONE;
    };
  }

  /**
   * Confirms that no leader, topic or setting has changed while a backup manifest was captured.
   * Committing a record also proves that no newer controller has elected other leaders.
   *
   * @param earlierImage the metadata at the time when the capture began
   */
  public static MetadataDecision confirmManifest(MetadataImage earlierImage, long backupId) {
    return changes -> {
      MetadataImage latestImage = changes.image();
      boolean isSame =
          earlierImage.topicsByName().equals(latestImage.topicsByName())
              && earlierImage.acls().all().equals(latestImage.acls().all())
              && earlierImage.settings().equals(latestImage.settings())
              && earlierImage.partitions().keySet().stream()
                  .allMatch(
                      partition ->
                          earlierImage.requirePartition(partition).leaderEpoch()
                              == latestImage.requirePartition(partition).leaderEpoch());
      if (!isSame) {
        return METADATA_CHANGED;
      }
      return updateStoreOwnership(it -> it.advancedTo(backupId)).decide(changes);
    };
  }

  /**
   * Returns a rejection if the metadata shows that the cluster has been used, or null if a whole
   * backup may be restored into it.
   */
  public static @Nullable ControllerResponse checkClusterIsUnused(MetadataImage image) {
    if (image.backups().restoredTopics().isEmpty()
        && image.topicsByName().keySet().stream().anyMatch(TopicName::isJournalTopic)) {
      // An entity that has already recovered from the empty journal would not see its restored
      // events.
      return rejectUsedCluster("entities have used its journal");
    }
    // A producer ID that this cluster has assigned may also occur in the backup. The restored logs
    // would then drop that producer's batches as duplicates.
    if (image.nextProducerId() > 0 || !image.backups().restoredTopics().isEmpty()) {
      return rejectUsedCluster("producers have used it, or it was restored before");
    }
    return null;
  }

  /** Returns the rejection of a restore into a cluster that has already been used. */
  public static ControllerResponse rejectUsedCluster(String reason) {
    return reject(
        ErrorCode.INVALID_REQUEST,
        "cannot restore into this cluster, because %s. Nothing was changed. Start nodes with empty directories and tidemark.restore.from; or restore one topic under a new name",
        reason);
  }

  /**
   * Begins the restore of a whole cluster by blocking its writes. Side effects are always paused,
   * because only the operator knows whether the original cluster still runs the same timers and
   * jobs.
   */
  public static MetadataDecision beginClusterRestore(
      BackupManifest manifest, RestoreState restore, RestoreOrigin origin) {
    return changes -> {
      ControllerResponse rejection = checkClusterIsUnused(changes.image());
      if (rejection == null) {
        rejection = adoptBackupLevel(manifest.metadata().features().level(), changes);
      }
      if (rejection != null) {
        return rejection;
      }
      Collection<RestoreOrder> orders = changes.image().backups().restoreOrders().values();
      changes.add(
          new MetadataRecord.OriginChanged(
              origin.withOrder(orders.stream().findFirst().orElse(RestoreOrder.NONE), true)));
      return RestoreChanges.enterPhase(restore, Phase.CHECKING, changes);
    };
  }

  /**
   * Gives a restored cluster the feature level of its backup. A higher level would take away the
   * option of rolling back to an older release.
   *
   * @return a rejection if this cluster cannot use that level, and otherwise null
   */
  private static @Nullable ControllerResponse adoptBackupLevel(
      FeatureLevel backupLevel, MetadataBatchBuilder changes) {
    FeaturesImage features = changes.image().features();
    int level = features.level().number();
    if (backupLevel.number() == 0 || backupLevel.number() == level) {
      return null;
    }
    if (!features.builds().values().stream().allMatch(it -> it.supports(backupLevel.number()))) {
      return reject(
          ErrorCode.UNSUPPORTED_VERSION,
          "the backup has feature level %s, which not all nodes support; restore it with the version that wrote it",
          backupLevel.number());
    }
    if (level > 0) {
      return reject(
          ErrorCode.UNSUPPORTED_VERSION,
          "the backup has feature level %s, but this cluster is already at level %s. Start all nodes with empty directories and tidemark.restore.from: they then take the backup's level",
          backupLevel.number(),
          level);
    }
    changes.add(new MetadataRecord.FeatureLevelSet(backupLevel));
    return null;
  }

  /**
   * Records the result of checking whether the cluster is empty. If it is, the restore continues.
   * Otherwise the restore is abandoned, and writes are no longer blocked.
   */
  public static MetadataDecision completeEmptinessCheck(BackupManifest manifest, boolean isEmpty) {
    return changes -> {
      RestoreState restore = changes.image().backups().restore();
      if (restore.phase() != Phase.CHECKING) {
        return DONE;
      }
      if (!isEmpty || checkClusterIsUnused(changes.image()) != null) {
        return abandonRestore(restore, changes);
      }
      long firstId =
          epochBaseOf(manifest, changes).producerIdAfter(manifest.metadata().nextProducerId());
      changes.add(new MetadataRecord.ProducerIdsGiven(firstId));
      changes.add(new MetadataRecord.RestoreChanged(restore.withPhase(Phase.CREATING, firstId)));
      return DONE;
    };
  }

  /**
   * Adds the next batch of the backup's settings, ACLs and topics. The cluster's existing settings
   * take precedence. An empty topic with the same name is replaced, because restored offsets and
   * transactions refer to topics by ID.
   *
   * @param voterCount the number of voters. A topic is created only when this many brokers are
   *     registered, or as many as its replication factor if that is lower
   */
  public static MetadataDecision restoreNextBatch(BackupManifest manifest, int voterCount) {
    return changes -> {
      if (changes.image().backups().restore().phase() != Phase.CREATING) {
        return DONE;
      }
      addSettings(manifest.metadata(), changes);
      for (TopicImage topic : manifest.topics()) {
        MetadataImage image = changes.image();
        if (changes.records().size() >= BATCH_RECORDS) {
          return DONE;
        }
        if (!image.topicsById().containsKey(topic.id())
            && !image.deletedTopics().contains(topic.id())) {
          ControllerResponse rejection =
              createTopic(manifest, topic, topic.name(), topic.id(), voterCount, changes);
          if (rejection != null) {
            // A rejection must add no records, so first commit what the batch already has.
            return changes.isEmpty() ? rejection : DONE;
          }
        }
      }
      if (changes.records().size() >= BATCH_RECORDS) {
        // The batch is full, so some settings may be left for the next one.
        return DONE;
      }
      return RestoreChanges.enterPhase(changes.image().backups().restore(), Phase.FILLING, changes);
    };
  }

  /**
   * Restores settings, ACLs and state machine declarations. Settings for individual brokers are
   * skipped, because the new cluster has different brokers.
   */
  private static void addSettings(MetadataImage source, MetadataBatchBuilder changes) {
    List<MetadataRecord> records = new ArrayList<>();
    MetadataImage image = changes.image();
    source
        .settings()
        .all()
        .forEach(
            (owner, values) -> {
              Map<String, String> merged = new TreeMap<>(values);
              merged.putAll(image.settings().of(owner));
              if ((owner.kind() != SettingsOwner.Kind.BROKER || owner.name().isEmpty())
                  && !merged.equals(image.settings().of(owner))) {
                records.add(new MetadataRecord.SettingsChanged(owner, merged));
              }
            });
    source.acls().all().stream()
        .filter(it -> !image.acls().all().contains(it))
        .forEach(it -> records.add(new MetadataRecord.AclCreated(it)));
    source
        .hostings()
        .forEach(
            (topic, hosts) -> {
              // Omit the nodes that ran the type, so that this cluster's nodes declare their state
              // machine types again for the restored topics.
              StateMachineHosts restored =
                  new StateMachineHosts(hosts.removals(), hosts.newest(), List.of());
              if (!restored.equals(image.hosting(topic))) {
                records.add(new MetadataRecord.HostingChanged(topic, restored));
              }
            });
    records.stream().limit(BATCH_RECORDS).forEach(changes::add);
  }

  /** Begins the restore of one topic under a new name. */
  public static MetadataDecision beginTopicRestore(
      BackupManifest manifest, RestoreState restore, UUID newId, int voterCount) {
    return changes -> {
      MetadataImage image = changes.image();

      String name = restore.copy().newName();
      if (image.backups().isClosedForRestore()) {
        return reject(
            ErrorCode.INVALID_REQUEST,
            "tidemark.restore.from must restore the whole cluster first");
      }
      if (TopicName.validationErrorOf(name) != null) {
        return reject(ErrorCode.INVALID_TOPIC_EXCEPTION, "%s", TopicName.validationErrorOf(name));
      }
      if (image.topicsByName().containsKey(name)) {
        return reject(
            ErrorCode.TOPIC_ALREADY_EXISTS,
            "topic '%s' already exists, and a restore never overwrites data; choose another name",
            name);
      }
      if (image.topicsById().containsKey(newId)
          || image.deletedTopics().contains(newId)
          || newId.equals(PartitionId.METADATA.topicId())) {
        return reject(ErrorCode.INVALID_REQUEST, "topic '%s' was deleted during its restore", name);
      }
      TopicImage topic = manifest.metadata().requireTopic(restore.copy().topic());
      ControllerResponse rejection = NewPartitions.checkCount(name, 0, topic.partitions(), image);
      if (rejection == null) {
        rejection = createTopic(manifest, topic, name, newId, voterCount, changes);
      }
      if (rejection != null) {
        return rejection;
      }
      return RestoreChanges.enterPhase(restore, Phase.FILLING, changes);
    };
  }

  /**
   * Creates one of the backup's topics, without leaders. Returns a rejection, or null on success.
   */
  private static @Nullable ControllerResponse createTopic(
      BackupManifest manifest,
      TopicImage topic,
      String name,
      UUID id,
      int voterCount,
      MetadataBatchBuilder changes) {
    List<PartitionState> states =
        manifest.metadata().partitionsOf(topic.name()).stream()
            .map(manifest.metadata()::requirePartition)
            .toList();
    int wantedReplicas =
        states.stream()
            .mapToInt(PartitionState::replicationFactor)
            .reduce(topic.replicas().wanted(), Math::max);
    int brokerCount = changes.image().activeBrokers().size();
    if (brokerCount < Math.min(wantedReplicas, voterCount)) {
      return reject(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s' needs %s replicas, but only %s brokers are registered",
          name,
          Math.min(wantedReplicas, voterCount),
          brokerCount);
    }
    NewPartitions partitions =
        new NewPartitions(name, states.size(), Math.min(wantedReplicas, brokerCount), List.of());
    ControllerResponse rejection = partitions.checkReplicas(changes.image());
    if (rejection != null) {
      return rejection;
    }
    TopicImage emptyTopic = changes.image().topicsByName().get(name);
    if (emptyTopic != null) {
      changes.add(new MetadataRecord.TopicDeleted(emptyTopic.id()));
    }
    ReplicaCount replicas = new ReplicaCount(partitions.replicationFactor(), wantedReplicas);
    changes.add(
        new MetadataRecord.TopicCreated(name, id, topic.configs(), topic.defaults(), replicas));
    if (topic.hasGrown()) {
      changes.add(new MetadataRecord.TopicConfigured(id, topic.configs(), /* hasGrown= */ true));
    }
    changes.add(new MetadataRecord.TopicRestored(id, /* filling= */ true));
    List<List<Integer>> placed = partitions.placeReplicas(id, changes.image());
    RestoreEpochBase epochBase = epochBaseOf(manifest, changes);
    for (int i = 0; i < placed.size(); i++) {
      int epoch = epochBase.epochAfter(states.get(i).leaderEpoch());
      int partitionEpoch = epochBase.epochAfter(states.get(i).partitionEpoch());
      changes.add(
          new MetadataRecord.PartitionChanged(
              new PartitionId(id, i),
              new PartitionState(
                  placed.get(i),
                  List.of(),
                  List.of(),
                  PartitionState.NO_LEADER,
                  epoch,
                  partitionEpoch,
                  false)));
    }
    return null;
  }

  private static RestoreEpochBase epochBaseOf(
      BackupManifest manifest, MetadataBatchBuilder changes) {
    return new RestoreEpochBase(
        manifest.backup().timeMs(), changes.image().backups().origin().sinceMs());
  }

  /**
   * Returns the replicas that must finish downloading the backup before the partition gets a
   * leader.
   */
  public static List<Integer> liveReplicas(PartitionId partition, MetadataImage image) {
    PartitionState state = image.requirePartition(partition);
    return state.replicas().stream()
        .filter(it -> image.requireBroker(it).isEligible() && !state.offline().contains(it))
        .toList();
  }

  /**
   * Elects the first leaders of a restored topic.
   *
   * @param earlierImage the metadata at the time when the topic's live replicas were asked whether
   *     their logs are complete. A restart or a failed log changes the metadata, and voids those
   *     reports
   */
  public static MetadataDecision openTopic(TopicImage topic, MetadataImage earlierImage) {
    return changes -> {
      MetadataImage image = changes.image();
      List<PartitionId> partitions = earlierImage.partitionsOf(topic.name());
      if (!image.brokers().equals(earlierImage.brokers())
          || !partitions.stream()
              .allMatch(it -> earlierImage.requirePartition(it).equals(image.partition(it)))) {
        return METADATA_CHANGED;
      }
      changes.add(new MetadataRecord.TopicRestored(topic.id(), /* filling= */ false));
      for (PartitionId id : partitions) {
        if (PartitionLeaderElection.awaitsRecovery(image.requirePartition(id))) {
          // Before the forced recovery, the lost quorum may already have opened this partition for
          // writes. Leave it to an unclean election, which finds the longest log.
          continue;
        }
        Set<Integer> isr = Set.copyOf(liveReplicas(id, image));
        changes.reelect(id, (election, state) -> Optional.of(election.alterIsr(state, isr, false)));
      }
      return DONE;
    };
  }

  /**
   * Ends a restore whose topics all have leaders, or were deleted. Paused work resumes only with
   * {@link RestoreChanges#finishRestore}.
   */
  public static MetadataDecision markRestoreOpen() {
    return changes -> {
      BackupsImage before = changes.image().backups();
      if (before.restore().phase() != Phase.FILLING) {
        return DONE;
      }
      return RestoreChanges.enterPhase(before.restore(), Phase.OPEN, changes);
    };
  }

  /**
   * Cancels a restore. A partly restored single topic is deleted, whereas a partly restored cluster
   * stays closed to clients.
   */
  public static MetadataDecision cancelRestore() {
    return changes -> {
      BackupsImage before = changes.image().backups();
      RestoreState restore = before.restore();
      if (!restore.running()) {
        if (before.isClosedForRestore()) {
          return reject(
              ErrorCode.INVALID_REQUEST,
              "the restore has not begun; restart the nodes without tidemark.restore.from");
        }
        return DONE;
      }
      if (restore.coversWholeCluster()) {
        // Until the cluster is known to be empty, it may have data of its own, so unblock its
        // writes instead of leaving it closed.
        if (restore.phase() == Phase.CHECKING && !before.isClosedForRestore()) {
          return abandonRestore(restore, changes);
        }
        return RestoreChanges.enterPhase(restore, Phase.CANCELLED, changes);
      }
      before.restoredTopics().keySet().stream()
          .filter(before::isDownloading)
          .forEach(it -> changes.add(new MetadataRecord.TopicDeleted(it)));
      return RestoreChanges.enterPhase(
          restore,
          changes.image().backups().restoredTopics().isEmpty() ? Phase.NONE : Phase.OPEN,
          changes);
    };
  }

  /** Gives up a restore that has not created anything yet, which unblocks the cluster's writes. */
  private static ControllerResponse abandonRestore(
      RestoreState restore, MetadataBatchBuilder changes) {
    changes.add(new MetadataRecord.OriginChanged(RestoreOrigin.NONE));
    return RestoreChanges.enterPhase(restore, Phase.NONE, changes);
  }
}
