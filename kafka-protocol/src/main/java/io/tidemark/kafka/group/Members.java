package io.tidemark.kafka.group;

import io.tidemark.kafka.common.Client;
import io.tidemark.protocol.MemberIds;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.Errors;

/**
 * The consumers that have joined groups on this broker. They are in memory only: after a restart,
 * each consumer joins again.
 */
public final class Members {

  private record Key(String groupId, String id) {}

  private final Map<Key, GroupMember> members = new ConcurrentHashMap<>();

  /**
   * Returns a consumer's id at the coordinator. A static member (KIP-345) keeps its id over
   * restarts, and with it its partitions, when it is back within its session.
   *
   * @param instanceId null for one that is not static
   */
  static String idOf(String instanceId, String memberId) {
    return instanceId == null || MemberIds.isOpaque(memberId)
        ? memberId
        : MemberIds.ofInstance(instanceId);
  }

  void add(GroupMember member) {
    long now = System.nanoTime();
    member.recordHeartbeat(now);
    // Their sessions at the coordinator have expired, too.
    members.values().removeIf(each -> each.isSilent(now));
    members.put(new Key(member.groupId, member.id), member);
  }

  /** Empty for a native member. */
  Optional<Client> clientOf(String groupId, String id) {
    return Optional.ofNullable(members.get(new Key(groupId, id))).map(it -> it.client);
  }

  /**
   * The instance ID of a consumer, which KIP-848 lets it omit after its first heartbeat; or null.
   */
  String instanceOf(String groupId, String memberId) {
    return members.containsKey(new Key(groupId, memberId))
        ? null
        : members.values().stream()
            .filter(it -> it.groupId.equals(groupId) && it.consumersId.equals(memberId))
            .findAny()
            .map(it -> MemberIds.instanceOf(it.id))
            .orElse(null);
  }

  void remove(String groupId, String id) {
    members.remove(new Key(groupId, id));
  }

  /**
   * Null when it has not joined here, or when it did so in another generation than it says; {@link
   * #refusal} tells which.
   *
   * @param generation the consumer's
   */
  GroupMember find(String groupId, String instanceId, String memberId, int generation) {
    GroupMember member = members.get(new Key(groupId, idOf(instanceId, memberId)));
    if (member == null || !member.consumersId.equals(memberId) || !member.isOf(generation)) {
      return null;
    }
    member.recordHeartbeat(System.nanoTime());
    return member;
  }

  /** The error for a consumer that was not found: it joins again, or another one has its name. */
  Errors refusal(String groupId, String instanceId, String memberId) {
    GroupMember member = members.get(new Key(groupId, idOf(instanceId, memberId)));
    return member != null && !member.consumersId.equals(memberId)
        ? Errors.FENCED_INSTANCE_ID
        : Errors.REBALANCE_IN_PROGRESS;
  }
}
