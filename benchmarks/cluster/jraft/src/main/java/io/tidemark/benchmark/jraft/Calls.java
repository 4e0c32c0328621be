package io.tidemark.benchmark.jraft;

import java.io.Serializable;

/** A request to a group's leader: it adds 1 to each of these counters, or reads them. */
final class Calls implements Serializable {
  private static final long serialVersionUID = 1;

  final int group;
  final boolean reads;

  /** Four bytes for each counter's number. */
  final byte[] counters;

  Calls(int group, boolean reads, byte[] counters) {
    this.group = group;
    this.reads = reads;
    this.counters = counters;
  }
}
