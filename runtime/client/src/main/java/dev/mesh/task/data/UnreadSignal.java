package dev.mesh.task.data;

import java.time.Instant;
import java.util.Optional;

/**
 * A signal that a task has acknowledged, and that its handler has not taken. Later releases may add
 * components.
 *
 * @param entry names the signal for {@link TaskRepair#redeliver} and {@link TaskRepair#dropSignal}
 * @param id the id that its sender has given it
 * @param reason why its value does not fit, if the handler has set it aside
 */
public record UnreadSignal(
    String name, String entry, Optional<String> id, Instant time, Optional<String> reason) {}
