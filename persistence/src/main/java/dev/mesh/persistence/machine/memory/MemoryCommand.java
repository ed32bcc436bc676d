package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;
import java.util.List;

/**
 * A change of the shared memory, answered with a {@link MemoryAnswer}. The commands are not
 * idempotent, so any command that may be retried is sent in a client session.
 *
 * <p>The encoding is one byte for the {@code MachinePart} number and the format version, one byte
 * for the kind of command, and then the fields in order. Names are UTF-8.
 */
public sealed interface MemoryCommand {
  /** The first byte of each command: machine part 1, format version 1. */
  int FORMAT = 0x11;

  /** An expected version: the key may have any version or not exist. */
  long ANY = -1;

  /** An expected version: the key must not exist. */
  long ABSENT = 0;

  /** An expiry time: the entry never expires. */
  long NEVER = 0;

  /** Writes kind and fields. */
  void writeTo(BinaryWriter out);

  /** Returns the approximate size in bytes. */
  int size();

  default Bytes encode() {
    BinaryWriter out = new BinaryWriter(size()).u8(FORMAT);
    writeTo(out);
    return out.done();
  }

  /**
   * Stores a value, if the key has the expected version and the memory stays within its limits.
   *
   * @param expected {@link #ANY}, {@link #ABSENT} or the version that the key must have
   * @param limits how much the memory of the group may hold; the limits do not apply to a put that
   *     adds neither a key nor bytes
   */
  record Put(
      String namespace,
      String key,
      long expected,
      Bytes value,
      Lifetime lifetime,
      MemoryLimits limits)
      implements MemoryCommand {
    static final int KIND = 4;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(namespace).text(key).i64(expected).bytes(value);
      lifetime.writeTo(out);
      limits.writeTo(out);
    }

    private static Put readFrom(BinaryReader in) {
      return new Put(
          in.text(),
          in.text(),
          in.i64(),
          in.bytes(),
          Lifetime.readFrom(in),
          MemoryLimits.readFrom(in));
    }

    @Override
    public int size() {
      return 128 + namespace.length() + key.length() + value.length();
    }
  }

  /**
   * Deletes a key.
   *
   * @param expected {@link #ANY} or the version that the key must have
   */
  record Delete(String namespace, String key, long expected) implements MemoryCommand {
    static final int KIND = 2;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(namespace).text(key).i64(expected);
    }

    @Override
    public int size() {
      return 64 + namespace.length() + key.length();
    }
  }

  /** Adds to a counter, which is a value in decimal digits. A missing key counts as 0. */
  record Add(String namespace, String key, long delta, MemoryLimits limits)
      implements MemoryCommand {
    static final int KIND = 1;

    @Override
    public void writeTo(BinaryWriter out) {
      limits.writeTo(out.u8(KIND).text(namespace).text(key).i64(delta));
    }

    @Override
    public int size() {
      return 64 + namespace.length() + key.length();
    }
  }

  /**
   * Deletes keys and then puts values, if all comparisons hold and the result stays within the
   * limits. No key may be changed twice. The values get consecutive versions.
   */
  record Transact(
      String namespace,
      List<Comparison> comparisons,
      List<String> deletions,
      List<Value> values,
      MemoryLimits limits)
      implements MemoryCommand {
    static final int KIND = 5;

    /** The version that a key must have, or {@link MemoryCommand#ABSENT}. */
    public record Comparison(String key, long version) {}

    /** The new value of a key. */
    public record Value(String key, Bytes bytes, Lifetime lifetime) {}

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(namespace);
      out.list(comparisons, (it, to) -> to.text(it.key).i64(it.version)).texts(deletions);
      out.list(values, (it, to) -> it.lifetime.writeTo(to.text(it.key).bytes(it.bytes)));
      limits.writeTo(out);
    }

    private static Transact readFrom(BinaryReader in) {
      return new Transact(
          in.text(),
          in.list(it -> new Comparison(it.text(), it.i64())),
          in.texts(),
          in.list(it -> new Value(it.text(), it.bytes(), Lifetime.readFrom(it))),
          MemoryLimits.readFrom(in));
    }

    @Override
    public int size() {
      return 256 + values.stream().mapToInt(it -> 64 + it.bytes.length()).sum();
    }
  }

  /**
   * Deletes entries of ended sessions. An entry stays if it is no longer bound to one of these
   * sessions.
   */
  record DropOrphans(List<String> sessions, List<Due> due) implements MemoryCommand {
    static final int KIND = 6;

    @Override
    public void writeTo(BinaryWriter out) {
      Due.writeAll(due, out.u8(KIND).texts(sessions));
    }

    @Override
    public int size() {
      return 64 * (1 + due.size());
    }
  }

  /**
   * Deletes entries that have expired. An entry stays if a write has extended its lifetime after
   * the list {@code due} was made.
   *
   * @param nowMillis the current time at the peer that sends the command; replicas read no clock
   */
  record Expire(long nowMillis, List<Due> due) implements MemoryCommand {
    static final int KIND = 3;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i64(nowMillis);
      Due.writeAll(due, out);
    }

    @Override
    public int size() {
      return 64 * (1 + due.size());
    }
  }

  /**
   * Deletes entries whose time to live has passed by the leader's monotonic clock, although their
   * expiry time has not come. An entry stays if a write has given it another lifetime.
   */
  record ExpireOutlived(List<StampedEntry> entries) implements MemoryCommand {
    static final int KIND = 7;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).list(entries, StampedEntry::writeTo);
    }

    @Override
    public int size() {
      return 64 * (1 + entries.size());
    }
  }

  /**
   * Makes all later revisions higher than {@code floor}, and drops the stored changes. This command
   * is used after a restore or a forget: no version repeats, and each resumed watch starts again.
   */
  record RaiseRevision(long floor) implements MemoryCommand {
    static final int KIND = 8;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i64(floor);
    }

    @Override
    public int size() {
      return 16;
    }
  }

  /** An entry whose lifetime may be over. */
  record Due(String namespace, String key) {
    static void writeAll(List<Due> all, BinaryWriter out) {
      out.list(all, (due, to) -> to.text(due.namespace).text(due.key));
    }

    static List<Due> readAll(BinaryReader in) {
      return in.list(it -> new Due(it.text(), it.text()));
    }
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedException if bytes are missing or left over
   * @throws UnreadableCommandException if this build does not know the format or kind
   */
  static MemoryCommand decode(Bytes command) {
    BinaryReader in = new BinaryReader(command);
    int format = in.u8();
    if (format != FORMAT) {
      throw unknown("format " + format);
    }
    MemoryCommand decoded = decode(in.u8(), in);
    in.end();
    return decoded;
  }

  private static MemoryCommand decode(int kind, BinaryReader in) {
    return switch (kind) {
      case Put.KIND -> Put.readFrom(in);
      case Delete.KIND -> new Delete(in.text(), in.text(), in.i64());
      case Expire.KIND -> new Expire(in.i64(), Due.readAll(in));
      case Add.KIND -> new Add(in.text(), in.text(), in.i64(), MemoryLimits.readFrom(in));
      case Transact.KIND -> Transact.readFrom(in);
      case DropOrphans.KIND -> new DropOrphans(in.texts(), Due.readAll(in));
      case ExpireOutlived.KIND -> new ExpireOutlived(in.list(StampedEntry::readFrom));
      case RaiseRevision.KIND -> new RaiseRevision(in.i64());
      default -> throw unknown("kind " + kind);
    };
  }

  private static UnreadableCommandException unknown(String what) {
    return new UnreadableCommandException("a command of the shared memory has the unknown " + what);
  }
}
