package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.UnreadableCommandException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * A state machine that consists of several {@link MachinePart}s in one store. The first byte of a
 * command or query names the part it is for. The changes that a log entry makes to all parts are
 * written in one batch together with the entry's index.
 *
 * <p>A command for any part can be sent in a session, see {@link SessionedLog}. It is then applied
 * once, even if it is committed several times.
 */
public final class CompositeMachine extends StoredMachine {
  /** The format version of all stored values. */
  static final int FORMAT = 1;

  private static final int PART_SHIFT = 4;

  private final GroupStore store;
  private final Executor reads;
  private final MachinePart[] byNumber = new MachinePart[MachinePart.MAX_NUMBER + 1];
  private final List<MachinePart> parts;

  private CompositeMachine(GroupStore store, Executor reads, List<MachinePart> parts) {
    super(store);
    this.store = store;
    this.reads = reads;
    this.parts = new ArrayList<>(parts);
    this.parts.add(new SessionPart(store, this::applyInSession));
    for (MachinePart part : this.parts) {
      if (byNumber[part.number()] != null) {
        throw new IllegalArgumentException("two parts have the number " + part.number());
      }
      byNumber[part.number()] = part;
    }
  }

  /**
   * Opens the state of a group. The state of a new group is empty.
   *
   * @param reads the executor for queries, which read from disk
   * @param parts constructors of the parts; all parts share the given store. Part number 2 is
   *     reserved for sessions.
   */
  public static CompositeMachine open(
      Store store, GroupId group, Executor reads, List<Function<GroupStore, MachinePart>> parts) {
    GroupStore shared = GroupStore.open(store, group, FORMAT);
    return new CompositeMachine(
        shared, reads, parts.stream().map(part -> part.apply(shared)).toList());
  }

  @Override
  protected List<Bytes> applyAndCommit(long index, List<Bytes> commands) {
    GroupChanges changes = store.changes();
    List<Bytes> answers = new ArrayList<>(commands.size());
    for (Bytes command : commands) {
      answers.add(partOf(command).apply(command, changes));
    }
    for (MachinePart part : parts) {
      part.flush(changes);
    }
    long writeNumber = store.commit(index, changes);
    for (MachinePart part : parts) {
      part.onCommitted(writeNumber);
    }
    return answers;
  }

  @Override
  public CompletionStage<Bytes> query(Bytes query) {
    return store.barrier().thenApplyAsync(written -> partOf(query).answer(query), reads);
  }

  @Override
  public SnapshotWriter beginInstall() {
    return store.beginInstall(switched -> {
      parts.forEach(MachinePart::reset);
      return switched;
    });
  }

  /** Applies a command that arrived in a session. Sessions do not nest. */
  private Bytes applyInSession(Bytes command, GroupChanges changes) {
    MachinePart part = partOf(command);
    if (part instanceof SessionPart) {
      throw new UnreadableCommandException("a session command contains another session command");
    }
    return part.apply(command, changes);
  }

  private MachinePart partOf(Bytes message) {
    MachinePart part = message.isEmpty() ? null : byNumber[(message.at(0) & 0xFF) >> PART_SHIFT];
    if (part == null) {
      throw new UnreadableCommandException(
          "%s is for none of the parts %s of this build"
              .formatted(
                  message.isEmpty()
                      ? "an empty message"
                      : "a message with first byte " + message.at(0),
                  Arrays.toString(
                      parts.stream().mapToInt(MachinePart::number).sorted().toArray())));
    }
    return part;
  }
}
