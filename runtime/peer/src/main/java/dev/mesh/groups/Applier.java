package dev.mesh.groups;

import dev.mesh.groups.calls.ClientRequests;
import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.persistence.Errors;
import dev.mesh.persistence.machine.RuleFaultException;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Applies committed entries to the state machine, in order and no faster than the machine can write
 * them. The core's log holds the waiting entries as well, so the queue costs only one reference for
 * each entry. Used by the {@link RaftReplica} alone.
 */
final class Applier {
  /** How long the entries of one group may keep the event loop from the other groups. */
  private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The pause after such a turn, in which the loop serves its sockets and timers. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final EventLoop loop = EventLoop.current();
  private final StateMachine machine;
  private final ClientRequests clients;
  private final Build build;
  private final Runnable onWritable;
  private final Deque<Entry> waiting = new ArrayDeque<>();
  private boolean paused;

  /** The term of the last entry that the machine has applied. */
  private long appliedTerm;

  /**
   * @param appliedTerm the term of the last entry that the machine had applied when it was opened
   * @param onWritable called on any thread when backpressure from the machine ends, or a pause;
   *     makes the replica call {@link #resume} on its own thread
   */
  Applier(
      StateMachine machine,
      ClientRequests clients,
      Build build,
      long appliedTerm,
      Runnable onWritable) {
    this.machine = machine;
    this.clients = clients;
    this.build = build;
    this.appliedTerm = appliedTerm;
    this.onWritable = onWritable;
  }

  /**
   * Applies these entries, as far as the machine can write them now, and for one turn at most.
   *
   * @return the index of the last entry that the machine has applied
   */
  long apply(List<Entry> entries) {
    waiting.addAll(entries);
    return drain();
  }

  /**
   * Continues to apply entries after backpressure or a pause has ended. Returns the same as {@link
   * #apply(List)}.
   */
  long resume() {
    paused = false;
    return drain();
  }

  /**
   * Forgets the waiting entries, because a snapshot that includes them is about to be installed.
   */
  void install(SnapshotMark mark) {
    waiting.clear();
    appliedTerm = mark.term();
  }

  long appliedTerm() {
    return appliedTerm;
  }

  private long drain() {
    long startNanos = System.nanoTime();
    while (!paused && !waiting.isEmpty()) {
      CompletionStage<Void> writable = machine.whenWritable();
      if (writable.toCompletableFuture().isDone()) {
        apply(waiting.poll());
        // Also after the last entry, because the next one may already be in the mailbox.
        if (System.nanoTime() - startNanos >= TURN_NANOS) {
          paused = true;
          loop.schedule(onWritable, PAUSE_NANOS); // a message would still be part of this turn
        }
      } else {
        paused = true;
        writable.whenComplete((done, failure) -> onWritable.run());
      }
    }
    return machine.appliedIndex();
  }

  private void apply(Entry entry) {
    if (entry.type() == EntryType.COMMANDS) {
      try {
        Errors.run(() -> clients.onApplied(entry.index(), entry.term(), applyCommands(entry)));
      } catch (RuntimeException e) { // of the machine, or of the leader service that follows it
        throw RuleFaultException.of(entry.index(), e);
      }
    } else {
      machine.advance(entry.index());
    }
    appliedTerm = entry.term();
  }

  private List<Bytes> applyCommands(Entry entry) {
    try {
      int level = CommandBatch.levelOf(entry.payload());
      if (level > build.maxLevel()) {
        throw new UnreadableCommandException(
            "it has feature level %d, and this build supports up to %d"
                .formatted(level, build.maxLevel()));
      }
      return machine.apply(entry.index(), level, CommandBatch.split(entry.payload()));
    } catch (UnreadableCommandException | MalformedException e) {
      throw new UnreadableCommandException(
          "it cannot read entry " + entry.index() + " (" + e.getMessage() + ")", e);
    }
  }
}
