package io.tidemark.internal.backup.catalog;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.protocol.metadata.StoreOwnership.FencingToken;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the empty objects in {@code <cluster id>/writer/} that determine which cluster
 * may write to a backup folder. This is needed because a cluster started from copied disks has the
 * same ID, and thus the same folder, as its original.
 *
 * <p>The owner periodically writes a fencing token, which is an object with an increasing number in
 * its name, and the highest token identifies the current owner. Other clusters leave notes beside
 * the tokens: a claim asks the owner to prove that it still runs, and a rival note gives the
 * address of a cluster that has been locked out. The owner deletes the notes after reading them.
 *
 * @param cluster the cluster's ID. It is null if a node that has no metadata yet lists the folder
 *     only to test the store
 */
public record FencingTokenFolder(ObjectStore store, @Nullable UUID cluster) {
  private static final Pattern TOKEN_NAME = Pattern.compile(".*/(\\d{18})-(\\p{XDigit}{16})");
  private static final String CLAIM = "claim";
  private static final String RIVAL = "rival-";

  /**
   * The number of old tokens to keep. Several are needed, because listing a directory is not
   * atomic, and a listing that missed all tokens would make the folder look unowned.
   */
  private static final int KEPT_TOKENS = 3;

  /**
   * The contents of the folder.
   *
   * @param tokens the fencing tokens in ascending order
   * @param notes the names of the claims and rival notes
   */
  public record Listing(List<FencingToken> tokens, List<String> notes) {
    /** Returns the highest fencing token, or null if the folder has no owner. */
    public @Nullable FencingToken highestToken() {
      return tokens.isEmpty() ? null : tokens.get(tokens.size() - 1);
    }

    /** Returns whether another cluster has asked the owner to prove that it still runs. */
    public boolean isClaimed() {
      return notes.contains(CLAIM);
    }

    /** Returns the address of a cluster that has been locked out, if one has left a note. */
    public Optional<String> rivalAddress() {
      return notes.stream()
          .filter(it -> it.startsWith(RIVAL))
          .map(it -> it.substring(RIVAL.length()).replace('_', ':'))
          .findFirst();
    }
  }

  String path() {
    return cluster + "/writer/";
  }

  public Listing list() {
    return listAfter("");
  }

  /**
   * Lists the notes, and the tokens from this number on, or all tokens if there is no such token.
   * The highest token is thus the same as in a full listing. A versioned bucket that may not remove
   * its delete markers does not have to step over those of all earlier tokens.
   */
  public Listing listFrom(long number) {
    if (number <= 0) {
      return list();
    }
    // The names of notes begin with a letter, and so sort after all tokens.
    Listing recent = listAfter(String.format(Locale.ROOT, "%s%018d", path(), number));
    return recent.tokens().isEmpty() ? list() : recent;
  }

  private Listing listAfter(String startAfter) {
    List<FencingToken> tokens = new ArrayList<>();
    List<String> notes = new ArrayList<>();
    for (String name : store.list(path(), startAfter, Integer.MAX_VALUE)) {
      Matcher token = TOKEN_NAME.matcher(name);
      if (token.matches()) {
        tokens.add(
            new FencingToken(
                Long.parseLong(token.group(1)), Long.parseUnsignedLong(token.group(2), 16)));
      } else {
        notes.add(name.substring(path().length()));
      }
    }
    return new Listing(tokens, notes);
  }

  /**
   * Writes the owner's fencing token, and deletes the notes and the oldest tokens of the given
   * listing.
   */
  public void writeToken(FencingToken token, Listing listing) {
    if (!token.equals(listing.highestToken())) {
      store.put(nameOf(token), List.of());
    }
    listing.tokens().stream()
        .limit(Math.max(0, listing.tokens().size() - KEPT_TOKENS))
        .forEach(it -> store.deleteWithoutHistory(nameOf(it)));
    listing.notes().forEach(it -> store.deleteWithoutHistory(path() + it));
  }

  /**
   * Leaves a note that asks the owner to prove that it still runs, by writing a new fencing token.
   */
  public void writeClaim() {
    store.put(path() + CLAIM, List.of());
  }

  /**
   * Leaves a note that tells the owner that a fenced cluster with the same ID runs at this address.
   */
  public void writeRivalNote(String address) {
    store.put(
        path() + RIVAL + "%.200s".formatted(address).replaceAll("[^A-Za-z0-9.-]", "_"), List.of());
  }

  private String nameOf(FencingToken token) {
    return String.format(Locale.ROOT, "%s%018d-%016x", path(), token.number(), token.term());
  }
}
