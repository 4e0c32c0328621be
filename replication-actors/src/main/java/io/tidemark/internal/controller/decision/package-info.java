/**
 * What all decisions of the controller share: their inputs and effects, and the atomic batch of
 * metadata records that each decision builds. The rules of leader election are here too, because a
 * change of a broker or a replica elects new leaders in the same batch. Start with {@code
 * MetadataBatchBuilder} and {@code PartitionLeaderElection}.
 */
package io.tidemark.internal.controller.decision;
