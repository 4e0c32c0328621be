package io.tidemark.client.internal.core.consumer;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.protocol.TopicName;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Decides which of a cluster's topics belong to a subscription by pattern. The list of topics also
 * has those that the client may only describe, and reading one of them would fail the stream. The
 * permission to read is therefore checked for each matching name.
 *
 * <p>Invariant: {@link #topics} has only names of the last list whose check has succeeded. It has
 * no internal topic, and not the consumer's dead-letter topic.
 */
public final class TopicPatternCore {
  private static final long MIN_RECHECK_NANOS = SECONDS.toNanos(1);

  /** A denied topic is checked less and less often, because the broker logs each denial. */
  private static final long MAX_RECHECK_NANOS = SECONDS.toNanos(60);

  private record Denial(long recheckAt, long pauseNanos) {}

  private final Pattern pattern;
  private final String deadLetterTopic;
  private final Set<String> readable = new HashSet<>();
  private final Map<String, Denial> denials = new HashMap<>();

  public TopicPatternCore(String pattern, String deadLetterTopic) {
    this.pattern = Pattern.compile(pattern);
    this.deadLetterTopic = deadLetterTopic;
  }

  /** Forgets the topics that are gone, and returns those whose permission must be checked now. */
  public List<String> handleTopicsListed(Collection<String> names, long now) {
    Set<String> matching = names.stream().filter(this::matches).collect(Collectors.toSet());
    readable.retainAll(matching);
    denials.keySet().retainAll(matching);
    return matching.stream().filter(name -> needsCheck(name, now)).sorted().toList();
  }

  private boolean matches(String name) {
    return !TopicName.isInternal(name)
        && !name.equals(deadLetterTopic)
        && pattern.matcher(name).matches();
  }

  private boolean needsCheck(String name, long now) {
    Denial denial = denials.get(name);
    return denial == null ? !readable.contains(name) : now >= denial.recheckAt();
  }

  public void handleReadable(String topic) {
    denials.remove(topic);
    readable.add(topic);
  }

  public void handleDenied(String topic, long now) {
    Denial last = denials.get(topic);
    long pauseNanos =
        last == null ? MIN_RECHECK_NANOS : Math.min(2 * last.pauseNanos(), MAX_RECHECK_NANOS);
    denials.put(topic, new Denial(now + pauseNanos, pauseNanos));
  }

  /** Returns the topics to subscribe to. */
  public Set<String> topics() {
    return Set.copyOf(readable);
  }
}
