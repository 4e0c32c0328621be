package io.tidemark.example.life;

import java.util.List;

/** A kind of write, with the lines that it must eventually add to the bank's data. */
enum WriteKind {
  DEPOSIT("deposited", "settled"),
  NOTE("noted", Bank.PUBLISHED),
  LOCK;

  private final List<String> words;

  WriteKind(String... words) {
    this.words = List.of(words);
  }

  /** The first line is stored before the acknowledgement. The others follow by themselves. */
  List<String> lines(long id) {
    return words.stream().map(word -> word + " " + id).toList();
  }
}
