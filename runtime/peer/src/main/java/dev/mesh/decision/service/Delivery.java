package dev.mesh.decision.service;

import dev.mesh.decision.Decisions;
import dev.mesh.failures.Failures;
import dev.mesh.peer.state.PeerState;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TypedHandler;
import dev.mesh.task.ledger.InternalTasks;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Carries out approved decisions. A decision becomes a task, so that it reaches one handler, and is
 * tried again after a failure. Several peers may deliver the same decision: they all submit the
 * same task. Thread-safe.
 */
public final class Delivery {
  private static final String KIND_PREFIX = "decision.";

  /** How long the task waits for a handler after the deadline of its decision. */
  private static final Duration TASK_LIFETIME = Duration.ofDays(30);

  private final CompletionStage<Tasks> tasks;
  private final PeerState state;
  private final AgentAwards agents;

  /** The ids of the decisions whose delivery is under way. */
  private final Set<String> underWay = ConcurrentHashMap.newKeySet();

  /**
   * @param tasks completes when this peer is ready
   */
  Delivery(CompletionStage<Tasks> tasks, PeerState state, AgentAwards agents) {
    this.agents = agents;
    this.tasks = tasks;
    this.state = state;
  }

  void register(String type, Decisions.Handler handler) {
    TypedHandler<Motion> confirmed =
        input -> {
          handler.handle(input.payload());
          return CompletableFuture.completedStage("confirmed");
        };
    tasks.thenAccept(
        ready -> ready.handle(KIND_PREFIX + type, InternalTasks.handler(Motion.class, confirmed)));
  }

  /**
   * Makes one attempt to deliver a decision, unless an attempt is already under way.
   *
   * @param onDone receives a human-readable note on the outcome, unless the attempt has to be
   *     repeated
   */
  void deliver(Motion motion, Consumer<String> onDone) {
    if (underWay.add(motion.id())) {
      tasks
          .thenCompose(
              ready -> isAssignment(motion) ? assign(ready, motion) : submit(ready, motion))
          .whenComplete((note, failure) -> {
            if (failure == null) {
              onDone.accept(note);
            } else if (!isTemporary(failure)) {
              onDone.accept(Failures.describe(failure));
            }
            underWay.remove(motion.id());
          });
    }
  }

  private static boolean isTemporary(Throwable failure) {
    return !(Failures.unwrap(failure) instanceof TasksException refusal)
        || refusal.code().isTemporary();
  }

  /** Returns the id of the task that has asked for a decision, or that the decision has become. */
  public static Optional<String> taskOf(Decision decision) {
    String note = decision.delivery().orElse(""); // ends with the id only if there is such a task
    return decision
        .motion()
        .task()
        .or(() -> Optional.of(taskId(decision.motion())).filter(note::endsWith));
  }

  private static String taskId(Motion motion) {
    return "decision:" + motion.id() + ":" + motion.proposedAtMillis();
  }

  private static CompletionStage<String> submit(Tasks ready, Motion motion) {
    Task task =
        InternalTasks.of(KIND_PREFIX + motion.type().orElseThrow(), motion)
            .id(taskId(motion))
            .retries(Task.MAX_RETRIES)
            .deadline(Instant.ofEpochMilli(motion.deadlineMillis()).plus(TASK_LIFETIME));
    return ready.enqueue(task).thenApply(submitted -> "submitted as task " + task.id());
  }

  // ---- assignments: carried out directly, because a delivery task might itself wait for a slot

  static boolean isAssignment(Motion motion) {
    return motion.type().equals(Optional.of(Decisions.TASK_ASSIGNMENT));
  }

  /** Returns why the body of an assignment is invalid; empty if it is valid. */
  Optional<String> objection(Motion motion) {
    try {
      Assignment assignment = Assignment.parse(motion.body());
      if (assignment.swarm().isEmpty()) { // an agent may still join before the approval
        peerOf(assignment);
      }
      return Optional.empty();
    } catch (InvalidTaskException e) {
      return Optional.of(e.getMessage());
    }
  }

  private CompletionStage<String> assign(Tasks ready, Motion motion) {
    Assignment assignment = Assignment.parse(motion.body());
    return assignment
        .swarm()
        .map(swarm -> agents.find(swarm, assignment.worker()))
        .orElse(CompletableFuture.completedStage(Optional.empty()))
        .thenCompose(agent ->
            agent.isPresent()
                ? assignToAgent(ready, assignment, agent.get())
                : assignToPeer(ready, assignment));
  }

  private CompletionStage<String> assignToAgent(
      Tasks ready, Assignment assignment, AgentAwards.Agent agent) {
    return agents
        .award(ready, assignment.task(), agent)
        .thenApply(task -> {
          if (task.status() == TaskStatus.QUEUED) {
            return "task '%s' was not awarded, because it is not ready: %s"
                .formatted(task.id(), task.why().orElse("it waits"));
          }
          return task.peer().equals(Optional.of(new PeerId(assignment.worker())))
              ? "task '%s' was awarded to the agent %s".formatted(task.id(), assignment.worker())
              : "task '%s' was not awarded, because it is %s already"
                  .formatted(task.id(), task.status().text());
        });
  }

  private CompletionStage<String> assignToPeer(Tasks ready, Assignment assignment) {
    PeerId peer = peerOf(assignment);
    return ready
        .assign(assignment.task(), peer)
        .thenApply(task ->
            task.peer().equals(Optional.of(peer))
                ? "task '%s' was awarded to %s".formatted(task.id(), peer)
                : "task '%s' no longer waited for a peer".formatted(task.id()));
  }

  private PeerId peerOf(Assignment assignment) {
    List<PeerId> found = state.directory().peersCalled(assignment.worker());
    if (found.size() != 1) {
      String noAgent =
          assignment
              .swarm()
              .map(", nor an agent with a lease in the swarm '%s'"::formatted)
              .orElse("");
      throw new InvalidTaskException(
          "'%.100s' is not the id or name of one peer%s; 'mesh peers' lists the peers"
              .formatted(assignment.worker(), noAgent));
    }
    return found.get(0);
  }
}
