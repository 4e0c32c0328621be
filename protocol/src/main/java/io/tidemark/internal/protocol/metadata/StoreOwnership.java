package io.tidemark.internal.protocol.metadata;

import java.util.ArrayList;
import java.util.List;

/**
 * A cluster's right to write to its folder in the object store that holds its backups.
 *
 * <p>A cluster that is started from cloned disks has the same ID as the original, and would
 * overwrite the original's backups. To detect this, the controller writes fencing tokens to the
 * folder, and commits each token in this record first. A token in the store that is unknown here
 * must therefore come from another cluster with the same ID.
 *
 * @param marks the last fencing token of each recent term, oldest first
 * @param processes the processes that may write, by the lower halves of their incarnation IDs. A
 *     clone runs in other processes
 * @param addresses a hash of each node's ID and address when the processes were admitted
 * @param rival an address of a fenced cluster that also wants the folder; empty for none
 */
public record StoreOwnership(
    List<FencingToken> marks,
    List<Long> processes,
    List<Integer> addresses,
    Status standing,
    String rival) {

  public static final StoreOwnership NONE =
      new StoreOwnership(List.of(new FencingToken(0, 0)), List.of(), List.of(), Status.NORMAL, "");

  private static final int MAX_TERMS = 16;

  /**
   * A value that the controller writes to the store to claim the cluster's folder.
   *
   * @param number monotonic cluster time: roughly the milliseconds that it has run with backups
   * @param term identifies the process that has claimed the folder
   */
  public record FencingToken(long number, long term) {}

  /** How the cluster treats a fencing token that it does not know. */
  public enum Status {
    NORMAL,
    /** A forced recovery of the quorum may have lost the most recent fencing tokens. */
    RECOVERED,
    /** Another cluster has the folder. */
    FENCED
  }

  public StoreOwnership {
    marks = List.copyOf(marks);
    processes = List.copyOf(processes);
    addresses = List.copyOf(addresses);
  }

  public FencingToken mark() {
    return marks.get(marks.size() - 1);
  }

  public boolean knows(FencingToken mark) {
    return marks.stream().anyMatch(it -> it.term() == mark.term() && it.number() >= mark.number());
  }

  public boolean admits(long process) {
    return processes.contains(process);
  }

  /** Never lowers the number. */
  public StoreOwnership advancedTo(long number) {
    List<FencingToken> all = new ArrayList<>(marks);
    all.set(all.size() - 1, new FencingToken(Math.max(number, mark().number()), mark().term()));
    return new StoreOwnership(all, processes, addresses, standing, rival);
  }

  /**
   * Begins a term, in which no process may write yet.
   *
   * @param stored the store's mark, which stays known; null for none
   */
  public StoreOwnership beginning(FencingToken first, FencingToken stored) {
    List<FencingToken> all = new ArrayList<>(marks);
    all.removeIf(it -> it.term() == first.term());
    if (all.size() == MAX_TERMS) {
      all.remove(stored != null && all.get(0).term() == stored.term() ? 1 : 0);
    }
    all.add(first);
    return new StoreOwnership(all, List.of(), addresses, standing, rival);
  }

  public StoreOwnership admitting(
      List<Long> running, List<Integer> theirAddresses, String otherCluster) {
    return new StoreOwnership(marks, running, theirAddresses, Status.NORMAL, otherCluster);
  }

  public StoreOwnership fenced() {
    return new StoreOwnership(marks, List.of(), addresses, Status.FENCED, "");
  }

  /**
   * A fenced cluster stays so, because the folder has other records under its epochs.
   *
   * @param registered the addresses before the recovery, for a survivor that has missed even the
   *     first admission
   */
  public StoreOwnership recovered(List<Integer> registered) {
    return standing == Status.FENCED
        ? this
        : new StoreOwnership(
            marks,
            List.of(),
            addresses.isEmpty() ? registered : addresses,
            Status.RECOVERED,
            rival);
  }
}
