package io.tidemark.internal.protocol.metadata;

import java.util.ArrayList;
import java.util.List;

/**
 * A cluster's right to write to its folder in the store. The controller commits each mark here
 * before it writes it there. So the store has an unknown mark only if another cluster with the same
 * ID has written it: a copy, or the original of this copy.
 *
 * @param marks the last mark of each recent term, oldest first
 * @param processes those that may write, by the lower halves of their incarnations. A copy of a
 *     directory runs in none of them
 * @param addresses a hash of each node's ID and address when the processes were admitted
 * @param rival an address of a fenced cluster that wants the folder, too; empty for none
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
   * @param number the cluster's stopwatch: about the ms for which it has run with backups
   * @param term the process that has taken the folder
   */
  public record FencingToken(long number, long term) {}

  /** How the cluster treats a mark that it does not know. */
  public enum Status {
    NORMAL,
    /** A forced recovery may have lost the last marks. */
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
