package io.tidemark.simulation.model;

import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineSettings;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.UnreadablePayloadException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The state machine with which the simulator detects lost, repeated and reordered commands. A
 * command is a text such as {@code add A7}: a verb, a unique tag, and perhaps arguments. The state
 * lists the tags of the commands that have run, such as {@code A1,B1,A7,}, so every reply reveals
 * the history.
 *
 * <p>Other verbs start timers, throw exceptions or are rejected. To test rolling deployments, only
 * version 2 can read the verb {@code new} and the {@code !} that it leaves in the state.
 */
public record CommandRecordingMachine(MachineSettings settings, Runnable work)
    implements MachineLogic<String> {
  public static final String REJECTED = "rejected in ";

  public static final String MARK = "!";

  public static Payload payload(String text) {
    return new Payload("text", StandardCharsets.UTF_8.encode(text));
  }

  public static String text(Payload payload) {
    return StandardCharsets.UTF_8.decode(payload.bytes().duplicate()).toString();
  }

  /** The verb "try" is rejected in about every second state. */
  public static boolean rejects(String state) {
    return state.chars().filter(it -> it == ',').count() % 2 == 1;
  }

  public static String after(String state, String event) {
    return event.startsWith("clear")
        ? ""
        : state + event.split(" ")[1] + (event.startsWith("new") ? MARK + "," : ",");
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
    if (settings.version() < 2 && (text.startsWith("new ") || text.contains(MARK))) {
      throw new UnreadablePayloadException("only version 2 can read " + text);
    }
    return text;
  }

  @Override
  public Decision<String> decide(String state, Payload command, Context context) {
    work.run();
    String[] words = read(command).split(" ");
    return switch (words[0]) {
      case "try" -> rejects(state) ? reject(state) : persist(List.of(command), List.of());
      case "guarded" ->
          context.version() < 2
              ? reject(state)
              : persist(List.of(payload("new " + words[1])), List.of());
      case "add" ->
          new Decision<>(
              List.of(command),
              List.of(),
              after -> new Payload(Long.toString(context.revision()), payload(after).bytes()));
      case "two" -> persist(List.of(payload("half h" + words[1]), command), List.of());
      case "start", "at", "faulty" -> persist(List.of(command), List.of(timer(words, context)));
      case "fire" -> {
        long now = context.timestampMs();
        if (now >= Long.parseLong(words[3]) && now < Long.parseLong(words[4])) {
          throw new PlantedHandlerException("the timer fails for a while");
        }
        yield persist(List.of(command), List.of());
      }
      case "cancel" -> persist(List.of(command), List.of(new Timer(words[2], null, -1, -1)));
      case "throw" -> throw new PlantedHandlerException("as the command says");
      default -> persist(List.of(command), List.of());
    };
  }

  /**
   * The timer of "faulty" is due at once, and its command fails until the given time has passed.
   */
  private static Timer timer(String[] words, Context context) {
    long ms = Long.parseLong(words[3]);
    long now = context.timestampMs();
    long failsMs = words[0].equals("faulty") ? ms : 0;
    Payload later = payload("fire f%s %s %s %s".formatted(words[1], words[2], now, now + failsMs));
    return words[0].equals("at")
        ? new Timer(words[2], later, -1, now + ms)
        : new Timer(words[2], later, ms - failsMs, -1);
  }

  /**
   * Ignores the commands' tags, which stand for the bytes that may differ in an application's
   * retry.
   */
  @Override
  public boolean isSameCommand(Payload first, Payload second) {
    return argumentsOf(text(first)).equals(argumentsOf(text(second)));
  }

  public static String argumentsOf(String command) {
    return command.split(" ", 3)[2];
  }

  private static Decision<String> reject(String state) {
    return new Decision<>(List.of(), List.of(), same -> payload(REJECTED + state));
  }

  private static Decision<String> persist(List<Payload> events, List<Timer> timers) {
    return new Decision<>(events, timers, CommandRecordingMachine::payload);
  }

  @Override
  public String apply(String state, Payload event) {
    return after(state, read(event));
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
  public boolean matches(String state, Payload snapshot) {
    return state.equals(text(snapshot));
  }
}
