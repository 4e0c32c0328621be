/**
 * Maintains lists, which are secondary indexes with the sorted IDs of the state machines whose
 * state meets a condition. Start with {@code MachineLists}. {@code ListBackfill} builds a new or
 * changed list from the existing state machines.
 */
package io.tidemark.machines.internal.core.lists;
