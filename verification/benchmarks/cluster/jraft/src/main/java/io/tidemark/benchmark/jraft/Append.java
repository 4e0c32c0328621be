package io.tidemark.benchmark.jraft;

import java.io.Serializable;

/**
 * The benchmark client's request to the leader of a JRaft group to append record values as one log
 * entry. A request without values only asks how many bytes the group has applied, which the
 * benchmark uses to detect lost records.
 */
final class Append implements Serializable {
  private static final long serialVersionUID = 1;

  final int group;
  final byte[] values;

  Append(int group, byte[] values) {
    this.group = group;
    this.values = values;
  }
}
