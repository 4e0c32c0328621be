package io.tidemark.machines.internal.codec;

import io.tidemark.common.ErrorCode;
import io.tidemark.machines.internal.codec.json.CallerValueLimits;
import io.tidemark.machines.internal.codec.json.JsonFormatResolver;
import io.tidemark.machines.internal.codec.json.JsonFormatRunner;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.Payload;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * Turns the JSON that an operator has entered in the dashboard or on the command line into a
 * serialized state machine command.
 *
 * <p>The JSON is untrusted. The operator can choose only among the command classes that the state
 * machine type has declared for operators, and the JSON is read with the same limits as a command
 * from a client. It never reaches one of Akka's serializers, even if the class is stored with one.
 */
public final class OperatorCommandCodec {
  /**
   * The maximum size of a command's JSON, whose Base64 form must fit into an HTTP header of the
   * default size.
   */
  public static final int MAX_JSON_BYTES = 4_000;

  private final String owner;
  private final ValueCodec commandCodec;
  private final JsonFormatResolver resolver;
  private final Map<String, JsonFormat> formatsByName = new TreeMap<>();

  /**
   * Creates a codec for the command classes that operators may send.
   *
   * @throws IllegalArgumentException if one of the classes cannot be read from JSON
   */
  public OperatorCommandCodec(
      ValueCodec.Factory codecs, ValueCodec commandCodec, Collection<Class<?>> commandClasses) {
    this.owner = codecs.owner;
    this.commandCodec = commandCodec;
    this.resolver = codecs.newestUntrustedFormats();
    for (Class<?> type : commandClasses) {
      try {
        // The class of a Scala object ends with a dollar sign.
        formatsByName.put(
            type.getSimpleName().replaceFirst("\\$$", ""),
            resolver.forExactType(TypeIntrospection.javaTypeOf(type)));
      } catch (CodecException e) {
        throw new CodecException(
            "%s cannot read the operator command %s from JSON: %s",
            owner, type.getName(), e.getMessage());
      }
    }
  }

  /** Returns a JSON template for each command, by the command's name. */
  public Map<String, String> templates() {
    Map<String, String> templates = new TreeMap<>();
    formatsByName.forEach(
        (name, format) -> templates.put(name, JsonSampleGenerator.templateOf(format, resolver)));
    return templates;
  }

  /**
   * Parses an operator's JSON, and serializes the command as a client would.
   *
   * @param json the operator's JSON, with the command's name as the payload's type
   * @throws MachineFailure if the command is not declared, or the JSON does not match its class
   */
  public Payload read(Payload json) {
    JsonFormat format = formatsByName.get(json.type());
    if (format == null) {
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST,
          "'%.100s' is not an operator command of %s, which declares %s. Declare the command with MachineType.withOperatorCommand"
              .formatted(
                  json.type(),
                  owner,
                  formatsByName.isEmpty() ? "none" : String.join(", ", formatsByName.keySet())));
    }
    MachineFailure.requireFits(json.bytes().remaining(), MAX_JSON_BYTES, "the JSON is too long");
    try {
      CallerValueLimits.checkDepth(json.bytes());
      return commandCodec.encode(JsonFormatRunner.read(format, json.bytes()));
    } catch (IOException | RuntimeException e) {
      // The advice after the semicolon is about schema changes, which would mislead an operator.
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST,
          "the JSON is not a valid %s: %s. Write it in the form %s"
              .formatted(
                  json.type(),
                  CodecException.reasonOf(e).split("; ", 2)[0],
                  JsonSampleGenerator.templateOf(format, resolver)));
    }
  }
}
