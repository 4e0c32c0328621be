package io.tidemark.bench.harness;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.bench.harness.RunResults.Figure;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Formats the results of a benchmark or a chaos test as a table or as JSON. For repeated runs, it
 * shows the median, minimum and maximum of each metric.
 *
 * @param parameters the benchmark's options, by name
 * @param runs at least one run; all runs must report the same metrics
 */
public record BenchmarkReport(
    String benchmark, Map<String, Object> parameters, List<RunResults> runs) {
  private static final int LABEL = 38;
  private static final int COLUMN = 14;

  /** Returns the median, or the lower of the two middle values if their number is even. */
  static Figure median(List<Figure> figures) {
    return sorted(figures).get((figures.size() - 1) / 2);
  }

  static Figure least(List<Figure> figures) {
    return sorted(figures).get(0);
  }

  static Figure most(List<Figure> figures) {
    return sorted(figures).get(figures.size() - 1);
  }

  private static List<Figure> sorted(List<Figure> figures) {
    return figures.stream().sorted(Comparator.comparingDouble(Figure::value)).toList();
  }

  private List<Figure> all(String name) {
    return runs.stream().map(run -> run.byName().get(name)).toList();
  }

  void print(PrintStream out) {
    StringBuilder line = new StringBuilder();
    parameters.forEach((name, value) -> line.append("  ").append(name).append(' ').append(value));
    out.println();
    out.println(benchmark + line);
    if (runs.size() > 1) {
      out.println(" ".repeat(LABEL) + cell("median") + cell("min") + cell("max"));
    }
    for (String name : runs.get(0).byName().keySet()) {
      List<Figure> figures = all(name);
      String cells = cell(median(figures).text());
      if (runs.size() > 1) {
        cells += cell(least(figures).text()) + cell(most(figures).text());
      }
      out.println(("%-" + LABEL + "s").formatted(median(figures).label()) + cells);
    }
    runs.forEach(run -> run.notes().forEach(it -> out.println(it.label() + ": " + it.text())));
    runs.forEach(run -> run.faults().forEach(fault -> out.println("FAULT: " + fault)));
  }

  private static String cell(String text) {
    return ("%" + COLUMN + "s").formatted(text);
  }

  /** One line: the medians by name, and with several runs the extremes below "min" and "max". */
  public String json() {
    Map<String, Object> line = new LinkedHashMap<>();
    line.put("benchmark", benchmark);
    line.putAll(parameters);
    line.put("runs", runs.size());
    line.putAll(numbers(BenchmarkReport::median));
    if (runs.size() > 1) {
      line.put("min", numbers(BenchmarkReport::least));
      line.put("max", numbers(BenchmarkReport::most));
    }
    runs.forEach(run -> run.notes().forEach(it -> line.put(it.name(), it.text())));
    line.put("ok", isOk());
    try {
      return new ObjectMapper().writeValueAsString(line);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("figures have no JSON form", e);
    }
  }

  private Map<String, Object> numbers(Function<List<Figure>, Figure> choice) {
    Map<String, Object> numbers = new LinkedHashMap<>();
    for (String name : runs.get(0).byName().keySet()) {
      numbers.put(name, choice.apply(all(name)).json());
    }
    return numbers;
  }

  public boolean isOk() {
    return runs.stream().allMatch(run -> run.faults().isEmpty());
  }
}
