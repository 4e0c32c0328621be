package io.tidemark.benchmark;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/**
 * The parameters and results of one benchmark run, which are exchanged and stored as a flat JSON
 * object on one line. The field names match those of {@code bin/tidemark bench}, so that the
 * results of Tidemark and other systems can be compared.
 *
 * @param fields strings and numbers, by field name
 */
record Measurement(Map<String, Object> fields) {
  private static final Pattern FIELD =
      Pattern.compile("\"([A-Za-z0-9]+)\"\\s*:\\s*(?:\"([^\"\\\\]*)\"|([-+.0-9eE]+)|(\\w+))");

  /** Creates the result of a benchmark that writes records or calls state machines. */
  static Measurement of(Plan plan, long records, Histogram latencies, CpuUsage cpu, long lost) {
    double cpuSeconds = (cpu.clientNanos() + cpu.allNodesNanos()) / 1e9;
    Map<String, Object> fields = throughputFields(plan, records);
    fields.put("acks", "all");
    if (plan.workload.callsMachine()) {
      fields.put("inFlight", plan.inFlight);
    }
    fields.put("p50Ms", latencies.getValueAtPercentile(50) / 1e6);
    fields.put("p99Ms", latencies.getValueAtPercentile(99) / 1e6);
    fields.put("p999Ms", latencies.getValueAtPercentile(99.9) / 1e6);
    fields.put("maxMs", latencies.getMaxValue() / 1e6);
    fields.put("cpuSeconds", cpuSeconds);
    fields.put("cpuMicrosPerRecord", cpuSeconds * 1e6 / Math.max(1, records));
    fields.put("busiestNodeMicrosPerRecord", cpu.busiestNodeNanos() / 1e3 / Math.max(1, records));
    fields.put("lost", lost);
    return new Measurement(fields);
  }

  /** Returns a copy with the times from the scheduled sends until a consumer had the records. */
  Measurement withEndToEnd(Histogram latencies) {
    return with("endToEndp50Ms", latencies.getValueAtPercentile(50) / 1e6)
        .with("endToEndp99Ms", latencies.getValueAtPercentile(99) / 1e6);
  }

  /** Creates the result of a read benchmark. */
  static Measurement ofReading(Plan plan, long records, CpuUsage cpu) {
    Map<String, Object> fields = throughputFields(plan, records);
    fields.put("clientMicrosPerRecord", cpu.clientNanos() / 1e3 / records);
    fields.put("nodesMicrosPerRecord", cpu.allNodesNanos() / 1e3 / records);
    return new Measurement(fields);
  }

  /** Returns the fields of every result, apart from those that {@link ClusterBenchmark} adds. */
  private static Map<String, Object> throughputFields(Plan plan, long records) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("size", plan.size);
    fields.put("partitions", plan.partitions);
    fields.put("seconds", plan.seconds);
    fields.put("recordsPerSecond", records / plan.seconds);
    fields.put("mbPerSecond", records * (double) plan.size / 1e6 / plan.seconds);
    return fields;
  }

  /** Reads a line that {@link #toJson} could have written. */
  static Measurement parse(String line) {
    Map<String, Object> fields = new LinkedHashMap<>();
    Matcher matcher = FIELD.matcher(line);
    while (matcher.find()) {
      if (matcher.group(2) != null) {
        fields.put(matcher.group(1), matcher.group(2));
      } else if (matcher.group(3) != null) {
        String number = matcher.group(3);
        fields.put(
            matcher.group(1),
            number.matches("-?\\d+") ? (Number) Long.valueOf(number) : Double.valueOf(number));
      }
    }
    return new Measurement(fields);
  }

  /** Returns a copy in which one field is added or replaced. */
  Measurement with(String name, Object value) {
    Map<String, Object> all = new LinkedHashMap<>(fields);
    all.put(name, value);
    return new Measurement(all);
  }

  String toJson() {
    return fields.entrySet().stream()
        .map(it -> "\"" + it.getKey() + "\":" + json(it.getValue()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  private static String json(Object value) {
    if (value instanceof Double number) {
      return String.format(Locale.ROOT, "%.3f", number);
    }
    return value instanceof Number ? value.toString() : "\"" + value + "\"";
  }

  /** A field that every measurement has. */
  String text(String name) {
    return require(name, String.class);
  }

  /** A field that every measurement of its workload has. */
  double number(String name) {
    return require(name, Number.class).doubleValue();
  }

  double number(String name, double otherwise) {
    return fields.containsKey(name) ? number(name) : otherwise;
  }

  private <T> T require(String name, Class<T> type) {
    if (!type.isInstance(fields.get(name))) {
      throw new IllegalArgumentException("no field \"" + name + "\" in " + toJson());
    }
    return type.cast(fields.get(name));
  }
}
