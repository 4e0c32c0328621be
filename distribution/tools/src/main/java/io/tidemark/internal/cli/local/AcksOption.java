package io.tidemark.internal.cli.local;

import io.tidemark.common.Acks;
import java.util.function.Function;
import picocli.CommandLine.ParameterException;

/**
 * Parses the command-line option {@code --acks}, which sets the producer's acknowledgement level.
 * It accepts {@code none}, {@code leader} and {@code all}, as well as Kafka's {@code 0} and {@code
 * 1}.
 */
public final class AcksOption {
  private AcksOption() {}

  public static Acks parse(String text, Function<String, ParameterException> usageError) {
    return switch (text) {
      case "none", "0" -> Acks.NONE;
      case "leader", "1" -> Acks.LEADER;
      case "all" -> Acks.ALL;
      default -> throw usageError.apply("--acks " + text + "; allowed: none, leader, all, 0, 1");
    };
  }
}
