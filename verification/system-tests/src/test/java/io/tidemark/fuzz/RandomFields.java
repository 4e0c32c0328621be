package io.tidemark.fuzz;

import static io.tidemark.fuzz.Mutation.names;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.jvm.Seeds;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Values that are mostly plausible, so that requests get far, and sometimes extreme. */
final class RandomFields implements FieldValues {
  private static final List<String> TOPICS =
      List.of(
          "plain",
          "compacted",
          "new",
          TopicName.GROUPS,
          TopicName.TRANSACTIONS,
          TopicName.JOURNAL,
          TopicName.LOCKS,
          "__machines.new");

  private static final List<String> ODD =
      List.of(
          "",
          "..",
          "a b",
          "%s%d",
          "\0",
          "\ud800",
          "x" + "\ud83d\ude00".repeat(200),
          "x".repeat(30_000),
          "NaN");

  private static final List<String> NUMBERS =
      List.of("-2", "-1", "0", "1", "2", "3", "100000", "2147483647", "9223372036854775807");

  /** Tidemark's names, and Kafka's. */
  private static final List<String> SETTINGS =
      List.of(
          """
          min-insync-replicas unclean-leader-election max-message-bytes retention-bytes retention-time
          message-timestamp-after-max message-timestamp-before-max message-timestamp-type cleanup-policy
          delete.retention.ms min.cleanable.dirty.ratio min.compaction.lag.ms max.compaction.lag.ms
          remote.storage.enable local.retention.bytes local.retention.ms segment.ms cleanup.policy
          min.insync.replicas max.message.bytes retention.bytes retention.ms tidemark.moves.paused
          leader.replication.throttled.rate
          """
              .split("\\s+"));

  private final Random random;
  private final MetadataImage image;

  /** The request's topic, so that its name and its ID match. */
  private final String topic;

  private String setting = "";

  RandomFields(Random random, MetadataImage image) {
    this.random = random;
    this.image = image;
    this.topic = oneOf(TOPICS);
  }

  static long seed() {
    long seed = Seeds.fromProperty("tidemark.fuzz.seed");
    System.out.println("-Dtidemark.fuzz.seed=" + seed);
    return seed;
  }

  boolean oneIn(int times) {
    return random.nextInt(times) == 0;
  }

  @Override
  public <T> T oneOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  @Override
  public boolean omits(String path) {
    return oneIn(4);
  }

  @Override
  public boolean isNull(String path) {
    return oneIn(names(path, "after", "clusterid", "replicas") ? 2 : 40);
  }

  @Override
  public <T> List<T> list(String path, Supplier<T> entry) {
    boolean isEmpty = names(path, "assignment", "assignments", "reset") ? !oneIn(4) : oneIn(8);
    return Stream.generate(entry).limit(isEmpty ? 0 : oneOf(List.of(1, 1, 1, 2, 3))).toList();
  }

  @Override
  public String text(String path) {
    if (names(path, "url")) {
      // Any other text would be a directory of this machine.
      return oneOf(List.of("", "", "", "no:store", "file:%", "\0"));
    } else if (oneIn(15)) {
      return oneOf(ODD);
    } else if (names(path, "/configs", "/set", "reset[]", "configs/name")) {
      setting = oneOf(SETTINGS);
      return setting;
    } else if (names(path, "=", "value")) {
      return oneOf(valuesOf(setting));
    } else if (names(path, "principal")) {
      return "User:a";
    } else if (names(path, "host")) {
      return "*";
    } else if (names(path, "protocoltype")) {
      return "consumer";
    } else if (names(path, "id", "owner/name", "assignor", "pattern")) {
      return oneOf(List.of("", "1", "1", "2"));
    }
    return names(path, "newname") || oneIn(5) ? oneOf(TOPICS) : topic;
  }

  private static List<String> valuesOf(String setting) {
    if (names(setting, "enable", "election", "paused")) {
      return List.of("true", "false");
    } else if (names(setting, "policy")) {
      return List.of("compact", "delete", "compact,delete", "");
    } else if (names(setting, "time", "max")) {
      return List.of("0 ms", "1 s", "unlimited", Long.MAX_VALUE + " d");
    }
    return names(setting, "type") ? List.of("CreateTime", "LogAppendTime") : NUMBERS;
  }

  @Override
  public int number(String path) {
    if (oneIn(10)) {
      return oneOf(List.of(-2, -1, 1_001, Integer.MIN_VALUE, Integer.MAX_VALUE));
    }
    return names(path, "timeoutms")
        ? 6_000
        : names(path, "leaderepoch") ? -1 : oneOf(List.of(0, 0, 1, 1, 2, 3));
  }

  @Override
  public long longNumber(String path) {
    return oneOf(List.of(-2L, -1L, -1L, 0L, 0L, 1L, Long.MIN_VALUE, Long.MAX_VALUE));
  }

  @Override
  public byte code(String path) {
    return (byte) (oneIn(3) ? random.nextInt(-1, 9) : names(path, "resourcetype") ? 2 : 0);
  }

  @Override
  public boolean flag() {
    return oneIn(4);
  }

  @Override
  public UUID id() {
    TopicImage known = image.topicsByName().get(topic);
    if (oneIn(20)) {
      return PartitionId.METADATA.topicId();
    }
    return known == null || oneIn(5) ? new UUID(random.nextLong(), random.nextLong()) : known.id();
  }
}
