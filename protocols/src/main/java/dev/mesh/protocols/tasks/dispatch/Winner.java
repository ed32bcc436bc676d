package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The worker for which an award is written.
 *
 * @param committed takes the awarded task, or empty if the state has refused the award
 */
public record Winner(WorkerId worker, Consumer<Optional<TaskRecord>> committed) {}
