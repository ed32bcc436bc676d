package dev.mesh.http.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.concurrent.CompletionStage;

/**
 * Records the beginning and the end of a job, which is a group of tasks. Only the submitter knows
 * both moments, because a group can get more tasks at any time. Each method stores a record, runs
 * the matching hook from {@code mesh.hooks}, and returns the record.
 */
public interface JobApi {
  /** Records the state of all peers at the beginning of the job. */
  CompletionStage<ObjectNode> begin(String group);

  /** Records a report on the job, with the {@code counts} of its tasks. */
  CompletionStage<ObjectNode> end(String group, ObjectNode counts);
}
