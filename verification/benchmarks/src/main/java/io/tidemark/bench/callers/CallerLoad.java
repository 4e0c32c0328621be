package io.tidemark.bench.callers;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * Describes the load that {@link Callers} generate inside the nodes during one benchmark run.
 *
 * @param orders whether the callers place orders, instead of incrementing counters
 * @param types the number of state machine types over which the customers or counters are spread
 * @param partitions the number of partitions of each type
 * @param inFlight the most requests that may wait for a reply at once
 * @param rate requests per second, or 0 to send as fast as the replies arrive
 * @param computeMicros the CPU time that the handler of each order spends in addition
 */
public record CallerLoad(
    boolean orders, int types, int partitions, int inFlight, int rate, int computeMicros) {
  /** Returns the share of one node, whose index counts from 0. The shares add up to this load. */
  CallerLoad shareOf(int node, int nodes) {
    return new CallerLoad(
        orders, types, partitions, (inFlight + node) / nodes, (rate + node) / nodes, computeMicros);
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeBoolean(orders);
    out.writeInt(types);
    out.writeInt(partitions);
    out.writeInt(inFlight);
    out.writeInt(rate);
    out.writeInt(computeMicros);
  }

  static CallerLoad readFrom(DataInput in) throws IOException {
    return new CallerLoad(
        in.readBoolean(), in.readInt(), in.readInt(), in.readInt(), in.readInt(), in.readInt());
  }
}
