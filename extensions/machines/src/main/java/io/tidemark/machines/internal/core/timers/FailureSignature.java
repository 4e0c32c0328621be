package io.tidemark.machines.internal.core.timers;

import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies why a state machine's timer, message or external call has failed, so that an operator
 * can retry or discard all items that fail for the same reason as one group.
 *
 * <p>Comparing exception messages would give each item its own group, because exception messages
 * often contain values such as order IDs. Comparing only exception classes would merge "HTTP 503"
 * with "HTTP 400", and an operator who discards the invalid requests would also discard those that
 * merely met an outage. The signature therefore keeps the message, but masks the parts that vary
 * from item to item.
 *
 * @param kind "call", "message" or "timer", or "work item" if the kind is unknown or mixed
 * @param command the stored name of the command or call, without its schema version
 * @param exceptions the exception classes that the failure names
 * @param pattern the masked exception message, or null for a catch-all group that is used when
 *     there are too many different messages
 */
public record FailureSignature(
    String kind, String command, List<String> exceptions, @Nullable String pattern) {
  /** Stands for all failures of a partition that has too many different causes. */
  static final FailureSignature OTHER =
      new FailureSignature("work item", "several classes", List.of(), null);

  private static final int MAX_MESSAGE_LENGTH = 600;
  private static final String MASK = "*";
  private static final Pattern STACK_FRAME = Pattern.compile(" at [^ (]++\\([^()]*+\\)");
  private static final Pattern JSON_STRING_VALUE =
      Pattern.compile("[:,\\[]\"([^\"]{3,200}+)\"(?!:)");
  private static final Pattern TOKEN =
      Pattern.compile("'[^']*+'|\"[^\"]*+\"|[^\\s=,;(){}\\[\\]]++");
  private static final Pattern EXCEPTION = Pattern.compile("[\\w.$]+(Exception|Error):?");
  private static final Pattern VARIABLE = Pattern.compile("^['\"]|[\\d@*]");
  private static final Pattern STATUS_CODE =
      Pattern.compile("(?i).*(http|status|code|answered|returned|responded)\\S* [1-5]\\d\\d\\W*");

  /**
   * Computes the signature of a failure from its error message, masking the IDs and strings that
   * occur in the failed work.
   *
   * @param work the record of the failed timer, message or call, or null if the record is
   *     unreadable
   */
  static FailureSignature of(@Nullable TimerRecord work, String reason) {
    String message = summaryOf(reason);
    List<String> exceptions =
        tokensOf(message).stream().filter(EXCEPTION.asMatchPredicate()).toList();
    if (work == null) {
      return new FailureSignature("work item", "?", exceptions, maskTokens(message));
    }
    for (String value : valuesOf(work)) {
      // Numbers are masked below, where order 503 is not mistaken for the status code.
      if (message.contains(value) && !value.chars().allMatch(Character::isDigit)) {
        message = message.replaceAll("(?<!\\w|\\w\\.)" + Pattern.quote(value) + "(?!\\w)", MASK);
      }
    }
    return new FailureSignature(
        StoredWork.kindOf(work.timer().key()),
        StoredWork.of(work).command().type().split("[@#]", 2)[0],
        exceptions,
        maskTokens(message));
  }

  /** Shortens a reason to one line without stack frames, which differ between releases. */
  public static String summaryOf(String reason) {
    String line = STACK_FRAME.matcher(reason).replaceAll("").replace('\n', ' ');
    String truncated = line.substring(0, Math.min(line.length(), MAX_MESSAGE_LENGTH));
    // Truncation can split a surrogate pair, which would make the node's report fail to encode. The
    // round trip through UTF-8 replaces the leftover half.
    return new String(truncated.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
  }

  /** Returns the work's IDs and strings, longest first, because one may contain another. */
  private static List<String> valuesOf(TimerRecord work) {
    List<String> values = new ArrayList<>(List.of(work.machineId()));
    StoredWork stored = StoredWork.of(work);
    if (!stored.senderId().isEmpty()) {
      values.add(stored.senderId());
    }
    String json = StoredValueFormatter.formatCommand(stored.command());
    JSON_STRING_VALUE.matcher(json).results().forEach(it -> values.add(it.group(1)));
    values.sort(Comparator.comparingInt(String::length).reversed());
    return values;
  }

  private static List<String> tokensOf(String message) {
    return TOKEN.matcher(message).results().map(it -> it.group()).toList();
  }

  /**
   * Replaces the words that are likely to vary, such as numbers and quoted strings, with an
   * asterisk. Exception names and HTTP status codes are kept.
   */
  private static String maskTokens(String message) {
    StringJoiner masked = new StringJoiner(" ");
    String previous = "";
    for (String token : tokensOf(message)) {
      boolean isKept =
          !VARIABLE.matcher(token).find()
              || EXCEPTION.matcher(token).matches()
              || STATUS_CODE.matcher(previous + " " + token).matches();
      masked.add(isKept ? token : MASK);
      previous = token;
    }
    return masked.toString();
  }

  /**
   * Returns the signature of the catch-all group for failures that differ from this one only in
   * their error message.
   */
  FailureSignature withoutMessage() {
    return new FailureSignature(kind, command, exceptions, null);
  }

  /** Returns a short hash that is the same on every node. */
  String id() {
    byte[] text = (kind + " " + command + exceptions + pattern).getBytes(StandardCharsets.UTF_8);
    return UUID.nameUUIDFromBytes(text).toString().substring(24);
  }
}
