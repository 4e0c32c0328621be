package io.tidemark.internal.protocol;

import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates topic names by the same rules as Kafka, and defines the names of the internal topics
 * for consumer groups, transactions, state machines and the replicated journal.
 */
public final class TopicName {
  private static final Pattern ALLOWED = Pattern.compile("[a-zA-Z0-9._-]{1,249}");

  /** The internal topic of consumer groups. */
  public static final String GROUPS = "__consumer_offsets";

  /** The internal topic of transactions. */
  public static final String TRANSACTIONS = "__transaction_state";

  /**
   * The topics of all kinds of coordinators. A broker creates each one when a client asks for it.
   */
  public static final Set<String> INTERNAL = Set.of(GROUPS, TRANSACTIONS);

  /** The prefix of the topic of each state machine type. The type's name follows it. */
  public static final String MACHINES = "__machines.";

  /** The topic of the built-in state machine type for locks. */
  public static final String LOCKS = MACHINES + "locks";

  /** The name of the state machine type of scheduled jobs. */
  public static final String JOBS_TYPE = "tidemark.jobs";

  /** The topic of the built-in state machine type for scheduled jobs. */
  public static final String JOBS = MACHINES + JOBS_TYPE;

  /** The topic of the default replicated journal. Others add a dot and their name. */
  public static final String JOURNAL = "__journal";

  private TopicName() {}

  /** Returns whether the topic stores the state machines of one type. */
  public static boolean isStateMachineTopic(@Nullable String name) {
    return name != null && name.startsWith(MACHINES);
  }

  /** Returns whether the topic stores a replicated journal. */
  public static boolean isJournalTopic(@Nullable String name) {
    return name != null && (name.equals(JOURNAL) || name.startsWith(JOURNAL + "."));
  }

  /** Returns whether only Tidemark itself writes to the topic, so that producers must not. */
  public static boolean isInternal(@Nullable String name) {
    return (name != null && INTERNAL.contains(name)) || hasStandbys(name);
  }

  /**
   * Returns whether each replica of the topic has a hot standby. Such a topic is internal, but the
   * nodes that host it create it.
   */
  public static boolean hasStandbys(@Nullable String name) {
    return isStateMachineTopic(name) || isJournalTopic(name);
  }

  /** Returns an error message that says why the name is invalid, or null if it is valid. */
  public static @Nullable String validationErrorOf(@Nullable String name) {
    boolean isAllowed =
        name != null && ALLOWED.matcher(name).matches() && !name.equals(".") && !name.equals("..");
    if (isAllowed) {
      return null;
    }
    return "invalid topic name '%s'; allowed: 1 to 249 of a-z, A-Z, 0-9, '.', '_', '-', but not '.' or '..'"
        .formatted(name);
  }
}
