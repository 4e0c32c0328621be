/**
 * A replicated state with a hot standby on each replica, and the sessions of its callers. State
 * machines and the replicated journal stand on it. Start with {@code Standby}.
 */
package io.tidemark.internal.standby;
