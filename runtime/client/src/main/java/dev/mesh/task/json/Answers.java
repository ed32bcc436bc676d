package dev.mesh.task.json;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The answers about tasks that are no records of the API. */
public final class Answers {

  private Answers() {}

  /** A new task, for a submitter that does not wait. */
  public record Accepted(
      String id, TaskStatus status, Optional<String> replaces, Optional<String> supersededBy) {}

  /**
   * The blocked keys.
   *
   * @param count the number of all, of which {@code keys} are the first
   */
  public record BlockedKeys(long count, List<BlockedKey> keys) {}

  public record BlockedKey(String key, String head) {}

  /**
   * The ids of some tasks of a key, in their order.
   *
   * @param after the cursor of the next page; empty on the last page
   */
  public record KeyQueue(List<String> tasks, Optional<Long> after) {}

  /**
   * Some of the tasks that have ended after a cursor.
   *
   * @param deleted the kinds that have lost tasks which had ended after that cursor
   * @param cursor where the next page or, without {@code more}, the next export begins
   */
  public record Ends(List<End> tasks, List<Deletion> deleted, String cursor, boolean more) {}

  /**
   * One end of a task.
   *
   * @param earlier the id under which the task is kept once a later one has taken its own
   */
  public record End(String id, String kind, Instant ended, boolean failed, String earlier) {}

  /**
   * The latest end among the deleted tasks of a kind.
   *
   * @param kind empty if the mesh no longer knows the kind
   */
  public record Deletion(Optional<String> kind, Instant upTo) {}

  /** The tenants with the most open tasks, largest first. */
  public record Tenants(List<Tenant> tenants) {}

  /** The open tasks of a tenant and a kind. */
  public record Tenant(String tenant, String kind, long open, long bytes) {}

  /** What the handler of a running task is doing. */
  public record Handler(String id, String output, List<String> stack) {}

  public record Paused(List<String> paused) {}

  /**
   * The counts of tasks with their sum.
   *
   * @param all the sum of all kinds, which has no name
   * @param moreKinds only in a status, which has the busiest kinds: the number of the others
   */
  public record Counts(
      TaskCounts.Kind all,
      @Wire.Flat TaskCounts shown,
      Optional<KeySpace> keys,
      Optional<Integer> moreKinds) {}

  /** The record of a job's beginning or end, as far as its submitter reads it. */
  public record Milestone(Optional<String> warning) {}

  /** The answer to a request; without a reply if the wait is over. */
  public record Replied(String id, Optional<Bytes> reply) {}

  public record Retentions(List<RetentionRule> retentions) {}

  /** The kinds that keep the rules of release 0.4. */
  public record CompatKinds(List<String> kinds) {}
}
