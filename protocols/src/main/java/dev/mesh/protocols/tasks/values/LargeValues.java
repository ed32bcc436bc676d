package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The large values of a ledger. Each is stored once, and counts once for each {@link Account} that
 * uses it. Only the leader's change deletes a value without users, so the leader knows which
 * references it may accept. Times are by the steady clock.
 */
public final class LargeValues {
  /** How long an uploaded value waits for its task. */
  public static final long UPLOAD_MILLIS = 600_000;

  /**
   * How long it stays once a task has used it, because a second caller may have uploaded the same
   * value.
   */
  private static final long REUSE_MILLIS = 60_000;

  /** The row of a value. */
  private static final class ValueInfo {
    /** One bit for each stored piece. */
    long pieces;

    long keptUntil;

    /** Who pays for a value that no task has used since its upload. */
    Optional<Account> uploader = Optional.empty();

    final Map<Account, Integer> users = new LinkedHashMap<>();

    Stream<Account> payers() {
      return Stream.concat(uploader.stream(), users.keySet().stream());
    }

    Bytes toBytes() {
      return new BinaryWriter(64)
          .i64(pieces)
          .i64(keptUntil)
          .optional(uploader, Account::writeTo)
          .list(users.entrySet(), (it, to) -> it.getKey().writeTo(to).i32(it.getValue()))
          .done();
    }

    static ValueInfo fromBytes(Bytes row) {
      BinaryReader in = new BinaryReader(row);
      ValueInfo info = new ValueInfo();
      info.pieces = in.i64();
      info.keptUntil = in.i64();
      info.uploader = in.optional(Account::readFrom);
      for (int left = in.count(); left > 0; left--) {
        info.users.put(Account.readFrom(in), in.i32());
      }
      return info;
    }
  }

  private final BufferedRows rows;
  private final Space space;
  private final LongSupplier now;
  private boolean mayHaveRows;

  public LargeValues(BufferedRows rows, Space space, LongSupplier now) {
    this.rows = rows;
    this.space = space;
    this.now = now;
    this.mayHaveRows = !rows.first(Table.VALUES.key(), 1).isEmpty();
  }

  /** Returns the refusal of a reference to a value that the ledger does not have. */
  public static String whyMissing(LargeValue value) {
    return "the mesh does not have the large value %s; upload it for this task, and use it within %s minutes"
        .formatted(value.name(), UPLOAD_MILLIS / 60_000);
  }

  private static Key keyOf(LargeValue value) {
    return Table.VALUES.key().endingIn(value.name());
  }

  private static Key pieceKey(LargeValue value, int index) {
    return Table.PIECES.key().plus(value.name()).plus(index);
  }

  private static Key endKey(LargeValue value, ValueInfo info) {
    return Table.VALUE_ENDS.key().plus(info.keptUntil).endingIn(value.name());
  }

  // ---- reading

  /** Returns false if the ledger has no large value for sure. */
  public boolean mayHaveAny() {
    return mayHaveRows;
  }

  private Optional<ValueInfo> find(LargeValue value) {
    return rows.get(keyOf(value)).map(ValueInfo::fromBytes);
  }

  /** Returns whether an account pays for a value already. */
  public boolean countsFor(LargeValue value, Account account) {
    return find(value).stream().flatMap(ValueInfo::payers).anyMatch(account::equals);
  }

  public boolean isWhole(LargeValue value) {
    return find(value).filter(it -> Long.bitCount(it.pieces) == value.pieces()).isPresent();
  }

  /** Returns the read of a piece, which any thread may run. */
  public Supplier<Optional<Bytes>> piece(LargeValue value, int index) {
    Key key = pieceKey(value, index);
    Optional<Bytes> buffered = rows.getBuffered(key);
    boolean isKnown = find(value).isPresent();
    return () -> isKnown ? buffered.or(() -> rows.stored().get(key)) : Optional.empty();
  }

  public int users(LargeValue value, Account account) {
    return find(value).map(it -> it.users.get(account)).orElse(0);
  }

  /** Returns the first values that may be deleted at a time. */
  public List<LargeValue> unused(long time, int limit) {
    Key table = Table.VALUE_ENDS.key();
    return rows.first(table, table.plus(time + 1), mayHaveRows ? limit : 0).stream()
        .map(it -> LargeValue.named(it.key().endingAfter(table, 1)).orElseThrow())
        .toList();
  }

  /** Visits each value with each account that pays for it. This reads the whole table. */
  public void forEach(BiConsumer<LargeValue, Account> visitor) {
    Key table = Table.VALUES.key();
    rows.forEach(
        table,
        (key, row) ->
            ValueInfo.fromBytes(row)
                .payers()
                .forEach(it ->
                    visitor.accept(LargeValue.named(key.endingAfter(table, 0)).orElseThrow(), it)));
  }

  // ---- changing

  /** Stores a piece from a caller or a worker. */
  public void upload(LargeValue.Piece piece, Account payer) {
    update(
        piece.value(),
        info -> {
          store(piece, info);
          info.keptUntil = now.getAsLong() + UPLOAD_MILLIS;
          info.uploader = Optional.of(payer).filter(any -> info.users.isEmpty());
        });
  }

  /** Stores a piece from a ledger, whose value a task will use at once. */
  public void add(LargeValue.Piece piece) {
    update(piece.value(), info -> store(piece, info));
  }

  private void store(LargeValue.Piece piece, ValueInfo info) {
    long bit = 1L << piece.index();
    if ((info.pieces & bit) == 0) {
      info.pieces |= bit;
      rows.add(pieceKey(piece.value(), piece.index()), piece.data());
    }
  }

  /** Counts more uses of a value, or fewer. */
  public void use(LargeValue value, Account account, int more) {
    update(
        value,
        info -> {
          int count = info.users.getOrDefault(account, 0) + more;
          info.users.compute(account, (any, old) -> count > 0 ? count : null);
          if (more > 0 && info.uploader.isPresent()) {
            info.uploader = Optional.empty();
            info.keptUntil = Math.min(info.keptUntil, now.getAsLong() + REUSE_MILLIS);
          }
        });
  }

  /** Deletes a value, unless it was used or uploaded again meanwhile. */
  public boolean drop(LargeValue value) {
    Optional<ValueInfo> unused =
        find(value).filter(it -> it.users.isEmpty() && it.keptUntil <= now.getAsLong());
    if (unused.isPresent()) {
      unlist(value, unused.get());
      rows.delete(keyOf(value));
      IntStream.range(0, value.pieces()).forEach(it -> rows.delete(pieceKey(value, it)));
    }
    return unused.isPresent();
  }

  private void update(LargeValue value, Consumer<ValueInfo> change) {
    Optional<ValueInfo> before = find(value);
    before.ifPresent(it -> unlist(value, it));
    ValueInfo info = before.orElseGet(ValueInfo::new);
    change.accept(info);
    info.payers().forEach(it -> space.add(it, value.length()));
    if (info.users.isEmpty()) {
      rows.add(endKey(value, info), Bytes.EMPTY);
    }
    rows.put(keyOf(value), info.toBytes());
    mayHaveRows = true;
  }

  private void unlist(LargeValue value, ValueInfo info) {
    info.payers().forEach(it -> space.add(it, -value.length()));
    if (info.users.isEmpty()) {
      rows.delete(endKey(value, info));
    }
  }

  /** Takes a value over from another ledger, for a restore. */
  public void copy(LargeValue value, LargeValues source) {
    if (!isWhole(value) && source.isWhole(value)) {
      for (int i = 0; i < value.pieces(); i++) {
        add(new LargeValue.Piece(value, i, source.piece(value, i).get().orElseThrow()));
      }
    }
  }
}
