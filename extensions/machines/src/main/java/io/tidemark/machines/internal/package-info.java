/**
 * Connects the public API of state machines with the runtime in {@code core}, which executes them.
 * The runtime must also work in the deterministic simulator, so this package supplies its threads
 * and files. Other Tidemark modules reach the hidden parts of a state machine type through {@code
 * MachineTypeAccess}.
 */
package io.tidemark.machines.internal;
