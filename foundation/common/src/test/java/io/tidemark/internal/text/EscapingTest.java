package io.tidemark.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

class EscapingTest {
  private static final String HOSTILE = "a\nforged\033[2J";
  private static final String ESCAPED = "a\\u000aforged\\u001b[2J";

  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

  private Logger logger() {
    var backend = new LoggerContext().getLogger("test");
    backend.addAppender(lines);
    lines.start();
    return EscapingLogger.of(backend);
  }

  @Test
  void only_control_and_invisible_characters_are_escaped() {
    for (int unsafe : new int[] {0, '\r', 0x7f, 0x85, 0x9b, 0x2028, 0x2029, 0x202e, 0xd800}) {
      assertThat(UntrustedText.escape(Character.toString(unsafe))).isEqualTo("\\u%04x", unsafe);
    }
    assertThat(UntrustedText.escape("Käse 🧀 " + ESCAPED)).isEqualTo("Käse 🧀 " + ESCAPED);
  }

  @Test
  void messages_and_arguments_are_escaped() {
    Logger log = logger();
    log.info(HOSTILE);
    log.warn("{}", HOSTILE);
    log.error("{}{}{}", "", HOSTILE, "");
    log.atDebug().log(HOSTILE);

    assertThat(lines.list)
        .hasSize(4)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsOnly(ESCAPED);
  }

  @Test
  void causes_and_suppressed_exceptions_are_escaped_even_in_a_cycle() {
    Exception cause = new IllegalStateException(HOSTILE);
    Exception failure = new Exception("harmless", cause);
    cause.initCause(failure);
    cause.addSuppressed(new ArithmeticException(HOSTILE));

    logger().error("{} failed", "work", failure);

    assertThat(ThrowableProxyUtil.asString(lines.list.get(0).getThrowableProxy()))
        .contains("IllegalStateException: " + ESCAPED, "ArithmeticException: " + ESCAPED)
        .doesNotContain("\nforged", "\033");
  }

  @Test
  void a_harmless_exception_is_not_replaced() {
    Exception failure = new Exception("harmless");

    assertThat(EscapedException.escapeIfUnsafe(failure)).isSameAs(failure);
  }

  @Test
  void the_printer_escapes_line_breaks_in_arguments_but_not_in_the_format_string() {
    var bytes = new ByteArrayOutputStream();
    var printer = new EscapingPrinter(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    printer.printf("%d%n%s%n", 1, HOSTILE);
    printer.println(HOSTILE);

    assertThat(bytes.toString(StandardCharsets.UTF_8).lines())
        .containsExactly("1", ESCAPED, ESCAPED);
  }
}
