package io.tidemark.bench.harness;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Collects the named metrics of one benchmark run, in the order in which the report prints them. It
 * also collects failed correctness checks, called faults here, which make the command exit with an
 * error.
 */
public final class RunResults {
  /** A special value of {@code decimals} that marks a metric as a boolean. */
  private static final int FLAG = -1;

  /**
   * @param label for people, with its unit
   * @param decimals how many digits behind the point mean something
   */
  public record Figure(String label, double value, int decimals) {

    String text() {
      if (decimals == FLAG) {
        return String.valueOf(value > 0);
      }
      return Double.isNaN(value)
          ? "unknown"
          : String.format(Locale.ROOT, "%,." + decimals + "f", value);
    }

    Object json() {
      return decimals == FLAG ? Boolean.valueOf(value > 0) : number();
    }

    /** Null when not known. */
    BigDecimal number() {
      return Double.isNaN(value)
          ? null
          : BigDecimal.valueOf(value).setScale(decimals, RoundingMode.HALF_UP);
    }
  }

  /** A result that is a text instead of a number. */
  record Note(String name, String label, String text) {}

  private final Map<String, Figure> byName = new LinkedHashMap<>();
  private final List<Note> notes = new ArrayList<>();
  private final List<String> faults = new ArrayList<>();

  public RunResults add(String name, String label, double value, int decimals) {
    byName.put(name, new Figure(label, value, decimals));
    return this;
  }

  public RunResults addFlag(String name, String label, boolean value) {
    return add(name, label, value ? 1 : 0, FLAG);
  }

  /** Adds a text, which the report prints on its own line below the numbers. */
  public RunResults addNote(String name, String label, String text) {
    notes.add(new Note(name, label, text));
    return this;
  }

  List<Note> notes() {
    return notes;
  }

  /** Records a failed check if {@code wrong} is true, which makes the command fail. */
  public RunResults faultIf(boolean wrong, String what) {
    if (wrong) {
      faults.add(what);
    }
    return this;
  }

  public Map<String, Figure> byName() {
    return byName;
  }

  public List<String> faults() {
    return faults;
  }
}
