/**
 * Checks the models of the partition protocol and of the controller quorum in {@code src/test/spin}
 * with the model checker Spin, and replays their traces against the real code. Start with {@code
 * ModelChecks}, and see {@code docs/internals/verification.md#the-models}.
 */
package io.tidemark.simulation.spin;
