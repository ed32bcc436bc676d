package dev.mesh.task.schedule.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.service.ScheduleHost.Locate;
import dev.mesh.task.schedule.service.ScheduleHost.Located;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Delivers calls to the shards. Each attempt first locates the shard, and then sends the call
 * straight to it. Attempts are repeated while a shard moves, up to a time limit. Thread-safe.
 */
final class ShardCalls {
  private static final Duration LIMIT = Duration.ofSeconds(25);
  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int MAX_OPEN = 10_000;

  /** Whether a call can change a schedule. */
  enum Access {
    READ,
    WRITE
  }

  /**
   * The answer to a call.
   *
   * @param isRepeated whether an earlier attempt may have taken effect
   */
  record Answered(Reply reply, boolean isRepeated) {}

  private final ActorSystem<?> system;
  private final OpenCalls calls;
  private final BiConsumer<Integer, ScheduleHost.Command> hosts;
  private final Supplier<Optional<String>> readOnly;
  private final Semaphore room = new Semaphore(MAX_OPEN);

  /** The latest look-up of each shard. Calls share a look-up while it is under way. */
  private final Map<Integer, CompletableFuture<Located>> lookUps = new ConcurrentHashMap<>();

  ShardCalls(
      ActorSystem<?> system,
      BiConsumer<Integer, ScheduleHost.Command> hosts,
      Supplier<Optional<String>> readOnly) {
    this.system = system;
    this.calls = OpenCalls.get(system);
    this.hosts = hosts;
    this.readOnly = readOnly;
  }

  /** Makes a call. The stage fails with {@link TasksException}, also if the shard refuses. */
  CompletionStage<Answered> call(int shard, Access access, Function<ActorRef<Reply>, Call> call) {
    if (!room.tryAcquire()) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.TOO_MUCH,
              "%d calls on schedules are open at this peer; try again later".formatted(MAX_OPEN)));
    }
    Delivery delivery = new Delivery(shard, access, call);
    return delivery.attempt().whenComplete((answered, failure) -> room.release());
  }

  /** The attempts of one call. They run one after the other. */
  private final class Delivery {
    private final long deadlineMillis = MeshClock.monotonicMillis() + LIMIT.toMillis();
    private final int shard;
    private final Access access;
    private final Function<ActorRef<Reply>, Call> call;
    private boolean mayHaveChanged;
    private int attempts;

    Delivery(int shard, Access access, Function<ActorRef<Reply>, Call> call) {
      this.shard = shard;
      this.access = access;
      this.call = call;
    }

    CompletionStage<Answered> attempt() {
      attempts++;
      // A peer whose disk is full is read-only, and can still read.
      Optional<String> refusal =
          readOnly.get().filter(why -> access == Access.WRITE || attempts > 1);
      if (refusal.isPresent()) {
        return CompletableFuture.failedStage(unavailable(refusal.get()));
      } else if (access == Access.WRITE && SealGate.get(system).isSealed()) {
        return CompletableFuture.failedStage(unavailable(MeshSeal.REFUSAL));
      } else if (MeshClock.monotonicMillis() > deadlineMillis) {
        return CompletableFuture.failedStage(
            unavailable(
                "shard %d of the schedules has not answered for %d s"
                    .formatted(shard, LIMIT.toSeconds())));
      }
      return locate(shard)
          .thenCompose(located -> send(located.shard()))
          .exceptionally(unanswered -> new Reply.TryAgain())
          .thenCompose(this::onReply);
    }

    private CompletionStage<Reply> send(ActorRef<ScheduleShard.Command> to) {
      Function<ActorRef<Reply>, ScheduleShard.Command> message = call::apply;
      return calls
          .ask(to, message, ANSWER_TIMEOUT)
          .whenComplete(
              (reply, failure) -> mayHaveChanged |= failure != null && access == Access.WRITE);
    }

    private CompletionStage<Answered> onReply(Reply reply) {
      if (reply instanceof Reply.TryAgain) {
        return calls.after(PAUSE, (why, uncertain) -> unavailable(why), this::attempt);
      } else if (reply instanceof Reply.Refused it) {
        return CompletableFuture.failedStage(new TasksException(it.code(), it.message()));
      }
      return CompletableFuture.completedStage(new Answered(reply, mayHaveChanged));
    }

    private TasksException unavailable(String why) {
      return new TasksException(
          Code.UNAVAILABLE,
          "%s; %s; see 'mesh status', and try again"
              .formatted(
                  why, mayHaveChanged ? "the change may have been made" : "nothing was changed"),
          !mayHaveChanged);
    }
  }

  private CompletionStage<Located> locate(int shard) {
    return lookUps.compute(
        shard, (any, latest) -> latest == null || latest.isDone() ? lookUp(shard) : latest);
  }

  /** The hosts have no actor reference, so the ask only provides the address for the answer. */
  private CompletableFuture<Located> lookUp(int shard) {
    return calls
        .<Locate, Located>ask(
            system.ignoreRef(),
            replyTo -> {
              Locate locate = new Locate(replyTo);
              hosts.accept(shard, locate);
              return locate;
            },
            LOCATE_TIMEOUT)
        .toCompletableFuture();
  }
}
