package io.tidemark.simulation.spin;

import java.util.List;

/**
 * The parameters of both partition models: the numbers of records and faults, and how a disk may
 * fail.
 */
record Bounds(int records, int faults, Disks disks) implements ModelParameters {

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

  @Override
  public boolean isLongSearch() {
    return records * faults > 2;
  }

  @Override
  public List<String> spinOptions() {
    return List.of("-DMAX_RECORDS=" + records, "-DMAX_FAULTS=" + faults, "-DDISKS=" + disks);
  }
}
