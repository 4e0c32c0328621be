package io.tidemark.internal.catalog;

import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.protocol.metadata.StoreOwnership.FencingToken;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The objects in {@code <cluster id>/writer/}. The highest mark says who may write to the cluster's
 * folder. Other clusters with the same ID leave notes beside it, which the owner deletes.
 */
public record FencingTokenFolder(ObjectStore store, UUID cluster) {
  private static final Pattern MARK = Pattern.compile(".*/(\\d{18})-(\\p{XDigit}{16})");
  private static final String CLAIM = "claim";
  private static final String RIVAL = "rival-";

  /** The listing of a directory is not atomic, and must never miss all marks. */
  private static final int KEPT_MARKS = 3;

  /**
   * @param marks in ascending order
   * @param notes their names
   */
  public record Listing(List<FencingToken> marks, List<String> notes) {
    /** Null in a folder without an owner. */
    public FencingToken top() {
      return marks.isEmpty() ? null : marks.get(marks.size() - 1);
    }

    public boolean isClaimed() {
      return notes.contains(CLAIM);
    }

    public Optional<String> rival() {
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
    List<FencingToken> marks = new ArrayList<>();
    List<String> notes = new ArrayList<>();
    for (String name : store.list(path(), "", Integer.MAX_VALUE)) {
      Matcher it = MARK.matcher(name);
      if (it.matches()) {
        marks.add(
            new FencingToken(Long.parseLong(it.group(1)), Long.parseUnsignedLong(it.group(2), 16)));
      } else {
        notes.add(name.substring(path().length()));
      }
    }
    return new Listing(marks, notes);
  }

  /** Writes the owner's mark, and deletes the notes that it has read. */
  public void mark(FencingToken mark, Listing read) {
    if (!mark.equals(read.top())) {
      store.put(nameOf(mark), List.of());
    }
    read.marks().stream()
        .limit(Math.max(0, read.marks().size() - KEPT_MARKS))
        .forEach(it -> store.delete(nameOf(it)));
    read.notes().forEach(it -> store.delete(path() + it));
  }

  /** Asks an owner that still runs for a new mark. */
  public void claim() {
    store.put(path() + CLAIM, List.of());
  }

  /** Shows the owner that a fenced cluster runs at this address. */
  public void protest(String address) {
    store.put(
        path() + RIVAL + "%.200s".formatted(address).replaceAll("[^A-Za-z0-9.-]", "_"), List.of());
  }

  private String nameOf(FencingToken mark) {
    return String.format(Locale.ROOT, "%s%018d-%016x", path(), mark.number(), mark.term());
  }
}
