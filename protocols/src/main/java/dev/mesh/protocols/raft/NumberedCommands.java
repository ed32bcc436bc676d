package dev.mesh.protocols.raft;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.ClientSessions.Verdict;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Keeps the copies of a command from taking effect, in a state machine that is held in memory. A
 * sender repeats a command until it has an answer, so a copy may be committed after the caller has
 * acted on that answer. A {@link Sender} numbers its commands, and this object keeps one of the
 * {@link ClientSessions} for each sender. Part of the replicated state. Not thread-safe.
 */
public final class NumberedCommands {
  /** The first byte of a numbered command. No command of the state machine may begin with it. */
  public static final int MARK = 0xFF;

  /** The answer to a command that is not applied now, and may have been applied before. */
  public static final Bytes FORGOTTEN = Bytes.EMPTY;

  private static final int MAX_SENDERS = 1024;
  private static final int MAX_ANSWERS = 4096;

  /** Numbers the commands of one process. Not thread-safe. */
  public static final class Sender {
    private final String id;
    private final TreeSet<Long> open = new TreeSet<>();
    private long next = 1;

    /**
     * @param id differs from the id of every other sender, also of an earlier one
     */
    public Sender(String id) {
      this.id = id;
    }

    /** Returns the number for a new command. Pass it to {@link #end} later. */
    public long begin() {
      open.add(next);
      return next++;
    }

    /** Returns the bytes to propose for one attempt. */
    public Bytes wrap(long number, Bytes command) {
      BinaryWriter out = new BinaryWriter(80 + command.length()).u8(MARK).text(id).i64(number);
      return out.i64(open.isEmpty() ? next : open.first()).bytes(command).done();
    }

    /** Ends a command that was answered or given up, so that the replicas can drop its answer. */
    public void end(long number) {
      open.remove(number);
    }
  }

  private record Numbered(String sender, long number, long endedBelow, Bytes command) {
    static Numbered readFrom(BinaryReader in) {
      in.u8();
      return new Numbered(in.text(), in.i64(), in.i64(), in.bytes());
    }
  }

  private final ClientSessions senders = new ClientSessions(MAX_SENDERS, MAX_ANSWERS);

  public static boolean isNumbered(Bytes command) {
    return !command.isEmpty() && (command.at(0) & 0xFF) == MARK;
  }

  /**
   * Applies a command unless it is a copy, and returns its first answer or {@link #FORGOTTEN}. A
   * command without a number is always applied.
   *
   * @param machine applies a command; its answers must not be empty
   * @param isKept says whether an answer is kept for copies. If not, a copy may be applied again
   */
  public Bytes apply(Bytes bytes, UnaryOperator<Bytes> machine, Predicate<Bytes> isKept) {
    if (!isNumbered(bytes)) {
      return machine.apply(bytes);
    }
    Numbered numbered = BinaryReader.readWhole(bytes, Numbered::readFrom);
    if (!senders.isOpen(numbered.sender())) {
      senders.open(numbered.sender());
      senders.changes(); // drops the list of changed rows, since snapshots have all rows
    }
    Verdict verdict = senders.check(numbered.sender(), numbered.number(), numbered.endedBelow());
    if (verdict instanceof Verdict.Answered known) {
      return known.answer();
    } else if (verdict instanceof Verdict.Expired) {
      return FORGOTTEN;
    }
    Bytes answer = machine.apply(numbered.command());
    if (isKept.test(answer)) {
      senders.answered(numbered.sender(), numbered.number(), answer);
    }
    return answer;
  }

  public Bytes toBytes() {
    Map<String, Bytes> rows = senders.rows();
    BinaryWriter out = new BinaryWriter(1024).i32(rows.size());
    rows.forEach((sender, row) -> out.text(sender).bytes(row));
    return out.done();
  }

  public static NumberedCommands fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    NumberedCommands commands = new NumberedCommands();
    for (int left = in.count(); left > 0; left--) {
      commands.senders.restore(in.text(), in.bytes());
    }
    in.end();
    return commands;
  }
}
