package dev.mesh.task;

import dev.mesh.wire.Wire;

/**
 * The space of all keys, which no retention gives back. Later releases may add components.
 *
 * @param states the number of keys that have a state
 * @param blocked the number of failed tasks that block a key
 * @param blockedBytes their size, with their large values and streams
 * @param usedShare both sizes as a part of the space for open tasks. They refuse no work, so the
 *     part may exceed 1
 * @param counting whether states or tasks from release 0.4 may be missing, shortly after an upgrade
 */
public record KeySpace(
    long states,
    long stateBytes,
    long blocked,
    long blockedBytes,
    double usedShare,
    @Wire.Sparse boolean counting) {}
