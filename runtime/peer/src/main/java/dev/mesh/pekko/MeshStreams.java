package dev.mesh.pekko;

import dev.mesh.Mesh;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Tasks;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.SourceQueue;

/**
 * Flows and sources with back-pressure. Each can run many times. The watches {@link
 * dev.mesh.memory.Memory#watch(String)} and {@link dev.mesh.decision.Decisions#watch} are sources,
 * too.
 */
public final class MeshStreams {
  private static final Duration POLL = Duration.ofSeconds(20);

  private MeshStreams() {}

  /** A changed entry of gossip. The value is empty if the entry was deleted. */
  public record GossipChange(String key, Optional<Bytes> value) {}

  /**
   * Submits tasks, and emits one outcome for each, in the order of the tasks. While the mesh takes
   * no writes or is full, the flow holds its source back, warns in the log, and submits the same
   * tasks again. A task that fails or is invalid does not fail the stream. Submitted tasks go on if
   * the stream ends.
   *
   * <p>The stream fails with {@link dev.mesh.task.TasksException} when the peer ends, fails, or
   * must be replaced.
   *
   * @param parallelism the most tasks that are taken from the source and not yet emitted
   */
  public static <R> Flow<TypedTask<R>, TaskOutcome<R>, NotUsed> outcomes(
      Mesh mesh, int parallelism) {
    checkParallelism(parallelism);
    Flow<TaskOutcome<R>, TaskOutcome<R>, NotUsed> untilPeerEnds = PeerEnd.failing(mesh);
    return Flow.<TypedTask<R>, TaskOutcome<R>, NotUsed>fromMaterializer(
            (materializer, attributes) -> {
              PatientRun run = new PatientRun(mesh);
              return Flow.<TypedTask<R>>create()
                  .mapAsync(parallelism, run::outcomeOf)
                  .via(untilPeerEnds)
                  .watchTermination((notUsed, ended) -> {
                    ended.whenComplete((done, failure) -> run.end());
                    return notUsed;
                  });
            })
        .mapMaterializedValue(any -> NotUsed.notUsed());
  }

  /**
   * Works like {@link #outcomes}, but submits each task only once. Any refusal is a failed outcome,
   * so without a majority this flow runs through its source, and ends well.
   *
   * @param parallelism the most tasks that are submitted and not yet emitted
   */
  public static <R> Flow<TypedTask<R>, TaskOutcome<R>, NotUsed> results(
      Mesh mesh, int parallelism) {
    checkParallelism(parallelism);
    Workflows workflows = mesh.workflows();
    return Flow.<TypedTask<R>>create()
        .mapAsync(
            parallelism,
            task ->
                Calls.outcome(
                    task.untyped().id(),
                    Calls.attempt(() -> workflows.startAsync(task))
                        .thenCompose(TaskHandle::resultAsync)));
  }

  private static void checkParallelism(int parallelism) {
    if (parallelism < 1) {
      throw new IllegalArgumentException(
          "the parallelism %d is too low; give 1 or more".formatted(parallelism));
    }
  }

  /**
   * Emits the pages of a task's stream, and completes after the page that has the task's end. The
   * source fails if a read fails.
   *
   * @param after 0 for the beginning, or the {@code last} of a page to go on from there
   */
  public static Source<Tasks.StreamPage, NotUsed> taskStream(Mesh mesh, String id, long after) {
    return Source.<Long, Tasks.StreamPage>unfoldAsync(
            after,
            last ->
                mesh.tasks().stream(id, last, POLL)
                    .thenApply(page -> Optional.of(Pair.create(page.last(), page))))
        .takeWhile(page -> page.end().isEmpty(), true)
        .filter(page -> !page.events().isEmpty() || page.hasGap() || page.end().isPresent());
  }

  /**
   * Emits this peer's events. Each batch says how many events a slow reader has missed. A running
   * source counts as a listener, and fails if the peer has too many.
   *
   * @param after the id of an event, such as {@link MeshEvents#latestId}; 0 for all kept events
   */
  public static Source<MeshEvents.Batch, NotUsed> events(Mesh mesh, long after) {
    MeshEvents log = mesh.events();
    // The queue holds only a wake-up, so a full queue loses nothing.
    return Source.<Done>queue(1)
        .watchTermination((queue, ended) -> {
          try {
            MeshEvents.Subscription listener = log.subscribe(event -> queue.offer(Done.done()));
            ended.whenComplete((done, failure) -> listener.close());
            queue.offer(Done.done());
          } catch (IllegalStateException tooMany) {
            queue.fail(tooMany);
          }
          return NotUsed.notUsed();
        })
        .statefulMap(() -> after, (last, wakeUp) -> read(log, last), last -> Optional.empty())
        .filter(batch -> !batch.events().isEmpty());
  }

  private static Pair<Long, MeshEvents.Batch> read(MeshEvents log, long after) {
    MeshEvents.Batch batch = log.after(after);
    return Pair.create(batch.events().stream().mapToLong(MeshEvent::id).max().orElse(after), batch);
  }

  /**
   * Emits the entries of gossip whose keys have a prefix, and then their changes. A slow reader
   * skips to the latest change of each key. The source fails if gossip has too many subscriptions.
   */
  public static Source<GossipChange, NotUsed> gossip(Mesh mesh, String prefix) {
    Objects.requireNonNull(prefix, "prefix");
    return Source.<GossipChange>queue(1, OverflowStrategy.backpressure())
        .watchTermination((queue, ended) -> {
          try {
            MeshGossip.Subscription listener =
                mesh.gossip().subscribe(prefix, feeding(queue, ended));
            ended.whenComplete((done, failure) -> listener.close());
          } catch (IllegalStateException tooMany) {
            queue.fail(tooMany);
          }
          return NotUsed.notUsed();
        });
  }

  /**
   * Returns a listener that blocks its own thread until the queue has room or the stream has ended.
   * Pekko never answers a waiting offer if the stream's materializer or actor system stops.
   */
  private static MeshGossip.Listener feeding(
      SourceQueue<GossipChange> queue, CompletionStage<Done> ended) {
    return (key, value) -> {
      try {
        GossipChange change = new GossipChange(key, value.map(Bytes::wrap));
        CompletableFuture.anyOf(
                queue.offer(change).toCompletableFuture(), ended.toCompletableFuture())
            .join();
      } catch (CompletionException streamHasEnded) {
        // The end of the stream closes the subscription.
      }
    };
  }
}
