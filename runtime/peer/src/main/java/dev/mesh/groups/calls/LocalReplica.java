package dev.mesh.groups.calls;

import static dev.mesh.persistence.ReplicatedLogException.Reason.OVERLOADED;

import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.protocols.Bytes;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The fast path from callers to a replica in the same JVM, used while the replica leads. Commands
 * gather in a queue, and the replica wakes up once for all of them. Thread-safe.
 *
 * <p>The commands without an answer are bounded in number and bytes; more are refused. If the
 * replica steps down or stops, its commands go to the group's {@link GroupRouter}.
 */
public final class LocalReplica {
  private final CallSettings settings;
  private final Consumer<LocalCall> router;
  private final Queue<LocalCall> queue = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean wakeUpSent = new AtomicBoolean();
  private final AtomicInteger unanswered = new AtomicInteger();
  private final AtomicLong unansweredBytes = new AtomicLong();
  private volatile Runnable wakeUp = () -> {};
  private volatile boolean leader;

  /**
   * @param router sends a call to another replica
   */
  public LocalReplica(CallSettings settings, Consumer<LocalCall> router) {
    this.settings = settings;
    this.router = router;
  }

  /** Returns whether the replica last reported that it leads. */
  public boolean isLeader() {
    return leader;
  }

  /** Queues a command for the replica. */
  public void propose(LocalCall command) {
    int calls = unanswered.incrementAndGet();
    long bytes = unansweredBytes.addAndGet(command.bytes.length());
    if (calls > settings.maxPending() || bytes > settings.maxPendingBytes()) {
      refuse(
          command,
          "%d calls with %d bytes wait for the Raft group already; try again later"
              .formatted(calls - 1, bytes - command.bytes.length()));
      return;
    }
    queue.add(command);
    if (!wakeUpSent.get() && wakeUpSent.compareAndSet(false, true)) {
      wakeUp.run();
    }
  }

  // The following methods are for the replica's actor.

  /**
   * Opens the queue.
   *
   * @param wakeUp makes the actor call {@link #drain} soon
   */
  public void open(Runnable wakeUp) {
    this.wakeUp = wakeUp;
  }

  public void setLeader(boolean isLeader) {
    leader = isLeader;
  }

  /** Passes all queued commands to {@code taker}. */
  public void drain(Consumer<LocalCall> taker) {
    wakeUpSent.set(false);
    for (LocalCall next; (next = queue.poll()) != null; ) {
      taker.accept(next);
    }
  }

  void answer(LocalCall command, long index, Bytes answer) {
    release(command);
    command.complete(new Applied(index, answer));
  }

  void refuse(LocalCall command, String why) {
    release(command);
    command.attemptRefused();
    command.fail(OVERLOADED, why);
  }

  /** Sends a command to the router, because this replica has not proposed it. */
  public void reroute(LocalCall command) {
    release(command);
    command.attemptRefused();
    router.accept(command);
  }

  /**
   * Gives up a command that may or may not be committed, because this replica does not lead any
   * more. The router proposes it again, if the caller allows that.
   */
  void abandon(LocalCall command) {
    release(command);
    command.attemptLost();
    if (command.kind == LocalCall.Kind.PROPOSE_ONCE) {
      command.giveUp("the Raft group's leader has changed");
    } else {
      router.accept(command);
    }
  }

  /** Closes the queue: waiting and later commands go to the router. */
  public void close() {
    leader = false;
    wakeUp = () -> drain(this::reroute);
    wakeUp.run();
  }

  /** Stops counting the command towards the limits on unanswered commands. */
  void release(LocalCall command) {
    unanswered.decrementAndGet();
    unansweredBytes.addAndGet(-command.bytes.length());
  }
}
