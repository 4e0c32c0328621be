package io.tidemark.machine.core;

import io.tidemark.protocol.Parts;
import io.tidemark.record.Record;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The committed timers of a partition (M13). They stay in the heap when their machines leave it.
 */
final class MachineTimers {
  private final Map<ByteBuffer, TimerRecord> committed = new LinkedHashMap<>();
  private final Stopwatch stopwatch;

  MachineTimers(Stopwatch stopwatch) {
    this.stopwatch = stopwatch;
  }

  void apply(Record record) {
    committed.remove(record.key());
    if (record.value() != null) {
      TimerRecord timer = TimerRecord.read(record.value());
      committed.put(Parts.copyOf(record.key()), timer);
      stopwatch.applied(timer.startedMs());
    }
  }

  void scheduleAll(DueTimers leader) {
    committed.forEach(leader::schedule);
  }

  int size() {
    return committed.size();
  }
}
