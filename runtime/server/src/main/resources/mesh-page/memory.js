// The shared memory.
