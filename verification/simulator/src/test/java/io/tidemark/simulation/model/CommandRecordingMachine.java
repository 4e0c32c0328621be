package io.tidemark.simulation.model;

import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The state machine with which the simulator detects lost, repeated and reordered commands. A
 * command is a text such as {@code add A7}: a verb, a unique tag, and perhaps arguments. The state
 * lists the tags of the commands that have run, such as {@code A1,B1,A7,}, so every reply reveals
 * the history.
 *
 * <p>Other verbs ({@link CommandVerb}) start timers, throw exceptions or are rejected. To test
 * rolling deployments, only version 2 can read the verb {@code new} and the {@code !} that it
 * leaves in the state.
 */
public record CommandRecordingMachine(MachineSettings settings, Runnable work)
    implements MachineLogic<String> {
  public static final String REJECTION_PREFIX = "rejected in ";

  public static final String VERSION_2_MARK = "!";

  public static Payload payload(String text) {
    return new Payload("text", StandardCharsets.UTF_8.encode(text));
  }

  public static String text(Payload payload) {
    return StandardCharsets.UTF_8.decode(payload.bytes().duplicate()).toString();
  }

  /** Returns whether this state rejects {@link CommandVerb#APPEND_OR_REJECT}. */
  public static boolean rejects(String state) {
    return state.chars().filter(it -> it == ',').count() % 2 == 1;
  }

  /** Returns the state that results from applying the event. */
  public static String applyEvent(String state, String event) {
    if (CommandVerb.CLEAR.isVerbOf(event)) {
      return "";
    }
    String mark = CommandVerb.APPEND_IN_VERSION_2.isVerbOf(event) ? VERSION_2_MARK : "";
    return state + tagOf(event) + mark + ",";
  }

  /** Returns the unique tag in the text of a command or event. */
  public static String tagOf(String text) {
    return text.split(" ")[1];
  }

  /** Returns the tag with which a timer fires, given the tag of the command that started it. */
  public static String timerTagOf(String startTag) {
    return "f" + startTag;
  }

  @Override
  public String name() {
    return "tags";
  }

  @Override
  public String empty() {
    return "";
  }

  @Override
  public String decodeCall(Payload call) {
    return read(call);
  }

  private String read(Payload payload) {
    String text = text(payload);
    if (settings.version() < 2
        && (CommandVerb.APPEND_IN_VERSION_2.isVerbOf(text) || text.contains(VERSION_2_MARK))) {
      throw new UnreadablePayloadException("only version 2 can read " + text);
    }
    return text;
  }

  @Override
  public Decision<String> decide(String state, Payload command, Context context) {
    work.run();
    String text = read(command);
    String[] words = text.split(" ");
    CommandVerb verb = CommandVerb.of(text);
    return switch (verb) {
      case APPEND_OR_REJECT ->
          rejects(state) ? reject(state) : persist(List.of(command), List.of());
      case APPEND_IF_VERSION_2_IS_ACTIVE ->
          context.version() < 2
              ? reject(state)
              : persist(
                  List.of(payload(CommandVerb.APPEND_IN_VERSION_2.format(tagOf(text)))), List.of());
      case APPEND ->
          new Decision<>(
              List.of(command),
              List.of(),
              after -> new Payload(Long.toString(context.revision()), payload(after).bytes()));
      case APPEND_TWO_EVENTS ->
          persist(
              List.of(payload(CommandVerb.FIRST_OF_TWO_EVENTS.format("h" + tagOf(text))), command),
              List.of());
      case START_TIMER, START_WALL_CLOCK_TIMER, START_FAILING_TIMER ->
          persist(List.of(command), List.of(timer(verb, words, context)));
      case FIRE_TIMER -> {
        long now = context.timestampMs();
        if (now >= Long.parseLong(words[3]) && now < Long.parseLong(words[4])) {
          throw new PlantedHandlerException("the timer fails for a while");
        }
        yield persist(List.of(command), List.of());
      }
      case CANCEL_TIMER -> persist(List.of(command), List.of(timerCancellation(words[2])));
      case THROW -> throw new PlantedHandlerException("as the command says");
      default -> persist(List.of(command), List.of());
    };
  }

  /**
   * Creates the timer that a command starts. The timer's own command carries the period during
   * which its handler must throw, which is empty for an ordinary timer.
   */
  private static Timer timer(CommandVerb verb, String[] words, Context context) {
    String key = words[2];
    long durationMs = Long.parseLong(words[3]);
    long now = context.timestampMs();
    long failForMs = verb == CommandVerb.START_FAILING_TIMER ? durationMs : 0;
    Payload fire =
        payload(CommandVerb.FIRE_TIMER.format(timerTagOf(words[1]), key, now, now + failForMs));
    if (verb == CommandVerb.START_WALL_CLOCK_TIMER) {
      return new Timer(key, fire, /* delayMs= */ -1, now + durationMs);
    }
    return new Timer(key, fire, durationMs - failForMs, /* atMs= */ -1);
  }

  /** Returns the action that cancels the timer with this key. */
  public static Timer timerCancellation(String key) {
    return new Timer(key, /* command= */ null, /* delayMs= */ -1, /* atMs= */ -1);
  }

  /**
   * Compares the arguments of two commands. It ignores their tags, which stand for the bytes that
   * may differ in an application's retry.
   */
  @Override
  public boolean isSameCommand(Payload first, Payload second) {
    return argumentsOf(text(first)).equals(argumentsOf(text(second)));
  }

  public static String argumentsOf(String command) {
    return command.split(" ", 3)[2];
  }

  private static Decision<String> reject(String state) {
    return new Decision<>(List.of(), List.of(), same -> payload(REJECTION_PREFIX + state));
  }

  private static Decision<String> persist(List<Payload> events, List<Timer> timers) {
    return new Decision<>(events, timers, CommandRecordingMachine::payload);
  }

  @Override
  public String apply(String state, Payload event) {
    return applyEvent(state, read(event));
  }

  @Override
  public Payload query(String state, Payload query) {
    work.run();
    return payload(state);
  }

  @Override
  public Payload snapshot(String state) {
    return payload(state);
  }

  @Override
  public String restore(Payload snapshot) {
    return read(snapshot);
  }

  @Override
  public boolean matchesSnapshot(String state, Payload snapshot) {
    return state.equals(text(snapshot));
  }
}
