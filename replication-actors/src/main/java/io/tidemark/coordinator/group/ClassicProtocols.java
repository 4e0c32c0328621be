package io.tidemark.coordinator.group;

import io.tidemark.protocol.ClassicMembership;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Decides which assignor the members of a classic group use. */
final class ClassicProtocols {
  private ClassicProtocols() {}

  /** The favourite of most members among the assignors that all support; empty without members. */
  static String vote(List<ClassicMembership> members) {
    Map<String, Integer> votes = new LinkedHashMap<>();
    members.forEach(
        it -> votes.merge(preferredProtocol(it, members).orElseThrow(), 1, Integer::sum));
    return votes.keySet().stream().max(Comparator.comparing(votes::get)).orElse("");
  }

  static Optional<String> preferredProtocol(ClassicMembership member, List<ClassicMembership> all) {
    return member.protocols().stream()
        .map(ClassicMembership.Protocol::name)
        .filter(name -> all.stream().allMatch(it -> it.metadata(name).isPresent()))
        .findFirst();
  }
}
