/**
 * The values that describe an external call's life: its retry policy, its stored progress, its
 * failures and how it ended. The classes that run the calls are in the package {@code timers}.
 */
package io.tidemark.machines.internal.core.call;
