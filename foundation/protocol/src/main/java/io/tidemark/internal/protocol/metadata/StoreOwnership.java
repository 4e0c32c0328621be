package io.tidemark.internal.protocol.metadata;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of the cluster's metadata that says whether the cluster may write to its backup folder
 * in the object store.
 *
 * <p>A cluster that is started from cloned disks has the same ID as the original, and would
 * overwrite the original's backups. To detect this, the controller claims the folder by writing
 * fencing tokens to it, and commits each token in this record first. A token in the store that is
 * unknown here therefore points to another cluster with the same ID.
 *
 * @param marks the last token of each controller process that has recently claimed the folder,
 *     oldest first. A token consists of the process's ID and an increasing number
 * @param processes the node processes that may write to the folder, each identified by 64 bits of
 *     the random ID that it chose at startup. A clone's processes have other IDs, so they do not
 *     inherit this permission
 * @param addresses a hash of each node's ID and address at the time when that permission was given
 * @param standing whether this cluster operates normally, may have forgotten its latest tokens in a
 *     forced recovery of the controller quorum, or has lost the folder to another cluster
 * @param rival the address of a node in another cluster with the same ID that wants the folder but
 *     is locked out of it; empty if there is none
 */
public record StoreOwnership(
    List<FencingToken> marks,
    List<Long> processes,
    List<Integer> addresses,
    Status standing,
    String rival) {

  public static final StoreOwnership NONE =
      new StoreOwnership(List.of(new FencingToken(0, 0)), List.of(), List.of(), Status.NORMAL, "");

  /** The number of controller processes whose last fencing token is remembered. */
  private static final int MAX_TOKENS = 16;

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

  /** Returns the newest fencing token that this cluster has recorded. */
  public FencingToken currentToken() {
    return marks.get(marks.size() - 1);
  }

  /**
   * Returns whether this cluster has issued a fencing token, which means that it has recorded the
   * same or a later token of the same controller process.
   */
  public boolean hasIssued(FencingToken token) {
    return marks.stream()
        .anyMatch(it -> it.term() == token.term() && it.number() >= token.number());
  }

  /** Returns whether the node process with this ID may write to the backup folder. */
  public boolean mayWrite(long processId) {
    return processes.contains(processId);
  }

  /** Returns a copy in which the current fencing token has at least this number. */
  public StoreOwnership advancedTo(long number) {
    List<FencingToken> tokens = new ArrayList<>(marks);
    tokens.set(
        tokens.size() - 1,
        new FencingToken(Math.max(number, currentToken().number()), currentToken().term()));
    return new StoreOwnership(tokens, processes, addresses, standing, rival);
  }

  /**
   * Returns a copy with the first token of a controller's new claim to the folder. No process may
   * write yet.
   *
   * @param storedToken the token that is currently in the store, which must not be forgotten; null
   *     for none
   */
  public StoreOwnership withNewClaim(FencingToken firstToken, @Nullable FencingToken storedToken) {
    List<FencingToken> tokens = new ArrayList<>(marks);
    tokens.removeIf(it -> it.term() == firstToken.term());
    if (tokens.size() == MAX_TOKENS) {
      // Forgetting the token in the store would make it look like the token of another cluster.
      boolean isOldestInStore = storedToken != null && tokens.get(0).term() == storedToken.term();
      tokens.remove(isOldestInStore ? 1 : 0);
    }
    tokens.add(firstToken);
    return new StoreOwnership(tokens, List.of(), addresses, standing, rival);
  }

  /**
   * Returns a copy in which exactly these node processes may write to the backup folder.
   *
   * @param rivalAddress the address of a node in another cluster that wants the folder, or empty
   */
  public StoreOwnership withWriters(
      List<Long> processIds, List<Integer> addressHashes, String rivalAddress) {
    return new StoreOwnership(marks, processIds, addressHashes, Status.NORMAL, rivalAddress);
  }

  /**
   * Returns the state after another cluster has taken over the folder, in which no process may
   * write.
   */
  public StoreOwnership asFenced() {
    return new StoreOwnership(marks, List.of(), addresses, Status.FENCED, "");
  }

  /**
   * Returns the state after a forced recovery of the quorum. A fenced cluster stays fenced, because
   * the folder holds another cluster's records under the same leader epochs.
   *
   * @param registeredAddresses the hashes of the nodes' addresses before the recovery. They are
   *     used if the surviving node's metadata has never recorded a permission to write
   */
  public StoreOwnership afterQuorumRecovery(List<Integer> registeredAddresses) {
    if (standing == Status.FENCED) {
      return this;
    }
    List<Integer> knownAddresses = addresses.isEmpty() ? registeredAddresses : addresses;
    return new StoreOwnership(marks, List.of(), knownAddresses, Status.RECOVERED, rival);
  }
}
