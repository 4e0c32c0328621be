package io.tidemark.chaos.attack;

import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Tells the hostile client of {@code chaos attack} the ports, credentials and topics of the local
 * cluster that it attacks.
 *
 * @param protocol the protocol in the nodes' Akka addresses
 * @param forbiddenTopicId the ID of the topic to which no ACL gives the attacker access
 * @param sandboxTopicId the ID of the topic that the attacker may read and write
 */
public record TargetCluster(
    NodeProcesses nodes,
    String protocol,
    ClusterSecurity security,
    UUID forbiddenTopicId,
    UUID sandboxTopicId) {
  /** The topic and group that the attacker may use, so that some requests pass authorization. */
  public static final String SANDBOX = "sandbox";

  /**
   * The last partition of the sandbox. It has records without a producer ID, and no random request
   * names it.
   */
  public static final int FILLED_PARTITION = 4;

  /** The topic of the legitimate producer, which the attacker must not be able to read. */
  public static final String FORBIDDEN = "forbidden";

  List<Integer> portsOf(int node) {
    List<Integer> ports = new ArrayList<>(List.of(nodes.kafkaPortOf(node)));
    Stream.of(PortKind.values()).forEach(port -> ports.add(nodes.portOf(node, port)));
    // Without TLS, Artery has no authentication at all.
    if (security.mode() == ClusterSecurity.Mode.TLS) {
      ports.add(nodes.arteryPortOf(node));
    }
    return ports;
  }

  String addressOf(int node) {
    return protocol
        + "://"
        + ProcessCluster.SYSTEM_NAME
        + "@"
        + nodes.remotingAddresses().get(node - 1);
  }
}
