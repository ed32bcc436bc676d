package dev.mesh.task.ledger;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.messages.BatchedTask;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.Tenant;
import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims.Claimed;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.Turns;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.telemetry.TraceHeaders;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Converts the tasks of applications to the form that the ledger keeps, and back. */
public final class TaskContents {
  private TaskContents() {}

  public static TaskContent of(Task task) {
    return of(task, TraceHeaders.traceOf(task));
  }

  /** Converts a task whose trace was taken earlier. */
  public static TaskContent of(Task task, Optional<Trace> trace) {
    Turns turns = task.metadata().turns();
    Bytes metadata = turns.equals(Turns.NONE) ? Bytes.EMPTY : store(TaskMetadata.NONE.with(turns));
    if (task.peer().agreement().isEmpty()) {
      return of(task, metadata, trace);
    }
    Task wrapped = VerifiedTask.wrap(task);
    return LargeValue.referredBy(task.payload()).isEmpty()
        ? of(wrapped, metadata, trace)
        : of(
            wrapped.payload(task.payload()),
            VerifiedTask.keepIn(metadata, wrapped.payload()),
            trace);
  }

  private static TaskContent of(Task task, Bytes metadata, Optional<Trace> trace) {
    Task.PeerChoice peer = task.peer();
    Relations relations = task.relations();
    Requirement requirement =
        new Requirement(
            task.kind(),
            new TreeSet<>(peer.capabilities()),
            Way.valueOf(peer.placement().name()),
            peer.avoided());
    List<Limit> limits = limitsOf(task);
    int firstLimits = Math.max(0, limits.size() - 1);
    TaskSpec spec =
        new TaskSpec(
            requirement.toBytes(),
            task.priority(),
            attempts(task),
            task.timing().notBefore().map(Instant::toEpochMilli).orElse(0L),
            task.timing().deadline().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE),
            new Predecessors(relations.after(), relations.anyEnd()),
            limits.isEmpty() ? Optional.empty() : Optional.of(limits.get(firstLimits)),
            relations.group(),
            metadata,
            queueing(task.metadata().turns(), limits.subList(0, firstLimits)),
            Tags.of(task.metadata().tags()),
            new Headers(task.metadata().headers()));
    return TaskContent.of(spec, task.payload(), trace);
  }

  private static List<Limit> limitsOf(Task task) {
    List<Task.Limit> further = task.metadata().turns().limits();
    return further.isEmpty()
        ? task.relations().limit().map(it -> List.of(limit(it))).orElse(List.of())
        : Stream.concat(task.relations().limit().stream(), further.stream())
            .map(TaskContents::limit)
            .sorted(Queueing.LIMIT_ORDER)
            .toList();
  }

  private static Queueing queueing(Turns turns, List<Limit> firstLimits) {
    Optional<Serial> serial =
        turns
            .key()
            .map(key ->
                new Serial(
                    key,
                    turns
                        .mode()
                        .map(it -> Serial.Mode.valueOf(it.name()))
                        .orElse(Serial.Mode.QUEUE),
                    turns.keyTtl().map(Duration::toMillis).orElse(0L),
                    turns.keyWait().map(Duration::toMillis).orElse(Serial.DEFAULT_WAIT_MILLIS),
                    Optional.empty()));
    return new Queueing(
        serial,
        turns.tenant().map(it -> new Tenant(it, turns.weight().orElse(1))),
        firstLimits,
        Optional.empty());
  }

  /** Encodes the metadata without its trace, which has a place of its own; empty if that is all. */
  public static Bytes store(TaskMetadata metadata) {
    TaskMetadata fields = metadata.withoutTrace();
    return fields.equals(TaskMetadata.NONE)
        ? Bytes.EMPTY
        : Bytes.wrap(JsonFields.compact(Wire.write(fields)));
  }

  /** Decodes what {@link #store} has written. Skips the fields of later releases. */
  public static TaskMetadata restore(Bytes stored) {
    return stored.isEmpty()
        ? TaskMetadata.NONE
        : Wire.read(JsonValues.read(stored, JsonNode.class), TaskMetadata.class);
  }

  /** Returns the metadata of a stored task. */
  public static TaskMetadata metadataOf(TaskContent task) {
    Optional<Trace> trace = task.readTrace();
    TaskMetadata own =
        restore(task.readMetadata())
            .withTags(task.readTags().all())
            .withHeaders(task.readHeaders().all());
    // A child may have the tenant of its parent.
    return task.readQueueing()
        .tenant()
        .filter(any -> own.turns().tenant().isEmpty())
        .map(it -> own.with(own.turns().withTenant(it.name(), it.weight())))
        .orElse(own)
        .withTrace(trace.map(Trace::traceparent), trace.flatMap(Trace::tracestate));
  }

  private static Attempts attempts(Task task) {
    return new Attempts(
        task.retries(),
        task.timing().timeout().map(Duration::toMillis).orElse(0L),
        task.timing().backoff().map(it -> new Backoff(it.first(), it.longest())));
  }

  /** Returns an awarded task as its handler gets it. */
  public static RunInput inputOf(AwardedTask award, String kind, long deadline, int maxResult) {
    return new RunInput(
        award.id(),
        kind,
        kind.equals(VerifiedTask.KIND)
            ? VerifiedTask.wrappedPayloadOf(award.content())
            : award.content().payload(),
        award.attempt(),
        award.token(),
        Optional.of(deadline).filter(it -> it != Long.MAX_VALUE).map(Instant::ofEpochMilli),
        metadataOf(award.content()),
        new HistoryPage(award.history(), award.isCut()),
        maxResult,
        batchOf(award),
        attemptOf(award));
  }

  /** Returns the facts of an award. An award without a seed is from below feature level 4. */
  public static Attempt attemptOf(AwardedTask award) {
    Optional<Attempts> policy = award.seed().map(any -> award.content().readSpec().attempts());
    return new Attempt(
        award.seed().map(Seed::text),
        award.failures(),
        policy.flatMap(Attempts::ownRetries),
        policy.filter(Attempts::needsPolicy).isPresent(),
        policy
            .flatMap(Attempts::backoff)
            .map(it -> List.of(it.first().toMillis(), it.longest().toMillis()))
            .orElse(List.of()));
  }

  /** Returns the tasks that the worker of an award may run behind it. */
  public static List<StepClaims.Batched> batchOf(AwardedTask head) {
    List<BatchedTask> batch = head.batch();
    return batch.isEmpty()
        ? List.of()
        : batch.stream()
            .map(it ->
                new StepClaims.Batched(
                    claimed(it.id(), it.content(), 1, head.token()),
                    it.ticket(),
                    it.seed().map(Seed::text)))
            .toList();
  }

  /** Returns a task as a program claims it. */
  public static Claimed claimed(String id, TaskContent content, int attempt, long token) {
    TaskSpec spec = content.readSpec();
    TaskMetadata metadata = metadataOf(content);
    return new Claimed(
        id,
        Requirement.kindOf(spec.requirement()),
        content.payload(),
        attempt,
        token,
        spec.deadline() == Long.MAX_VALUE
            ? Optional.empty()
            : Optional.of(Instant.ofEpochMilli(spec.deadline())),
        metadata.traceparent(),
        metadata.tracestate(),
        metadata);
  }

  private static Limit limit(Task.Limit limit) {
    return new Limit(limit.key(), limit.max(), limit.per().map(Duration::toMillis).orElse(0L));
  }
}
