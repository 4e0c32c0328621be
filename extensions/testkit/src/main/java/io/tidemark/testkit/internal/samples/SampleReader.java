package io.tidemark.testkit.internal.samples;

import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.testkit.internal.samples.SampleRecorder.Sample;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the current code of a state machine type understands the serialized values that
 * earlier releases recorded in a {@link SampleFile}.
 *
 * <p>It deserializes the values in order, replays the events and queries, and throws if a value is
 * unreadable or a result differs from the recorded one. It runs no command handlers, because those
 * may change freely between releases.
 *
 * @param <S> the type of the state
 */
public final class SampleReader<S> {
  final SampleRecorder<S> recorder;
  private final MachineTypeLogic<S> logic;
  private final Function<@Nullable Object, String> dump;

  /** The state that results from the samples read so far. */
  private S state;

  /** The last command or query, which declares the type of its reply. */
  private Payload lastRequest = Payload.NONE;

  /**
   * Creates a reader for the recorder's state machine type.
   *
   * @param dump describes the contents of a value
   */
  public SampleReader(SampleRecorder<S> recorder, Function<@Nullable Object, String> dump) {
    this.recorder = recorder;
    this.logic = recorder.logic;
    this.dump = dump;
    this.state = logic.empty();
  }

  int version() {
    return logic.settings().version();
  }

  /** Checks the next sample, and describes its value in one line. */
  String read(Sample sample) {
    return describe(decodeAndReplay(sample.kind(), sample.payload()));
  }

  /**
   * Deserializes a sample and returns its value. An event is also applied, and a resulting state or
   * query reply is compared with what the current code computes.
   */
  private @Nullable Object decodeAndReplay(String kind, Payload sample) {
    return switch (kind) {
      case "empty" -> {
        if (!logic.isCurrentOrFormerEmptyState(sample)) {
          throw new IllegalArgumentException(
              "the empty state has changed; declare SchemaChange.changeEmptyState");
        }
        yield logic.restore(sample);
      }
      case "given" -> {
        state = logic.restore(sample);
        yield state;
      }
      case "command", "query" -> {
        lastRequest = sample;
        yield logic.decodeCall(sample);
      }
      case "event" -> {
        state = logic.apply(state, sample);
        yield logic.decodeEvent(sample);
      }
      case "timer" -> logic.decodeCall(sample);
      case "reply" -> decodeReply(sample);
      case "state" -> requireSame("the events give", state, logic.restore(sample));
      case "answer" ->
          requireSame(
              "the query gives", decodeReply(logic.query(state, lastRequest)), decodeReply(sample));
      default -> throw new IllegalArgumentException("'" + kind + "' is not a kind of sample");
    };
  }

  private @Nullable Object decodeReply(Payload reply) {
    return logic.decodeReply(logic.decodeCall(lastRequest), reply);
  }

  /**
   * Returns the stored value, or throws if the current code has produced a different one.
   *
   * @param messagePrefix begins the error message, as in "the events give"
   */
  @Nullable Object requireSame(
      String messagePrefix, @Nullable Object current, @Nullable Object stored) {
    if (!StructuralEquality.CONTENT.withConverters(logic.converters()).areEqual(current, stored)) {
      throw new IllegalArgumentException(
          "%s %s instead of %s; if you intend that, delete the line"
              .formatted(messagePrefix, describe(current), describe(stored)));
    }
    return stored;
  }

  private String describe(@Nullable Object value) {
    return dump.apply(value).replaceAll("[\\s\\p{Cs}]", " ").strip();
  }
}
