package io.tidemark.coordinator.group;

/**
 * Counts the changes of a group's members. It continues when they change from one protocol to the
 * other.
 */
final class Generation {
  private int number;

  /** 0 for a group that never had members. */
  int number() {
    return number;
  }

  void advance() {
    number++;
  }

  void restore(int stored) {
    number = stored;
  }
}
