package io.tidemark.bench.callers;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * A randomly generated shop order, which the {@code orders} benchmark persists as an event of
 * realistic size: about 300 bytes of JSON.
 */
public record Order(long number, String street, String city, List<Line> lines) {
  public record Line(String article, int pieces, long cents) {}

  static Order draw(RandomGenerator random) {
    List<Line> lines = new ArrayList<>();
    for (int left = random.nextInt(2, 7); left > 0; left--) {
      lines.add(
          new Line(
              "article-" + random.nextInt(100_000),
              random.nextInt(1, 10),
              random.nextInt(100, 20_000)));
    }
    return new Order(
        random.nextLong(1L << 40),
        random.nextInt(1, 500) + " Harbour Street",
        "Newcastle upon Tyne",
        List.copyOf(lines));
  }
}
