package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.record.Record;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds the parked and the undelivered messages in the records of one partition of a state machine
 * type. It needs none of the application's code, and also works on a compacted log. The records are
 * described in {@code docs/internals/storage-format.md}.
 */
final class UnfinishedMessages {
  private static final String PARKED_QUEUE_KEY_PREFIX = "\0q";
  private static final String SENT_MESSAGE_KEY_PREFIX = "\0m\0";

  private final String type;
  private final Set<String> parkedQueues = new HashSet<>();

  /**
   * The offset of the last message sent to each state machine type. An entry is removed once all
   * messages to that type are acknowledged.
   */
  private final SortedMap<String, Long> lastSentOffsets = new TreeMap<>();

  UnfinishedMessages(String type) {
    this.type = type;
  }

  /** Updates the parked and undelivered messages from the partition's next record. */
  void apply(Record record) {
    String key = record.key() == null ? "" : UTF_8.decode(record.key().duplicate()).toString();
    if (key.startsWith(PARKED_QUEUE_KEY_PREFIX)) {
      if (record.value() == null) {
        parkedQueues.remove(key);
      } else {
        parkedQueues.add(key);
      }
    } else if (key.startsWith(SENT_MESSAGE_KEY_PREFIX)) {
      String receiver = key.substring(SENT_MESSAGE_KEY_PREFIX.length());
      if (record.headers().stream().anyMatch(it -> it.key().equals(KeepFromHeader.KEEP_ALL))) {
        lastSentOffsets.put(receiver, record.offset());
      } else if (lastSentOffsets.getOrDefault(receiver, -1L)
          < KeepFromHeader.keepFromOffset(record)) {
        lastSentOffsets.remove(receiver);
      }
    }
  }

  /**
   * Returns an error message that says which messages are parked or undelivered and what to do
   * about them, or empty if there are none.
   */
  Optional<String> describeProblem() {
    if (!parkedQueues.isEmpty()) {
      return Optional.of(
          ("it has parked messages, whose senders would never get an outcome. Run the type, list them"
                  + " with 'tidemark machine %s', and retry or discard them")
              .formatted(type));
    }
    // Ignore messages within the type, because their senders and receivers are removed together.
    return lastSentOffsets.keySet().stream()
        .filter(receiver -> !receiver.equals(type))
        .findFirst()
        .map(
            receiver ->
                ("it has undelivered messages or results for type '%2$s'. Run both types until they are"
                        + " delivered. If '%2$s' no longer exists, run '%1$s' and use 'tidemark machine"
                        + " %1$s --discard-messages-to %2$s'")
                    .formatted(type, receiver));
  }
}
