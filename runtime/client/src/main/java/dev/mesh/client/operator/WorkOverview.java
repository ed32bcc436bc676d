package dev.mesh.client.operator;

import dev.mesh.task.json.Answers;
import dev.mesh.wire.Wire;
import java.util.Optional;

/**
 * The part of a {@link Status} that is about the work. A team's token gets only the team's work.
 *
 * @param level the feature level of the mesh
 * @param tasks the counts of the busiest kinds; absent if a ledger has not answered
 */
public record WorkOverview(int level, Optional<Answers.Counts> tasks, @Wire.Flat Alerts alerts) {}
