package io.tidemark.client;

import java.util.List;
import java.util.Map;

/**
 * A broker's metadata about the cluster.
 *
 * @param brokers the addresses of all registered brokers, by ID
 * @param unfenced IDs of the brokers that are available
 * @param controllerId the active controller; −1 when unknown
 */
public record ClusterDescription(
    Map<Integer, String> brokers, List<Integer> unfenced, int controllerId) {}
