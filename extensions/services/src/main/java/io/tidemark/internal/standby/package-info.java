/**
 * Keeps state that is derived from a partition's log up to date on every replica. State machines
 * and the replicated journal for entities are both built on this package.
 *
 * <p>If only the leader held this state, its successor would have to replay the log before serving
 * requests. Every follower therefore acts as a hot standby and applies records as they are
 * committed ({@code LogApplier}).
 *
 * <p>Commands run only on the leader. Because a client may retry after a timeout or a failover, it
 * opens a session and gives each command a sequence number. The reply is committed atomically with
 * the command's records, so any later leader can respond to a retry without running the command
 * again ({@code SessionCommandProcessor}). Queries run on any replica and see only committed state
 * ({@code StandbyReadQueue}).
 *
 * <p>Start with {@code ReplicatedState}, the interface that users of this package implement, and
 * then read {@code Standby}, which runs it on one replica. References such as (M5) name rules in
 * docs/internals/modules.md.
 */
package io.tidemark.internal.standby;
