package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.MachinePart;
import dev.mesh.persistence.machine.memory.Lifetime;
import dev.mesh.persistence.machine.memory.MemoryAnswer;
import dev.mesh.persistence.machine.memory.MemoryCommand;
import dev.mesh.persistence.machine.memory.MemoryEntry;
import dev.mesh.persistence.machine.memory.MemoryImport;
import dev.mesh.persistence.machine.memory.MemoryLimits;
import dev.mesh.persistence.machine.memory.MemoryMachine;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * The shared memory of format 2: converts its rows, and applies its commands to today's {@link
 * MemoryMachine}. Each command has exactly the effect that it had in the old mesh, so every key
 * gets the version that its writer was told.
 */
final class OldMemory implements MachinePart {
  static final byte ENTRY = 0x11;
  private static final byte CHANGE = 0x13;
  private static final byte TOTALS = 0x14;

  private static final int PUT_WITHOUT_LIMITS = 1;
  private static final int DELETE = 2;
  private static final int EXPIRE = 3;
  private static final int PUT = 4;

  private final MemoryMachine memory;

  OldMemory(GroupStore store) {
    this.memory = new MemoryMachine(store);
  }

  /** Converts the stored values, and the latest changes from which a watcher can continue. */
  static void copy(OldReplica from, GroupWriter to) {
    MemoryImport memory = new MemoryImport();
    from.scan(
        new byte[] {ENTRY},
        (key, row) -> {
          BinaryReader in = new BinaryReader(row);
          long version = in.i64();
          Lifetime lifetime = Lifetime.until(in.i64());
          MemoryEntry entry = new MemoryEntry(version, in.bytes(), lifetime);
          memory.add(Rows.nameIn(key), keyIn(key), entry, to.changes(key.length + row.length()));
        });
    from.scan(new byte[] {CHANGE}, to::put);
    from.get(new byte[] {TOTALS})
        .ifPresent(totals -> memory.finish(new BinaryReader(totals).i64(), to.changes(0)));
  }

  /** Reads the user's key from the key of an {@link #ENTRY} row. */
  static String keyIn(byte[] row) {
    int from = Rows.afterName(row);
    return new String(row, from, row.length - from, UTF_8);
  }

  @Override
  public Bytes apply(Bytes command, GroupChanges changes) {
    BinaryReader in = new BinaryReader(command);
    in.u8(); // part and format
    int kind = in.u8();
    MemoryCommand today =
        switch (kind) {
          case PUT, PUT_WITHOUT_LIMITS -> readPut(in, kind == PUT);
          case DELETE -> new MemoryCommand.Delete(in.text(), in.text(), in.i64());
          case EXPIRE -> readExpire(in, changes);
          default ->
              throw new IllegalStateException(
                  "a command of the shared memory has the unknown kind " + kind);
        };
    in.end();
    return memory.apply(today.encode(), changes);
  }

  private static MemoryCommand readPut(BinaryReader in, boolean hasLimits) {
    String namespace = in.text();
    String key = in.text();
    long expected = in.i64();
    Lifetime lifetime = Lifetime.until(in.i64());
    Bytes value = in.bytes();
    MemoryLimits limits =
        hasLimits
            ? new MemoryLimits(in.i64(), in.i64())
            : new MemoryLimits(Long.MAX_VALUE, Long.MAX_VALUE);
    return new MemoryCommand.Put(namespace, key, expected, value, lifetime, limits);
  }

  /** Reads an expiry. The old command spares a key that no longer has the version it names. */
  private MemoryCommand readExpire(BinaryReader in, GroupChanges changes) {
    long nowMillis = in.i64();
    List<MemoryCommand.Due> due = new ArrayList<>();
    for (int left = in.count(); left > 0; left--) {
      MemoryCommand.Due entry = new MemoryCommand.Due(in.text(), in.text());
      if (in.i64() == versionOf(entry, changes)) {
        due.add(entry);
      }
    }
    return new MemoryCommand.Expire(nowMillis, due);
  }

  /** Learns a key's version from the refusal of a deletion that expects an impossible version. */
  private long versionOf(MemoryCommand.Due entry, GroupChanges changes) {
    MemoryCommand probe = new MemoryCommand.Delete(entry.namespace(), entry.key(), Long.MAX_VALUE);
    return MemoryAnswer.decode(memory.apply(probe.encode(), changes)).number();
  }

  @Override
  public int number() {
    return memory.number();
  }

  @Override
  public void flush(GroupChanges changes) {
    memory.flush(changes);
  }

  @Override
  public void onCommitted(long writeNumber) {
    memory.onCommitted(writeNumber);
  }

  @Override
  public Bytes answer(Bytes query) {
    return memory.answer(query);
  }

  @Override
  public void reset() {
    memory.reset();
  }
}
