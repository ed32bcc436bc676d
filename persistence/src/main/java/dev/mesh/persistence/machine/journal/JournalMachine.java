package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.MachinePart;
import dev.mesh.persistence.machine.NameTooLongException;
import dev.mesh.persistence.machine.WriteBackCache;
import dev.mesh.persistence.machine.journal.JournalAnswer.Status;
import dev.mesh.protocols.Bytes;
import java.util.List;

/**
 * Applies the commands of the journal, which holds the events, snapshots and durable states of one
 * group's persistent actors.
 *
 * <ul>
 *   <li>Which writer is fenced: {@link #claim}.
 *   <li>When events are accepted: {@link #append}.
 *   <li>When a durable state is replaced: {@link #replaceState}.
 *   <li>How a snapshot is saved in parts: {@link #saveSnapshotPart}.
 *   <li>Where events and snapshots are stored: {@link JournalKeys}.
 *   <li>How replays and queries are answered: {@link JournalQueries}.
 * </ul>
 */
public final class JournalMachine implements MachinePart {
  /**
   * The number of this {@link MachinePart}: the high four bits of the first byte of its commands,
   * queries and keys.
   */
  private static final int NUMBER = 0;

  /** The maximum number of cached {@link ActorState}s, about 300 bytes each. */
  private static final int CACHED_ACTORS = 100_000;

  private static final JournalAnswer DAMAGED = new JournalAnswer(Status.DAMAGED, 0, 0, 0);

  private final ActorStates actors;
  private final CommitOrder order;
  private final JournalQueries queries;

  /** The rows of the complete snapshots, which say how many parts there are to delete. */
  private final WriteBackCache snapshots;

  /** Opens the journal in {@code store}. The journal of a new group is empty. */
  public JournalMachine(GroupStore store) {
    this(store, CACHED_ACTORS);
  }

  JournalMachine(GroupStore store, int cachedActors) {
    this.actors = new ActorStates(store, cachedActors);
    this.order = new CommitOrder(store);
    this.queries = new JournalQueries(store);
    this.snapshots = new WriteBackCache(store);
  }

  @Override
  public int number() {
    return NUMBER;
  }

  @Override
  public Bytes apply(Bytes command, GroupChanges changes) {
    try {
      return apply(JournalCommand.decode(command), changes).encode();
    } catch (NameTooLongException e) {
      return DAMAGED.encode();
    }
  }

  @Override
  public void flush(GroupChanges changes) {
    actors.flush(changes);
    order.flush(changes);
  }

  @Override
  public void onCommitted(long writeNumber) {
    actors.onCommitted(writeNumber);
    order.onCommitted(writeNumber);
    snapshots.onCommitted(writeNumber);
  }

  @Override
  public Bytes answer(Bytes query) {
    return queries.answer(query);
  }

  @Override
  public void reset() {
    actors.reset();
    order.reset();
    snapshots.reset();
  }

  private JournalAnswer apply(JournalCommand command, GroupChanges changes) {
    if (command instanceof JournalCommand.Append it && it.events().isEmpty()) {
      return DAMAGED;
    }
    if (command instanceof JournalCommand.RaiseNumbers it) {
      order.raise(it.floor(), changes);
      return new JournalAnswer(Status.DONE, 0, 0, 0);
    }
    if (command instanceof JournalCommand.ReplaceState it) {
      ActorState state = actors.get(StateNames.stored(it.persistenceId()));
      return state.answer(replaceState(it, state, changes));
    }
    ActorState actor = actors.get(command.persistenceId());
    return switch (command) {
      case JournalCommand.Claim it -> actor.answer(claim(it, actor));
      case JournalCommand.Append it -> actor.answer(append(it, actor, changes));
      case JournalCommand.DeleteTo it -> actor.answer(deleteTo(it, actor, changes));
      case JournalCommand.SaveSnapshotPart it -> actor.answer(saveSnapshotPart(it, actor, changes));
      case JournalCommand.DeleteSnapshots it -> actor.answer(deleteSnapshots(it, actor, changes));
      default -> throw new IllegalStateException("no rule for " + command);
    };
  }

  /**
   * Begins the next epoch, unless another claim has come first. Commands that carry an earlier
   * epoch are fenced from now on.
   */
  private Status claim(JournalCommand.Claim claim, ActorState actor) {
    if (claim.nonce().equals(actor.nonce)) {
      return Status.DONE;
    }
    boolean isLate =
        claim.seenEpoch() == JournalCommand.Claim.ANY_EPOCH
            ? claim.nonce().equals(actor.previousNonce)
            : claim.seenEpoch() != actor.epoch;
    if (isLate) {
      return Status.FENCED;
    }
    actor.epoch++;
    actor.previousNonce = actor.nonce;
    actor.nonce = claim.nonce();
    actor.writer = "";
    actors.markChanged(claim.persistenceId());
    return Status.DONE;
  }

  /**
   * Appends events that directly follow the last stored event. The first append of an epoch decides
   * which actor incarnation may write in that epoch. A repetition of the last append changes
   * nothing.
   */
  private Status append(JournalCommand.Append append, ActorState actor, GroupChanges changes) {
    boolean hasWriter = !actor.writer.isEmpty();
    if (append.epoch() != actor.epoch || (hasWriter && !append.writer().equals(actor.writer))) {
      return Status.FENCED;
    }
    if (JournalCommand.Append.checksumOf(append.events()) != append.checksum()) {
      return Status.DAMAGED;
    }
    if (append.firstSeqNr() > actor.highestSeqNr + 1) {
      return Status.GAP;
    }
    long last = append.firstSeqNr() + append.events().size() - 1;
    if (append.firstSeqNr() <= actor.highestSeqNr) {
      boolean repeated =
          hasWriter
              && append.firstSeqNr() == actor.lastFirstSeqNr
              && last == actor.highestSeqNr
              && append.checksum() == actor.lastChecksum;
      return repeated ? Status.DONE : Status.CONFLICT;
    }
    append.tags().forEach(tag -> EventTag.checkedLength(tag.name()));
    String id = append.persistenceId();
    long seqNr = append.firstSeqNr();
    for (Bytes event : append.events()) {
      changes.put(JournalKeys.event(id, seqNr++), event);
    }
    order.append(id, append.firstSeqNr(), append.events().size(), append.tags(), changes);
    actor.writer = append.writer();
    actor.highestSeqNr = last;
    actor.lastFirstSeqNr = append.firstSeqNr();
    actor.lastChecksum = append.checksum();
    actors.markChanged(id);
    return Status.DONE;
  }

  /**
   * Stores the next revision of a durable state, and deletes the previous revision. The check of
   * the revision keeps two writers apart, so states need no epochs. A repetition of one of the last
   * two writes changes nothing.
   */
  private Status replaceState(
      JournalCommand.ReplaceState replace, ActorState state, GroupChanges changes) {
    if (replace.nonce().equals(state.nonce) || replace.nonce().equals(state.previousNonce)) {
      return Status.DONE;
    }
    long previous = state.highestSeqNr;
    if (replace.revision() != previous + 1) {
      return replace.revision() <= previous ? Status.CONFLICT : Status.GAP;
    }
    String id = StateNames.stored(replace.persistenceId());
    List<EventTag> tags =
        replace
            .tag()
            .map(JournalMachine::tagsOfState)
            .orElseGet(() -> previous == 0 ? List.of() : order.tagsOf(id, previous));
    if (previous > 0) {
      changes.delete(JournalKeys.event(id, previous));
      state.firstRun = order.delete(id, previous, previous, changes);
    }
    changes.put(JournalKeys.event(id, replace.revision()), replace.row());
    order.append(id, replace.revision(), 1, tags, changes);
    state.deletedTo = previous;
    state.highestSeqNr = replace.revision();
    state.previousNonce = state.nonce;
    state.nonce = replace.nonce();
    actors.markChanged(id);
    return Status.DONE;
  }

  private static List<EventTag> tagsOfState(String tag) {
    String stored = StateNames.stored(tag);
    EventTag.checkedLength(stored);
    return tag.isEmpty() ? List.of() : List.of(new EventTag(0, stored));
  }

  private Status deleteTo(JournalCommand.DeleteTo delete, ActorState actor, GroupChanges changes) {
    String id = delete.persistenceId();
    if (delete.epoch() != actor.epoch) {
      return Status.FENCED;
    }
    long to = Math.min(delete.toSeqNr(), actor.highestSeqNr);
    if (to > actor.deletedTo) {
      changes.deleteNumbered(actor.deletedTo + 1, to + 1, seqNr -> JournalKeys.event(id, seqNr));
      actor.deletedTo = to;
      actors.markChanged(id);
    }
    if (actor.firstRun <= to) {
      actor.firstRun = order.delete(id, actor.firstRun, to, changes);
      actors.markChanged(id);
    }
    return Status.DONE;
  }

  /**
   * Stores the next part of a snapshot. The snapshot becomes visible with its last part. Part 0 of
   * a new snapshot deletes the actor's unfinished snapshot, if there is one.
   */
  private Status saveSnapshotPart(
      JournalCommand.SaveSnapshotPart save, ActorState actor, GroupChanges changes) {
    String id = save.persistenceId();
    if (save.epoch() != actor.epoch) {
      return Status.FENCED;
    }
    if (JournalCommand.SaveSnapshotPart.checksumOf(save.bytes()) != save.checksum()) {
      return Status.DAMAGED;
    }
    if (!save.key().equals(actor.save)) {
      if (save.part() != 0) {
        return Status.GAP;
      }
      beginSave(save, actor, changes);
    }
    if (save.part() != actor.nextPart) {
      return save.part() < actor.nextPart ? Status.DONE : Status.GAP;
    }
    changes.put(JournalKeys.part(id, save.key(), save.part()), save.bytes());
    actor.nextPart++;
    if (actor.nextPart == actor.parts) {
      endSave(save, changes);
    }
    actors.markChanged(id);
    return Status.DONE;
  }

  private static void beginSave(
      JournalCommand.SaveSnapshotPart save, ActorState actor, GroupChanges changes) {
    if (actor.nextPart < actor.parts) {
      deleteParts(save.persistenceId(), actor.save, actor.parts, changes);
    }
    actor.save = save.key();
    actor.nextPart = 0;
    actor.parts = save.of();
  }

  /** Makes the snapshot visible and deletes any other snapshot with the same sequence number. */
  private void endSave(JournalCommand.SaveSnapshotPart save, GroupChanges changes) {
    String id = save.persistenceId();
    long seqNr = save.key().seqNr();
    for (Bytes row :
        snapshots.keysIn(
            JournalKeys.snapshotsFrom(id, seqNr), JournalKeys.snapshotsFrom(id, seqNr + 1))) {
      SnapshotKey other = JournalKeys.keyOfSnapshot(row.toArray());
      if (!other.equals(save.key())) {
        deleteSnapshot(id, other, changes);
      }
    }
    snapshots.put(
        JournalKeys.snapshot(id, save.key()),
        new StoredSnapshot(save.timestamp(), save.of()).encode(),
        changes);
  }

  private Status deleteSnapshots(
      JournalCommand.DeleteSnapshots delete, ActorState actor, GroupChanges changes) {
    if (delete.epoch() != actor.epoch) {
      return Status.FENCED;
    }
    for (SnapshotKey key : delete.keys()) {
      deleteSnapshot(delete.persistenceId(), key, changes);
      if (key.equals(actor.save) && actor.nextPart < actor.parts) {
        deleteParts(delete.persistenceId(), key, actor.parts, changes);
      }
    }
    return Status.DONE;
  }

  /** Deletes a complete snapshot, if it exists. */
  private void deleteSnapshot(String id, SnapshotKey key, GroupChanges changes) {
    byte[] row = JournalKeys.snapshot(id, key);
    Bytes stored = snapshots.get(row);
    if (stored != null) {
      snapshots.delete(row, changes);
      deleteParts(id, key, StoredSnapshot.decode(stored).parts(), changes);
    }
  }

  private static void deleteParts(String id, SnapshotKey key, int parts, GroupChanges changes) {
    changes.deleteNumbered(0, parts, part -> JournalKeys.part(id, key, (int) part));
  }
}
