package io.tidemark.fuzz;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The values of one request. One list is long, and its entries have hostile keys. All other values
 * are plausible, so that the request gets as far as it can.
 */
final class Mutation implements FieldValues {
  /** The name of a topic, a group and a transactional id that exist. */
  static final String KNOWN = "known";

  enum Kind {
    /** All entries are equal. */
    REPEATED,
    /** The keys differ, but have the same hash code. */
    COLLIDING,
    /** The keys count up. */
    DISTINCT,
    /** The list around the long one is long, too, and all their entries are equal. */
    NESTED,
    /** The keys count up, and a name that all entries share is very long. */
    LONG_NAME
  }

  private static final int OUTER_ENTRIES = 100;

  private final Set<String> lists = new LinkedHashSet<>();
  private final Random random;
  private final UUID topicId;
  private final String target;
  private final Kind kind;
  private final int entries;

  /** The number of the current entry, until its first field has taken it as its key; else −1. */
  private int key = -1;

  private boolean isInTarget;

  /**
   * @param target the path of the long list; empty for none
   */
  Mutation(Random random, UUID topicId, String target, Kind kind, int entries) {
    this.random = random;
    this.topicId = topicId;
    this.target = target;
    this.kind = kind;
    this.entries = entries;
  }

  /** The paths of the lists that the request had. */
  Set<String> lists() {
    return lists;
  }

  /** A list that may be null often means "all" then, which is the largest answer. */
  @Override
  public boolean omits(String path) {
    return kind == Kind.REPEATED && !target.isEmpty() && !target.startsWith(path);
  }

  @Override
  public <T> List<T> list(String path, Supplier<T> entry) {
    lists.add(path);
    int count = 1;
    if (path.equals(target)) {
      count = kind == Kind.NESTED ? entries / OUTER_ENTRIES : entries;
    } else if (kind == Kind.NESTED && isParent(path)) {
      count = OUTER_ENTRIES;
    }
    List<T> list = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      if (path.equals(target)) {
        isInTarget = true;
        key = kind == Kind.REPEATED || kind == Kind.NESTED ? -1 : i;
      }
      list.add(entry.get());
    }
    if (path.equals(target)) {
      isInTarget = false;
      key = -1;
    }
    return list;
  }

  private boolean isParent(String path) {
    return target.startsWith(path + "/") && target.lastIndexOf('/') == path.length();
  }

  private int takeKey() {
    int taken = key;
    key = -1;
    return taken;
  }

  @Override
  public String text(String path) {
    int number = takeKey();
    if (number >= 0) {
      return kind == Kind.COLLIDING ? colliding(number) : Integer.toString(number, 36);
    } else if (kind == Kind.LONG_NAME && !isInTarget && random.nextBoolean()) {
      return "x".repeat(30_000);
    } else if (names(path, "pattern", "regex")) {
      return isInTarget || random.nextBoolean() ? ".*" : "((" + ".".repeat(200) + "){100}){100}";
    }
    return names(path, "protocoltype") ? "consumer" : names(path, "memberid") ? "" : KNOWN;
  }

  /** "Aa" and "BB" have the same hash code. */
  static String colliding(int number) {
    return Integer.toBinaryString(number | 1 << 16)
        .substring(1)
        .replace("0", "Aa")
        .replace("1", "BB");
  }

  @Override
  public int number(String path) {
    int number = takeKey();
    if (number >= 0) {
      // The immutable sets of Java have two slots for each element.
      return kind == Kind.COLLIDING ? number * 2 * entries : number;
    } else if (names(path, "timeoutms")) {
      return 6_000;
    }
    if (names(path, "bytes", "limit")) {
      return 1 << 20;
    }
    return names(path, "leaderepoch", "replicaid", "generationidormemberepoch") ? -1 : 0;
  }

  @Override
  public long longNumber(String path) {
    int number = takeKey();
    return number < 0
        ? (names(path, "producerid") ? -1 : 0)
        : kind == Kind.COLLIDING ? (long) number << 32 | number : number;
  }

  /** Kinds of resources and of operations. The most common one is the topic. */
  @Override
  public byte code(String path) {
    return (byte) (names(path, "resourcetype") ? 2 : random.nextInt(2));
  }

  @Override
  public boolean flag() {
    return random.nextBoolean();
  }

  @Override
  public UUID id() {
    int number = takeKey();
    return number < 0 ? topicId : new UUID(kind == Kind.COLLIDING ? number : 0, number);
  }

  static boolean names(String path, String... endings) {
    String name = path.replace("_", "").toLowerCase(Locale.ROOT);
    return List.of(endings).stream().anyMatch(name::endsWith);
  }
}
