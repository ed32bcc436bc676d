package dev.mesh.persistence.machine;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The state that a Raft group replicates. Commands change the state, one log entry after the other.
 * A machine is deterministic: the same commands in the same order give the same state and the same
 * answers at every replica. Therefore a machine reads no clock, uses no random numbers and looks at
 * nothing but its own state. It does not depend on its JVM either: it formats only with {@code %s},
 * and its maps and sets are linked or sorted. {@code ReplicatedStateTest} has the whole list.
 *
 * <p><b>Durability.</b> An entry's changes and the entry's index are written in one batch. The
 * machine queues this batch but does not wait for it. If a crash loses the batch, the replica
 * applies the entry again from the group's log. The entry is still in that log: all writes go
 * through the same write-ahead log, so the crash also loses any later compaction of the group's
 * log.
 *
 * <p><b>Threads.</b> Only the group's actor calls a machine. The returned stages complete on other
 * threads. No call waits for the disk to sync.
 *
 * <p><b>Failure.</b> A machine that cannot read a command in full (an unknown kind, field or
 * constant, or bytes after the last field) throws {@link UnreadableCommandException} or {@link
 * MalformedException}. It never answers such a command, because a replica of another build may
 * apply the command. A command that is readable but wrong gets a refusal, so that no client can
 * stop a group. A machine that cannot store its changes throws {@link IllegalStateException}. Any
 * other exception of {@link #apply} is a fault of the program, see {@link RuleFaultException}.
 * After any exception, the machine applies and stores nothing more, and the replica must stop.
 */
public interface StateMachine {
  /**
   * Returns the index of the last applied entry, or 0 if there is none. At start this is the last
   * entry whose changes are stored.
   */
  long appliedIndex();

  /**
   * Returns the index of the last entry whose effect survives a crash. The log may be compacted up
   * to this entry. The value never decreases. It equals {@link #appliedIndex} unless the machine
   * stores its state only now and then.
   */
  default long storedIndex() {
    return appliedIndex();
  }

  /**
   * Asks the machine to store its state, because the log has become long. This matters only to a
   * machine that does not store every change. Does nothing if the machine is already storing its
   * state. May be called often.
   *
   * @param isUrgent whether the group will soon have to refuse commands unless the state is stored
   */
  default void requestSnapshot(boolean isUrgent) {}

  /**
   * Returns the metadata that {@link SnapshotWriter#finish} stored with the present state. Empty if
   * the state does not come from a snapshot.
   */
  Bytes snapshotMetadata();

  /**
   * Applies the commands of one entry, in order.
   *
   * @param index must be {@link #appliedIndex} plus 1
   * @return one answer for each command, in the same order
   */
  List<Bytes> apply(long index, List<Bytes> commands);

  /**
   * Applies the commands of one entry by the rules of a feature level. A machine with a command or
   * rule of a later level overrides this method, and refuses that command below its level.
   *
   * @param level the level that the leader has written into the entry, so the same at all replicas.
   *     Just after a raise, a new leader may still write the level before; a machine whose rule
   *     must not switch back keeps the highest level in its state
   */
  default List<Bytes> apply(long index, int level, List<Bytes> commands) {
    return apply(index, commands);
  }

  /** Applies an entry without commands. */
  void advance(long index);

  /**
   * Completes when there is room for the changes of another entry. Wait for this stage before
   * calling {@link #apply}; otherwise changes pile up in memory.
   */
  CompletionStage<Void> whenWritable();

  /**
   * Answers a query from this replica's state, which contains everything that was applied before
   * the call. Answers are bounded: larger results are read page by page.
   */
  CompletionStage<Bytes> query(Bytes query);

  /**
   * Opens a frozen view of the stored state, to send it to another replica. The view can be older
   * than {@link #appliedIndex} and even older than the start of the log; in that case close it and
   * try again.
   */
  SnapshotReader openSnapshot();

  /**
   * Begins to install a snapshot from another replica. Cancels any unfinished installation. The
   * present state stays until {@link SnapshotWriter#finish}.
   */
  SnapshotWriter beginInstall();
}
