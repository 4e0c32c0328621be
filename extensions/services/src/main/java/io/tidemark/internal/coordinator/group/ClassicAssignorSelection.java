package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.protocol.group.ClassicMembership;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses the partition assignor for a group that uses Kafka's classic (JoinGroup and SyncGroup)
 * protocol. Members may be configured with different assignors, so each votes for its favourite
 * among those that all members support.
 */
final class ClassicAssignorSelection {
  private ClassicAssignorSelection() {}

  /**
   * Returns the assignor that most members prefer among those that all support, or an empty string
   * if there are no members.
   */
  static String vote(List<ClassicMembership> members) {
    Set<String> common = commonAssignors(members);
    Map<String, Integer> votes = new LinkedHashMap<>();
    for (ClassicMembership member : members) {
      String favourite =
          assignorNames(member).stream().filter(common::contains).findFirst().orElseThrow();
      votes.merge(favourite, 1, Integer::sum);
    }
    return votes.keySet().stream().max(Comparator.comparing(votes::get)).orElse("");
  }

  /** Returns the names of the assignors that all members support. */
  static Set<String> commonAssignors(List<ClassicMembership> members) {
    Set<String> common =
        new HashSet<>(members.isEmpty() ? List.of() : assignorNames(members.get(0)));
    members.forEach(it -> common.retainAll(assignorNames(it)));
    return common;
  }

  private static List<String> assignorNames(ClassicMembership member) {
    return member.protocols().stream().map(ClassicMembership.Protocol::name).toList();
  }
}
