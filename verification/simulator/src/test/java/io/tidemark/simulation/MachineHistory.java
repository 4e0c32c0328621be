package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.COMMANDS_RUN_ONCE_IN_ORDER;

import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.model.CommandVerb;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Replays one partition's committed, uncompacted log to compute every state that the simulator's
 * state machines have had. Clients compare their replies with these states. The class shares no
 * code with Tidemark's state machine runtime, so that it cannot share its bugs.
 *
 * <p>While replaying, it checks that no command or timer runs twice, and that each client's
 * commands run in the order in which they were sent.
 */
public final class MachineHistory {
  /** A machine's state from an offset on. */
  private record Version(long offset, String state) {}

  private final LogOracle log;
  private final IdempotencyKeyExpiryModel keyExpiry;
  private final Map<String, List<Version>> versions = new HashMap<>();
  private final Map<String, String> stateAfter = new HashMap<>();
  private final Map<Character, Integer> lastOfCaller = new HashMap<>();

  /** The commands of each idempotency key, by machine and key. */
  private final Map<String, List<String>> keys = new HashMap<>();

  /** The tag that each timer will fire, by machine and key. */
  private final Map<String, String> timers = new TreeMap<>();

  private long nextOffset;

  MachineHistory(LogOracle log, IdempotencyKeyExpiryModel keyExpiry) {
    this.keyExpiry = keyExpiry;
    this.log = log;
  }

  /** Applies and checks the events that were committed since the last call. */
  MachineHistory update() {
    while (nextOffset < log.end()) {
      RecordBatch batch = log.batchAt(nextOffset).batch();
      for (Record record : batch.records()) {
        if (record.headers().stream().anyMatch(it -> it.key().equals("type"))) {
          require(
              record.timestamp() < SimulatedWallClocks.DAY_MS,
              text(record.value()),
              "has run at the time of a wrong clock");
          add(text(record.key()), text(record.value()), record.offset());
        }
      }
      nextOffset = batch.nextOffset();
    }
    return this;
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }

  private void add(String id, String event, long offset) {
    String[] words = event.split(" ");
    String tag = words[1];
    String before = stateOf(id);
    String state = CommandRecordingMachine.applyEvent(before, event);
    require(stateAfter.put(tag, state) == null, event, "has run twice");
    versions(id).add(new Version(offset, state));
    CommandVerb verb = CommandVerb.of(event);
    switch (verb) {
      case START_TIMER, START_WALL_CLOCK_TIMER, START_FAILING_TIMER ->
          timers.put(id + " " + words[2], CommandRecordingMachine.timerTagOf(tag));
      case CANCEL_TIMER -> timers.remove(id + " " + words[2]);
      case FIRE_TIMER ->
          require(tag.equals(timers.remove(id + " " + words[2])), event, "was not due");
      case APPEND_ONCE -> {
        List<String> uses = usesOfKey(id, event);
        require(uses.stream().allMatch(keyExpiry::mayHaveExpired), event, "repeats its key");
        uses.add(event);
      }
      case APPEND_OR_REJECT ->
          require(
              !CommandRecordingMachine.rejects(before), event, "saw another state than " + before);
      default -> {}
    }
    if (verb != CommandVerb.FIRE_TIMER && verb != CommandVerb.FIRST_OF_TWO_EVENTS) {
      int number = Integer.parseInt(tag.substring(1));
      Integer last = lastOfCaller.put(tag.charAt(0), number);
      require(last == null || last < number, event, "has run after its caller's command " + last);
    }
  }

  private static void require(boolean holds, String event, String otherwise) {
    if (!holds) {
      throw new InvariantViolation(
          COMMANDS_RUN_ONCE_IN_ORDER, "'%s' %s".formatted(event, otherwise));
    }
  }

  private List<Version> versions(String id) {
    return versions.computeIfAbsent(id, it -> new ArrayList<>(List.of(new Version(-1, ""))));
  }

  public long end() {
    return nextOffset;
  }

  public String stateOf(String id) {
    return versions(id).get(versions(id).size() - 1).state();
  }

  /**
   * Returns the state right after the command with this tag, or null if the command's event is not
   * committed.
   */
  String stateAfter(String tag) {
    return stateAfter.get(tag);
  }

  /**
   * Returns whether the state machine had this state while the log's end offset was in the range. A
   * state between two events of one command does not count.
   */
  boolean hadState(String id, String state, long from, long to) {
    List<Version> all = versions(id);
    for (int i = 0; i < all.size(); i++) {
      long replacedAt = i + 1 < all.size() ? all.get(i + 1).offset() : Long.MAX_VALUE;
      if (all.get(i).state().equals(state) && all.get(i).offset() < to && replacedAt >= from) {
        // Nobody may see the state after the first of two events.
        return !state.matches("(.*,)?h\\w+,");
      }
    }
    return false;
  }

  /**
   * Returns whether a command with this command's idempotency key has run.
   *
   * @param sameArguments true to look for a command with the same arguments, and false for
   *     different arguments
   */
  boolean hasUsedKey(String id, String command, boolean sameArguments) {
    return usesOfKey(id, command).stream()
        .anyMatch(
            it ->
                CommandRecordingMachine.argumentsOf(it)
                        .equals(CommandRecordingMachine.argumentsOf(command))
                    == sameArguments);
  }

  private List<String> usesOfKey(String id, String command) {
    return keys.computeIfAbsent(id + " " + command.split(" ")[2], it -> new ArrayList<>());
  }

  Set<String> openTimers() {
    return timers.keySet();
  }
}
