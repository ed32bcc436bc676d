package dev.mesh.task.schedule.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.rules.Backfill;
import dev.mesh.task.schedule.rules.Changes;
import dev.mesh.task.schedule.rules.Definition;
import dev.mesh.task.schedule.rules.Run;
import dev.mesh.task.schedule.service.ShardCalls.Access;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * The calls of one peer on the schedules. Stages fail with {@link TasksException}. A Pekko
 * extension; thread-safe.
 */
public final class ScheduleClient implements Extension {
  /** The number of shards. Stored schedules depend on it and on {@link #shardOf}. */
  public static final int SHARDS = 16;

  /** How often {@link #runNow} looks at its run, with pauses that grow to 10 s in all. */
  private static final int MAX_LOOKS = 45;

  private static final Duration LOOK_PAUSE = Duration.ofMillis(10);

  private static final ExtensionId<ScheduleClient> ID = Extensions.typed(ScheduleClient::new);

  private record Connection(Environment peer, ShardCalls shards, UsedShards used) {}

  private final ActorSystem<?> system;
  private volatile Optional<Connection> connection = Optional.empty();

  private ScheduleClient(ActorSystem<?> system) {
    this.system = system;
  }

  public static ScheduleClient get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  static int shardOf(String name) {
    return Math.floorMod(name.hashCode(), SHARDS);
  }

  /**
   * Begins to take calls.
   *
   * @param hosts sends a message to the {@link ScheduleHost} with a number, wherever it runs
   */
  public void connect(Environment peer, BiConsumer<Integer, ScheduleHost.Command> hosts) {
    ShardCalls shards = new ShardCalls(system, hosts, peer.readOnly());
    connection = Optional.of(new Connection(peer, shards, new UsedShards(peer)));
  }

  /** Returns the mesh time. */
  public Instant now() {
    return MeshClock.get(system).instant();
  }

  public CompletionStage<Overview> put(
      String name, Definition definition, int payloadBytes, boolean pauses) {
    Optional<TasksException> refusal =
        connection.flatMap(it ->
            sizeRefusal(it.peer(), name, definition, payloadBytes)
                .or(() -> levelRefusal(it.peer(), name, definition))
                .or(() -> pauses ? pauseRefusal(it.peer()) : Optional.empty()));
    return refusal.isPresent()
        ? CompletableFuture.failedStage(refusal.get())
        : find(
                name,
                Access.WRITE,
                to ->
                    pauses
                        ? new Call.PutPaused(name, definition, to)
                        : new Call.Put(name, definition, to))
            .thenApply(Optional::orElseThrow);
  }

  /** A peer without a majority may not know the level, and refuses the write anyway. */
  private Optional<TasksException> levelRefusal(
      Environment peer, String name, Definition definition) {
    int level = FeatureGate.get(system).level();
    if (Behaviour.HEADERS.isAt(level) || peer.readOnly().get().isPresent()) {
      return Optional.empty();
    }
    Job job = Job.decode(definition.job());
    if (job.hasHeaders()) {
      return Optional.of(
          new InvalidTaskException(
              "the task of schedule '%s' has headers, which peers of 0.4 cannot store; finish the upgrade first"
                  .formatted(name)));
    }
    return job.metadata()
        .filter(any -> !Behaviour.TASK_METADATA.isAt(level))
        .map(it ->
            new InvalidTaskException(
                "the task of schedule '%s' has %s, which peers of 0.3 cannot store; finish the upgrade first"
                    .formatted(name, it)));
  }

  private Optional<TasksException> pauseRefusal(Environment peer) {
    int level = FeatureGate.get(system).level();
    if (Behaviour.PAUSED_SCHEDULES.isAt(level) || peer.readOnly().get().isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        new InvalidTaskException(
            "putting a paused schedule needs feature level %d, and the mesh is at level %d; finish the upgrade first, or pause the schedule in a second call"
                .formatted(Behaviour.PAUSED_SCHEDULES.level(), level)));
  }

  private static Optional<TasksException> sizeRefusal(
      Environment peer, String name, Definition definition, int payloadBytes) {
    if (payloadBytes > peer.maxPayload()) {
      return Optional.of(
          new TasksException(
              Code.TOO_LARGE,
              "the payload of schedule '%s' has %d bytes, more than %d, the smaller of 256 KiB and mesh.tasks.max-payload; store it elsewhere and schedule its name"
                  .formatted(name, payloadBytes, peer.maxPayload())));
    } else if (definition.size() > peer.maxEventBytes()) {
      return Optional.of(
          new TasksException(
              Code.TOO_LARGE,
              "schedule '%s' takes %d bytes, but only %d fit; make its payload smaller, or raise mesh.replication.max-command-bytes"
                  .formatted(name, definition.size(), peer.maxEventBytes())));
    }
    return Optional.empty();
  }

  /** Removes a schedule. If an answer was lost, the schedule counts as having existed. */
  public CompletionStage<Boolean> remove(String name) {
    return call(shardOf(name), Access.WRITE, to -> new Call.Remove(name, to))
        .thenApply(it -> it.isRepeated() || ((Reply.Found) it.reply()).schedule().isPresent());
  }

  public CompletionStage<Overview> pause(String name, boolean paused) {
    return find(name, Access.WRITE, to -> new Call.Pause(name, paused, to))
        .thenApply(Optional::orElseThrow);
  }

  public CompletionStage<Optional<Overview>> read(String name) {
    return find(name, Access.READ, to -> new Call.Read(name, to));
  }

  /** Asks each shard for about twice its share, so that the merged page is nearly always full. */
  public CompletionStage<Reply.Page> list(String after, int limit) {
    int share = Math.min(limit, 2 * limit / SHARDS + SHARDS);
    return readAll(to -> new Call.ReadPage(after, share, to), Reply.Page.class)
        .thenApply(pages -> Reply.Page.merge(pages, limit));
  }

  /** Returns the first {@code limit} schedules that are late. Each shard searches its own. */
  public CompletionStage<Reply.Late> late(int limit) {
    return readAll(to -> new Call.ReadLate(limit, to), Reply.Late.class)
        .thenApply(shards -> Reply.Late.merge(shards, limit));
  }

  /** Reads from the shards that may have schedules, and lets the others stay dormant. */
  private <T extends Reply> CompletionStage<List<T>> readAll(
      Function<ActorRef<Reply>, Call> read, Class<T> type) {
    return connection
        .map(it -> it.used().find())
        .orElseGet(() -> CompletableFuture.completedStage(UsedShards.ALL))
        .thenCompose(shards ->
            Stages.each(
                shards,
                shard -> call(shard, Access.READ, read).thenApply(it -> type.cast(it.reply()))));
  }

  /** Submits the tasks of past times, and returns their ids. */
  public CompletionStage<List<String>> backfill(Backfill asked) {
    return read(asked.name())
        .thenCompose(found -> {
          Overview schedule = found.orElseThrow(() -> Changes.notFound(asked.name()));
          List<Run> runs = asked.runs(schedule.definition(), schedule.nextMillis(), now());
          return Submitter.submitAll(connection.orElseThrow().peer(), schedule, runs);
        });
  }

  /** Begins a run, and returns the id of its task once the ledger has the task. */
  public CompletionStage<String> runNow(String name) {
    Run run = Run.pending(now().toEpochMilli(), Run.MANUAL);
    return find(name, Access.WRITE, to -> new Call.RunNow(name, run, to))
        .thenCompose(found -> awaitRun(name, run, found, 1));
  }

  private CompletionStage<String> awaitRun(
      String name, Run begun, Optional<Overview> found, int looks) {
    String task =
        begun.withKey(found.flatMap(it -> Job.decode(it.definition().job()).key())).taskId(name);
    Optional<Run> run =
        found.stream().flatMap(it -> it.runs().stream()).filter(begun::matches).findFirst();
    if (run.isPresent() && run.get().outcome() != Run.Outcome.PENDING) {
      return CompletableFuture.completedStage(submitted(name, run.get()));
    } else if (run.isEmpty() || looks >= MAX_LOOKS) {
      return CompletableFuture.failedStage(unknownRun(task));
    }
    return OpenCalls.get(system)
        .after(
            LOOK_PAUSE.multipliedBy(looks),
            (why, uncertain) -> unknownRun(task),
            () -> read(name).exceptionally(failure -> Optional.empty()))
        .thenCompose(later -> awaitRun(name, begun, later, looks + 1));
  }

  private static String submitted(String name, Run run) {
    if (run.outcome() == Run.Outcome.SKIPPED) {
      throw new TasksException(
          Code.CONFLICT,
          "schedule '%s' skips overlapping runs, and the task of its last run has not ended; wait for that task, or cancel it"
              .formatted(name));
    } else if (run.outcome() == Run.Outcome.REFUSED) {
      throw new TasksException(Code.INVALID, run.error());
    }
    return run.taskId(name);
  }

  private static TasksException unknownRun(String task) {
    return new TasksException(
        Code.UNAVAILABLE,
        "the run has begun, but its outcome is not known yet; look for the task '%s' before you try again"
            .formatted(task),
        false);
  }

  private CompletionStage<Optional<Overview>> find(
      String name, Access access, Function<ActorRef<Reply>, Call> call) {
    return call(shardOf(name), access, call).thenApply(it -> ((Reply.Found) it.reply()).schedule());
  }

  private CompletionStage<ShardCalls.Answered> call(
      int shard, Access access, Function<ActorRef<Reply>, Call> call) {
    return connection
        .map(it -> it.shards().call(shard, access, call))
        .orElseGet(() ->
            CompletableFuture.failedStage(
                new TasksException(
                    Code.UNAVAILABLE, "this peer is not ready; wait for Mesh.ready()")));
  }
}
