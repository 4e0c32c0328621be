package io.tidemark.simulation.spin;

import java.util.List;

/** A model's parameters: how many records and faults a run may have, and how a disk may fail. */
record Bounds(int records, int faults, Disks disks) {

  /** The loss is optional, so a search with a loss also covers all runs with intact disks. */
  enum Disks {
    INTACT,
    /** One replica loses its whole log, and tells the controller. */
    REPORTED_LOSS,
    /** One replica loses the end of its log, and nobody notices. */
    SILENT_LOSS
  }

  /** Creates the bounds of a run with intact disks. */
  Bounds(int records, int faults) {
    this(records, faults, Disks.INTACT);
  }

  List<String> spinOptions() {
    return List.of("-DMAX_RECORDS=" + records, "-DMAX_FAULTS=" + faults, "-DDISKS=" + disks);
  }
}
