package io.tidemark.example.life;

import java.util.List;

/** A kind of write, and the lines that it leaves in the books. */
enum Kind {
  TRANSFER("sent", "received", "confirmed", "settled"),
  NOTE("noted", Bank.PROJECTED, Bank.PUBLISHED),
  LOCK;

  private final List<String> words;

  Kind(String... words) {
    this.words = List.of(words);
  }

  /** The first line is stored before the acknowledgement. The others follow by themselves. */
  List<String> lines(long id) {
    return words.stream().map(it -> it + " " + id).toList();
  }
}
