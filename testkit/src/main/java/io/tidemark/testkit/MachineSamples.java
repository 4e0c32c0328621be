package io.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.internal.CodecContext;
import io.tidemark.machine.internal.MachineTypeAccess;
import io.tidemark.machine.internal.MachineTypeLogic;
import io.tidemark.machine.internal.codec.schema.StructuralEquality;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.testkit.internal.simulation.ObjectDump;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Detects code changes that would make the stored data of a state machine type unreadable or change
 * its meaning. It keeps samples of serialized data in a file, which you commit to version control.
 *
 * <pre>{@code
 * MachineSamples.check(ACCOUNT, Path.of("src/test/samples/account.txt"), new Pay(5), new Get());
 * }</pre>
 *
 * <p>The given commands and queries run in order on a new state machine. The resulting history of
 * commands, events, timers, replies, states, queries and answers is appended to the file if it
 * contains a new version or class.
 *
 * <p>Every history in the file is replayed with the current code. The check fails if a sample
 * cannot be read, the events lead to a different state, a query gives a different answer, or the
 * empty state has changed without a declared schema change.
 */
public final class MachineSamples {
  /**
   * A line of the file.
   *
   * @param body JSON; or Base64, for one of Akka's serializers
   * @param contents what such a serializer has read; else empty
   */
  private record Sample(String kind, int version, String type, String body, String contents) {
    static Sample parse(String line) {
      String[] parts = (line + "\t\t\t").split("\t", -1);
      return new Sample(parts[0], Integer.parseInt(parts[1]), parts[2], parts[3], parts[4]);
    }

    Payload payload() {
      return new Payload(
          type,
          ByteBuffer.wrap(
              contents.isEmpty() ? body.getBytes(UTF_8) : Base64.getDecoder().decode(body)));
    }

    String key() {
      return kind + '\t' + version + '\t' + type;
    }

    String line() {
      return String.join("\t", key(), body, contents).stripTrailing();
    }
  }

  private final MachineTypeLogic<Object> logic;
  private final int version;
  private final List<Sample> today = new ArrayList<>();
  private Object state;

  /** The last command or query, which declares the type of its reply. */
  private Payload call = new Payload("", LengthPrefixedList.NONE);

  private MachineSamples(MachineType<?, ?> type, CodecContext codec) {
    logic = MachineTypeAccess.logicOf(type, codec);
    version = logic.settings().version();
    state = logic.empty();
  }

  /**
   * Verifies the samples in a file, and appends new samples if necessary.
   *
   * @param file the sample file, which is created if it does not exist
   * @param calls commands and queries, which together should cause every class of event and timer
   * @throws AssertionError if the current code does not read a sample as it was written
   * @throws IllegalArgumentException if no command or query is given
   * @throws UncheckedIOException if the file cannot be read or written
   */
  public static void check(MachineType<?, ?> type, Path file, Object... calls) {
    new MachineSamples(type, new CodecContext(Thread.currentThread().getContextClassLoader()))
        .run(file, calls);
  }

  /**
   * Like {@link #check(MachineType, Path, Object...)}, for classes with a binding in Akka's
   * serialization.
   *
   * @param system provides the bindings, and need not be part of a cluster
   */
  public static void check(
      ClassicActorSystemProvider system, MachineType<?, ?> type, Path file, Object... calls) {
    new MachineSamples(type, new CodecContext(Adapter.toTyped(system.classicSystem())))
        .run(file, calls);
  }

  private void run(Path file, Object[] calls) {
    if (calls.length == 0) {
      throw new IllegalArgumentException("pass at least one command for the samples in " + file);
    }
    try {
      List<String> lines =
          new ArrayList<>(Files.exists(file) ? Files.readAllLines(file) : List.of());
      Set<String> known = verify(file, lines);
      add("empty", logic.snapshot(logic.empty()));
      Stream.of(calls).forEach(this::perform);
      if (!today.stream().map(Sample::key).allMatch(known::contains)) {
        today.forEach(it -> lines.add(it.line()));
        Files.createDirectories(file.toAbsolutePath().getParent());
        Files.writeString(file, String.join("\n", lines) + '\n');
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the keys of the samples. */
  private Set<String> verify(Path file, List<String> lines) {
    Set<String> known = new HashSet<>();
    for (int i = 0; i < lines.size(); i++) {
      try {
        if (!lines.get(i).isBlank()) {
          Sample sample = Sample.parse(lines.get(i));
          known.add(sample.key());
          Object value = replay(sample.kind(), sample.payload());
          if (sample.version() == version && !sample.contents().isEmpty()) {
            requireSame("its serializer reads", textOf(value), sample.contents());
          }
        }
      } catch (RuntimeException e) {
        throw new AssertionError(
            "Today's code does not read line %s of %s as it was written: %s%n%s"
                .formatted(i + 1, file, e.getMessage(), lines.get(i)),
            e);
      }
    }
    return known;
  }

  private void perform(Object message) {
    add(message instanceof Command ? "command" : "query", logic.encodeCall(message));
    if (!(message instanceof Command)) {
      add("answer", logic.query(state, call));
      return;
    }
    var decision =
        logic.decide(state, call, new MachineLogic.Context("sample", today.size(), 0, version));
    decision.events().forEach(it -> add("event", it));
    decision.timers().stream()
        .filter(it -> it.command() != null)
        .forEach(it -> add("timer", it.command()));
    add("reply", decision.reply().apply(state));
    add("state", logic.snapshot(state));
  }

  private void add(String kind, Payload payload) {
    Object value = replay(kind, payload);
    boolean isJson = !payload.type().contains("#");
    ByteBuffer bytes = payload.bytes().duplicate();
    String body = UTF_8.decode(isJson ? bytes : Base64.getEncoder().encode(bytes)).toString();
    today.add(new Sample(kind, version, payload.type(), body, isJson ? "" : textOf(value)));
  }

  /** Takes one step of a history, and returns the sample's value. */
  private Object replay(String kind, Payload sample) {
    return switch (kind) {
      case "empty" -> {
        state = logic.restore(sample);
        if (!logic.wasEmpty(sample)) {
          throw new IllegalArgumentException(
              "the empty state has changed; declare SchemaChange.changeEmptyState");
        }
        yield state;
      }
      case "command", "query" -> {
        call = sample;
        yield logic.decodeCall(sample);
      }
      case "event" -> {
        state = logic.apply(state, sample);
        yield logic.decodeEvent(sample);
      }
      case "timer" -> logic.decodeCall(sample);
      case "reply" -> replyOf(sample);
      case "state" -> requireSame("the events give", state, logic.restore(sample));
      case "answer" ->
          requireSame("the query gives", replyOf(logic.query(state, call)), replyOf(sample));
      default -> throw new IllegalArgumentException("'" + kind + "' is no kind of sample");
    };
  }

  private Object replyOf(Payload reply) {
    return logic.decodeReply(logic.decodeCall(call), reply);
  }

  private static Object requireSame(String source, Object now, Object stored) {
    if (!StructuralEquality.same(now, stored)) {
      throw new IllegalArgumentException(
          "%s %s instead of %s; if you intend that, delete the line"
              .formatted(source, textOf(now), textOf(stored)));
    }
    return stored;
  }

  private static String textOf(Object value) {
    return ObjectDump.of(value).replaceAll("[\\s\\p{Cs}]", " ").strip();
  }
}
