package io.tidemark.bench.limits;

import java.util.Arrays;

/**
 * Asks a node to start entities with consecutive IDs, check them, write events, and stop them. It
 * names the total number of events instead of an increment, so it is safe to repeat.
 *
 * @param acknowledged the number of events that each entity must recover; 0 to skip the replay
 * @param target the number of events that each entity has afterwards
 * @param eventBytes the size of each event, which must be the same in all requests to an entity
 */
public record EntityRequest(int firstId, int count, int acknowledged, int target, int eventBytes) {
  public static EntityRequest fill(int firstId, int count, int target, int eventBytes) {
    return new EntityRequest(firstId, count, 0, target, eventBytes);
  }

  public static EntityRequest recover(int id, int events, int eventBytes) {
    return new EntityRequest(id, 1, events, events, eventBytes);
  }

  static EntityRequest parse(String text) {
    int[] fields = Arrays.stream(text.split(" ")).mapToInt(Integer::parseInt).toArray();
    return new EntityRequest(fields[0], fields[1], fields[2], fields[3], fields[4]);
  }

  String text() {
    return firstId + " " + count + " " + acknowledged + " " + target + " " + eventBytes;
  }
}
