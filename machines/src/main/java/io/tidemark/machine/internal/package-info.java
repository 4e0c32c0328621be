/**
 * Connects the public API of state machines with the pure runtime in {@code core}, and supplies the
 * threads and files that the runtime must not use itself. Other Tidemark modules reach the hidden
 * parts of a state machine type through {@code MachineTypeAccess} and {@code StartedMachineType}.
 */
package io.tidemark.machine.internal;
