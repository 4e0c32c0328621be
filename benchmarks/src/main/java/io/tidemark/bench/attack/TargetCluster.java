package io.tidemark.bench.attack;

import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The local cluster under attack, and what the attacker knows of it.
 *
 * @param protocol in the addresses of the nodes' actor systems
 * @param forbidden the topic that the attacker has no rule for
 * @param sandbox the topic {@link #SANDBOX}
 */
public record TargetCluster(
    NodeProcesses nodes, String protocol, ClusterSecurity security, UUID forbidden, UUID sandbox) {
  /** A topic and a group in which the attacker may read and write, so that its requests get far. */
  public static final String SANDBOX = "sandbox";

  /**
   * The last partition of the sandbox. It has records without a producer ID, and no random request
   * names it.
   */
  public static final int FILLED_PARTITION = 4;

  /** The name of the other topic. */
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
    return protocol + "://" + ProcessCluster.SYSTEM + "@" + nodes.addresses().get(node - 1);
  }
}
