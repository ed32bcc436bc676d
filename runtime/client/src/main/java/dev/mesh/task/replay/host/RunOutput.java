package dev.mesh.task.replay.host;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;

/**
 * How a run has ended; {@link WorkerReport.Result} says what each output is. A run that was stopped
 * has the outcome {@link Outcome#STEP}, and needs to be reported only if it has requests.
 *
 * @param requests what the ledger must store together with the outcome
 */
public record RunOutput(Outcome outcome, Bytes output, List<StepRequest> requests) {}
