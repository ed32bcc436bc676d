package dev.mesh.pekko;

import dev.mesh.Mesh;
import dev.mesh.decision.Proposal;
import dev.mesh.events.MeshEvents;
import dev.mesh.persistence.Extensions;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TypedTask;
import java.time.Duration;
import java.util.Objects;
import org.apache.pekko.Done;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.pattern.StatusReply;

/**
 * The actor that answers typed messages for a peer, and its protocol.
 *
 * <pre>{@code
 * MeshActor.get(system).ref().tell(
 *     new MeshActor.Publish("feature/dark-mode", Bytes.utf8("on"), system.ignoreRef()));
 * }</pre>
 *
 * <p>Each request gets one reply, in any order. An error has the exception of the service that was
 * called. Like the messages of Pekko's {@code Replicator}, these messages are local: each actor
 * talks to the peer in its own actor system.
 */
public final class MeshActor implements Extension {
  private static final ExtensionId<MeshActor> ID = Extensions.typed(MeshActor::new);
  private static final int MAX_OPEN_REQUESTS = 10_000;
  private static final int MAX_SUBSCRIBERS = 10_000;

  private final ActorRef<Command> ref;

  private MeshActor(ActorSystem<?> system) {
    ref =
        system.systemActorOf(
            MeshBehavior.create(Mesh.get(system), MAX_OPEN_REQUESTS, MAX_SUBSCRIBERS),
            "mesh-actor",
            Props.empty());
  }

  /** Returns the extension. If the system is no peer yet, this blocks like {@link Mesh#get}. */
  public static MeshActor get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Returns the actor, which lives as long as its actor system. */
  public ActorRef<Command> ref() {
    return ref;
  }

  /** A message to the actor. Later releases may add messages. */
  public sealed interface Command extends NoSerializationVerificationNeeded {}

  /** Submits a task. The reply has the task's id, and comes when a majority has stored the task. */
  public record Submit(TypedTask<?> task, ActorRef<StatusReply<String>> replyTo)
      implements Command {
    public Submit {
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /**
   * Waits for the end of a task. If the task is still open after {@code timeout}, the reply is a
   * {@link java.util.concurrent.TimeoutException}.
   */
  public record Await<R>(
      Kind<?, R> kind, String id, Duration timeout, ActorRef<StatusReply<TaskOutcome<R>>> replyTo)
      implements Command {
    public Await {
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /** Puts a proposal to the vote. */
  public record Propose(Proposal proposal, ActorRef<StatusReply<Decision>> replyTo)
      implements Command {
    public Propose {
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /** Casts the vote of this peer. */
  public record Vote(String id, boolean approve, ActorRef<StatusReply<Decision>> replyTo)
      implements Command {
    public Vote {
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /** Casts the vote of a named voter. */
  public record VoteAs(
      String id, String voter, boolean approve, ActorRef<StatusReply<Decision>> replyTo)
      implements Command {
    public VoteAs {
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /** Waits for the outcome of a decision. After {@code timeout}, the reply is the open decision. */
  public record AwaitDecision(String id, Duration timeout, ActorRef<StatusReply<Decision>> replyTo)
      implements Command {
    public AwaitDecision {
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /** Publishes a value by gossip. The reply comes when this peer holds the value. */
  public record Publish(String key, Bytes value, ActorRef<StatusReply<Done>> replyTo)
      implements Command {
    public Publish {
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /**
   * Sends this peer's future events to an actor, until that actor stops. The subscriber must {@link
   * Acknowledge} each batch. A repeated request keeps the subscriber's position, and counts as an
   * acknowledgement, so a restarted actor goes on.
   */
  public record Subscribe(
      ActorRef<MeshEvents.Batch> subscriber, ActorRef<StatusReply<Done>> replyTo)
      implements Command {
    public Subscribe {
      Objects.requireNonNull(subscriber, "subscriber");
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /** Ends a subscription, if there is one. No batch is sent after the reply. */
  public record Unsubscribe(
      ActorRef<MeshEvents.Batch> subscriber, ActorRef<StatusReply<Done>> replyTo)
      implements Command {
    public Unsubscribe {
      Objects.requireNonNull(subscriber, "subscriber");
      Objects.requireNonNull(replyTo, "replyTo");
    }
  }

  /** Says that a subscriber is ready for its next batch. */
  public record Acknowledge(ActorRef<MeshEvents.Batch> subscriber) implements Command {}
}
