package io.tidemark.bench.harness;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The results of one run, in the order of the report. */
public final class RunResults {
  /** As the decimals of a figure: it is true or false. */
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

  private final Map<String, Figure> byName = new LinkedHashMap<>();
  private final List<String> faults = new ArrayList<>();

  public RunResults add(String name, String label, double value, int decimals) {
    byName.put(name, new Figure(label, value, decimals));
    return this;
  }

  public RunResults addFlag(String name, String label, boolean value) {
    return add(name, label, value ? 1 : 0, FLAG);
  }

  /** Something that must not be: the command fails. */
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
