package io.tidemark.cluster.internal;

import org.jspecify.annotations.Nullable;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.client.TidemarkClient;
import io.tidemark.common.StorageException;
import io.tidemark.internal.archive.ArchiveSettings;
import io.tidemark.internal.archive.store.ObjectStores;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.channel.ConnectionsExtension;
import io.tidemark.internal.channel.DataChannels;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.journal.LocalStorage;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.text.HostAddresses;
import io.tidemark.internal.wire.WireSerializer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * A node's settings, parsed from the {@code tidemark} section of the configuration. They are
 * validated at startup, so that a mistake is reported with its path and the allowed values.
 *
 * @param brokerId this node's ID, or −1 if none is configured, which is allowed only for a node
 *     that stores no data
 * @param voters the Akka addresses ({@code host:port}) of the controller quorum's initial voters;
 *     later changes of the voters are recorded in the cluster metadata
 * @param bootstrap whether the voters form the quorum by themselves at the cluster's first start,
 *     or wait for an operator to create it
 * @param journal the configuration path of the local journal plugin, which stores the partitions'
 *     logs
 * @param throttledRate the limit, in bytes per second, on replication to replicas outside the ISR,
 *     applied separately to sending and receiving; 0 for no limit
 * @param reassignmentRate the limit, in bytes per second, on copying replicas that are being moved
 *     to this node; 0 for no limit
 * @param maxDiskUsagePercent the disk usage above which no replica is moved to this node
 * @param maxMessageBytes the maximum frame size of Artery, Akka's remoting transport
 * @param archive the settings for copying records to the object store, or null if no object store
 *     is configured
 * @param retiredMachineTypes the state machine types that this node may have run before, but that
 *     its readiness does not wait for
 */
public record TidemarkSettings(
    int brokerId,
    boolean hasStorage,
    String rack,
    List<String> voters,
    Bootstrap bootstrap,
    QuorumSettings quorum,
    ControllerSettings controller,
    ReplicaSettings replication,
    GroupSettings groups,
    String journal,
    long throttledRate,
    long reassignmentRate,
    int maxDiskUsagePercent,
    int maxMessageBytes,
    @Nullable ArchiveSettings archive,
    BackupSettings backup,
    RestoreOrder restore,
    Set<String> retiredMachineTypes) {

  private static final String FRAME = "akka.remote.artery.advanced.maximum-frame-size";
  private static final int PREFERRED_FRAME_BYTES = (1 << 20) + (64 << 10);
  private static final int LAG_TIME_WARNING_MS = 5_000;
  private static final String RANDOM_PORT = ":0";
  private static final int MAX_URL = 1_000;
  /** The lowest broker ID that is generated for a node without a configured ID. */
  private static final int FIRST_RANDOM_ID = 1_000_000_000;

  /**
   * Checks the settings of a node, its storage and its clients.
   *
   * @throws IllegalArgumentException if a setting is invalid. The message gives its path, its value
   *     and the allowed values
   */
  public static TidemarkSettings check(Config config) {
    TidemarkClient.checkSettings(config);
    TidemarkSettings settings = from(config);
    DataChannels.checkSettings(config);
    ConnectionsExtension.checkSettings(config);
    new ClientQuotas(config);
    if (settings.archive() != null) {
      checkStore("tidemark.backup.url", config);
    }
    if (settings.restore().exists()) {
      checkStore("tidemark.restore.from", config);
    }
    SecuritySettings.from(config).checkExposure(config);
    try {
      LocalStorage.checkSettings(config);
    } catch (StorageException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return settings;
  }

  /** Checks that the setting at this path is the URL of a supported object store. */
  private static void checkStore(String path, Config config) {
    try {
      ObjectStores.open(config.getString(path), config).close();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(path + ": " + e.getMessage(), e);
    }
  }

  /**
   * Reads and validates the node's settings.
   *
   * @param config the actor system's whole configuration
   * @throws IllegalArgumentException if a setting is invalid. The message gives its path, its value and the allowed values
   */
  public static TidemarkSettings from(Config config) {
    SettingsReader read = new SettingsReader(config);
    boolean hasStorage = read.isOn("tidemark.broker.storage");
    int brokerId =
        hasStorage || config.hasPath("tidemark.broker.id")
            ? read.number("tidemark.broker.id", 0, Integer.MAX_VALUE)
            : -1;
    List<String> voters = new ArrayList<>();
    String allowed = "a list of host:port, one for each voter";
    for (String voter : read.texts("tidemark.controller.voters", allowed)) {
      String address = voter.substring(voter.indexOf('@') + 1);
      if (!HostAddresses.isHostAndPort(address)) {
        read.fail("tidemark.controller.voters", voter, allowed);
      }
      voters.add(address);
    }
    if (voters.stream().anyMatch(it -> it.endsWith(RANDOM_PORT))
        && (voters.size() > 1 || config.getInt("akka.remote.artery.canonical.port") != 0)) {
      read.fail(
          "tidemark.controller.voters",
          voters,
          "fixed ports. Port 0 is only for a single voter with akka.remote.artery.canonical.port = 0");
    }
    int frame = (int) read.bytes(FRAME, 32 << 10, 1 << 30);
    return new TidemarkSettings(
        brokerId,
        hasStorage,
        read.text("tidemark.broker.rack"),
        List.copyOf(voters),
        Bootstrap.valueOf(
            read.oneOf("tidemark.controller.bootstrap", List.of("together", "manual"))
                .toUpperCase(Locale.ROOT)),
        quorum(read, frame),
        new ControllerSettings(
            Duration.ofMillis(
                read.millis(
                    "tidemark.controller.session-timeout",
                    Duration.ofMillis(500),
                    Duration.ofMinutes(5))),
            ControllerSettings.DEFAULT.maxPendingReplies(),
            Duration.ofMillis(
                read.millis(
                    "tidemark.controller.leader-balance-interval",
                    Duration.ofSeconds(1),
                    Duration.ofHours(1))),
            topicDefaults(read, frame),
            healing(read),
            raiseFeatureLevelAfter(read)),
        replication(read, frame),
        GroupSettings.DEFAULT.withOffsetsRetention(
            read.millis(
                "tidemark.groups.offsets-retention",
                Duration.ofMinutes(1),
                Duration.ofDays(36_500))),
        "tidemark.log-journal."
            + read.oneOf("tidemark.replication.flush", List.of("each-commit", "os")),
        read.bytes("tidemark.replication.throttled-rate", 0, 1L << 40),
        read.bytes("tidemark.healing.reassignment-rate", 0, 1L << 40),
        read.number("tidemark.healing.max-disk-usage-percent", 1, 100),
        frame,
        archive(read, MemoryBudgetExtension.bytesIn(config)),
        backup(read, MemoryBudgetExtension.bytesIn(config)),
        restore(read),
        Set.copyOf(
            read.list("tidemark.retired-machine-types", "a list of names of state machine types")));
  }

  private static RestoreOrder restore(SettingsReader read) {
    String url = read.text("tidemark.restore.from");
    String cluster = read.text("tidemark.restore.cluster");
    long timeMs = restoreTime(read);
    boolean drill = read.isOn("tidemark.restore.drill");
    if (!cluster.matches("(\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12})?")) {
      read.fail("tidemark.restore.cluster", cluster, "an ID from 'tidemark backup list'");
    }
    if (url.length() > MAX_URL) {
      read.fail("tidemark.restore.from", url, "at most " + MAX_URL + " characters");
    }
    if (url.isEmpty() && (drill || !cluster.isEmpty() || timeMs != Long.MAX_VALUE)) {
      read.fail(
          "tidemark.restore.from", "empty", "a URL, because tidemark.restore has other settings");
    }
    return new RestoreOrder(
        url, cluster.isEmpty() ? RestoreOrder.NO_CLUSTER : UUID.fromString(cluster), timeMs, drill);
  }

  /** Reads the point in time to restore, in milliseconds since the epoch. Returns {@code Long.MAX_VALUE}, which selects the latest backup, if none is set. */
  private static long restoreTime(SettingsReader read) {
    String path = "tidemark.restore.time";
    String time = read.text(path);
    try {
      return time.isEmpty()
          ? Long.MAX_VALUE
          : OffsetDateTime.parse(time).toInstant().toEpochMilli();
    } catch (DateTimeException | ArithmeticException e) {
      return read.fail(path, time, "a time with its zone, such as 2030-01-31T09:30:00Z");
    }
  }

  private static long backupRetention(SettingsReader read) {
    return read.millis("tidemark.backup.retention", Duration.ofSeconds(1), Duration.ofDays(36_500));
  }

  private static BackupSettings backup(SettingsReader read, long memory) {
    ArchiveSettings archive = archive(read, memory);
    long interval =
        read.millis("tidemark.backup.interval", Duration.ofMillis(100), Duration.ofDays(1));
    long upload = archive == null ? 0 : archive.uploadIntervalMs();
    return new BackupSettings(
        archive != null,
        interval,
        backupRetention(read),
        // Allow for two cycles of taking and uploading a backup, plus a failover.
        2 * (interval + upload) + Duration.ofMinutes(3).toMillis(),
        BackupSettings.HOLD_MS,
        upload,
        newClusterAddress(read));
  }

  private static String newClusterAddress(SettingsReader read) {
    String path = "tidemark.backup.new-cluster-address";
    String address = read.text(path);
    if (!address.isEmpty() && !HostAddresses.isHostAndPort(address)) {
      read.fail(path, address, "empty, or host:port");
    }
    return address;
  }

  /** Reads the settings for uploads to the object store. Returns null if no object store is configured. */
  private static @Nullable ArchiveSettings archive(SettingsReader read, long memory) {
    ArchiveSettings archive =
        new ArchiveSettings(
            read.text("tidemark.backup.url"),
            read.millis(
                "tidemark.backup.upload-interval", Duration.ofMillis(100), Duration.ofDays(1)),
            Math.min(Duration.ofDays(1).toMillis(), backupRetention(read)),
            (int)
                Math.min(
                    memory / 64, read.bytes("tidemark.backup.object-size", 1 << 10, 256 << 20)));
    return archive.url().isEmpty() ? null : archive;
  }

  /**
   * Reads the node's settings. If no broker ID is configured, it derives a temporary ID from the
   * actor system's UID.
   *
   * @throws IllegalArgumentException if a setting is invalid. The message gives its path, its value
   *     and the allowed values
   */
  public static TidemarkSettings from(Config config, long systemUid) {
    String id = "tidemark.broker.id";
    TidemarkSettings given = from(config);
    if (given.brokerId() >= 0) { return given; }
int generatedId = FIRST_RANDOM_ID + Math.floorMod(systemUid, FIRST_RANDOM_ID);
return from(config.withValue(id, ConfigValueFactory.fromAnyRef(generatedId)));
  }

  /** Replaces a single voter on port 0 with the address that the actor system has bound. */
  public static Config withBoundAddress(Config config, String address) {
    if (from(config).voters().stream().noneMatch(voter -> voter.endsWith(RANDOM_PORT))) { return config; }
return config.withValue("tidemark.controller.voters", ConfigValueFactory.fromIterable(List.of(address)));
  }

  private static Duration raiseFeatureLevelAfter(SettingsReader read) {
    String path = "tidemark.controller.raise-feature-level-after";
    return read.text(path).equals("off")
        ? ControllerSettings.NEVER
        : Duration.ofMillis(read.millis(path, Duration.ZERO, ControllerSettings.NEVER));
  }

  private static HealingSettings healing(SettingsReader read) {
    Duration never = ControllerSettings.NEVER;
    return new HealingSettings(
        Duration.ofMillis(
            read.millis("tidemark.healing.replace-down-node-after", Duration.ofSeconds(1), never)),
        Duration.ofMillis(read.millis("tidemark.healing.rebalance-delay", Duration.ZERO, never)),
        HealingSettings.DEFAULT.seenInterval(),
        HealingSettings.DEFAULT.forgetAfter());
  }

  private static Map<String, String> topicDefaults(SettingsReader read, int frame) {
    Map<String, String> defaults = read.all("tidemark.topic-defaults");
    try {
      // Reject only a record size limit above the default. Even the default exceeds Akka's default
      // frame size, and that case merely causes a warning.
      if (TopicConfig.parse(defaults).maxMessageBytes() > TopicConfig.DEFAULT.maxMessageBytes()) {
String problem = TopicConfig.sizeProblemOf(defaults, frame - WireSerializer.OVERHEAD_BYTES);
if (problem != null) { throw new IllegalArgumentException(problem); } }
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("tidemark.topic-defaults." + e.getMessage(), e);
    }
    return defaults;
  }

  private static QuorumSettings quorum(SettingsReader read, int frame) {
    QuorumSettings defaults = QuorumSettings.DEFAULT;
    long election =
        read.millis(
            "tidemark.controller.election-timeout", Duration.ofMillis(100), Duration.ofMinutes(1));
    long fetch =
        read.millis(
            "tidemark.controller.fetch-timeout", Duration.ofMillis(200), Duration.ofMinutes(1));
    return new QuorumSettings(
        (int) election,
        (int) fetch,
        defaults.requestTimeoutMs(),
        (int) Math.min(defaults.fetchMaxWaitMs(), fetch / 4),
        defaults.retryBackoffMs(),
        defaults.helloIntervalMs(),
        Math.min(defaults.fetchMaxBytes(), frame - WireSerializer.OVERHEAD_BYTES),
        read.bytes("tidemark.controller.snapshot-interval", 1 << 10, 1 << 30),
        (int)
            read.millis(
                "tidemark.controller.single-node-bootstrap-delay",
                Duration.ZERO,
                Duration.ofMinutes(5)));
  }

  private static ReplicaSettings replication(SettingsReader read, int frame) {
    String path = "tidemark.replication.";
    long fetchMaxBytes = read.bytes(path + "fetch-max-bytes", 1 << 10, 1 << 30);
    return new ReplicaSettings(
        (int) Math.min(fetchMaxBytes, frame - WireSerializer.OVERHEAD_BYTES),
        (int) read.millis(path + "fetch-wait-max", Duration.ofMillis(1), Duration.ofSeconds(30)),
        (int) read.bytes(path + "fetch-min-bytes", 1, 1 << 20),
        read.millis(path + "replica-lag-time-max", Duration.ofSeconds(1), Duration.ofHours(1)),
        ReplicaSettings.DEFAULT.requestTimeoutMs(),
        ReplicaSettings.DEFAULT.retryBackoffMs(),
        (int) read.bytes(path + "pending-max-bytes", 2 << 20, 1 << 30),
        read.millis(path + "retention-check-interval", Duration.ofMillis(100), Duration.ofDays(1)),
        read.millis(path + "slow-follower-time-max", Duration.ofMillis(50), Duration.ofHours(1)),
        read.millis(path + "flush-time-max", Duration.ofSeconds(1), Duration.ofHours(1)));
  }

  /** Returns a warning with advice for each setting that is allowed, but is probably a mistake. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (maxMessageBytes < PREFERRED_FRAME_BYTES) {
      warnings.add(
          "%s allows %s bytes, so records above that are refused; set it to at least 1088 KiB for records of 1 MiB"
              .formatted(FRAME, maxMessageBytes));
    }
    if (replication.lagTimeMaxMs() < LAG_TIME_WARNING_MS) {
      warnings.add(
          "tidemark.replication.replica-lag-time-max is %s ms: healthy followers will leave the in-sync replicas at every pause; 10 s to 30 s is usual"
              .formatted(replication.lagTimeMaxMs()));
    }
    if (voters.size() % 2 == 0) {
      warnings.add(
          "tidemark.controller.voters names %s nodes: use an odd number, because the last voter adds no fault tolerance"
              .formatted(voters.size()));
    }
    return warnings;
  }
}
