package io.tidemark.internal.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.platform.commons.support.ReflectionSupport.findMethod;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;

import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.machines.internal.core.model.MachineCall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The bytes of 0.1.0 for calls that travel inside of other messages. */
class FrozenCallsTest {
  private static final Path FILE = Path.of("src/test/resources/formats/0.1.0.txt");

  private final Samples samples = new Samples(null).withoutLaterLists();
  private final List<String> lines = new ArrayList<>();

  @Test
  void embedded_requests_and_responses_are_encoded_and_decoded_as_in_the_first_release()
      throws IOException {
    Stream.of(
            MachineCall.class,
            ScanRequest.class,
            ScanPage.class,
            JournalCommand.Result.class,
            NodeIdentity.class)
        .forEach(type -> samples.all(type).forEach(it -> add(type, it)));
    Stream.of(JournalCommand.class.getPermittedSubclasses())
        .flatMap(
            kind ->
                kind == JournalCommand.WithDeadline.class
                    ? Stream.of(
                        new JournalCommand.WithDeadline(1, new JournalCommand.Recover("key")))
                    : samples.all(kind))
        .forEach(it -> add(JournalCommand.class, it));
    lines.sort(null);

    assertEquals(Files.readAllLines(FILE), lines);
  }

  private void add(Class<?> type, Object sample) {
    String hex = hexOf(type, sample);
    var decode = findMethod(type, "decode", ByteBuffer.class).orElseThrow();
    Object read = invokeMethod(decode, null, ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
    assertEquals(hex, hexOf(type, read), sample::toString);
    lines.add(sample.getClass().getSimpleName() + " " + hex);
  }

  private static String hexOf(Class<?> type, Object value) {
    Object encoded = invokeMethod(findMethod(type, "encode").orElseThrow(), value);
    ByteBuffer buffer = encoded instanceof byte[] it ? ByteBuffer.wrap(it) : (ByteBuffer) encoded;
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return HexFormat.of().formatHex(bytes);
  }
}
