/**
 * Checks the model of the partition protocol in {@code src/test/spin} with the model checker Spin,
 * and replays the model's traces against the real code. Start with {@code PartitionModelTest}, and
 * see {@code docs/internals/model.md}.
 */
package io.tidemark.simulation.spin;
