package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.values.Account;
import dev.mesh.protocols.tasks.values.LargeValues;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The {@link Letter}s of a ledger. A letter to another ledger is stored under the next number for
 * that ledger until it is confirmed; the receiver applies each number once, in order. A letter to
 * this ledger itself takes effect at the end of the entry. From level 2 on, an entry applies one
 * lot of them, and the rest is stored in the same way for the next entries.
 *
 * <p>The pieces of a large value go in front of the first unconfirmed letter that refers to it.
 * They are stored without their data.
 */
public final class Mail {
  private static final Key NUMBERS = Table.COUNTERS.key().plus("mail");

  private static final Key WINDOWS = Table.COUNTERS.key().plus("windows");

  /** The numbers of the latest letters between this ledger and another. */
  private static final class Numbers {
    long sent;
    long confirmed;
    long received;

    /** The size of the news since the other ledger has last confirmed all news. */
    long newsBytes;

    long lastNews;
  }

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final LargeValues values;
  private final SortedMap<Integer, Numbers> others = new TreeMap<>();
  private final Deque<Letter> toSelf = new ArrayDeque<>();

  public Mail(BufferedRows rows, CurrentEntry entry, LargeValues values) {
    this.rows = rows;
    this.values = values;
    this.entry = entry;
    for (BinaryReader in = new BinaryReader(rows.get(NUMBERS).orElse(Bytes.EMPTY));
        in.hasMore(); ) {
      Numbers numbers = with(in.u8());
      numbers.sent = in.i64();
      numbers.confirmed = in.i64();
      numbers.received = in.i64();
    }
    for (BinaryReader in = new BinaryReader(rows.get(WINDOWS).orElse(Bytes.EMPTY));
        in.hasMore(); ) {
      Numbers numbers = with(in.u8());
      numbers.newsBytes = in.i64();
      numbers.lastNews = in.i64();
    }
  }

  private Numbers with(int ledger) {
    return others.computeIfAbsent(ledger, any -> new Numbers());
  }

  private static Key keyOf(int ledger, long number) {
    return Table.OUTBOX.key().plus(ledger).plus(number);
  }

  /** Returns the ledgers that have not confirmed all letters. */
  public List<Integer> addressees() {
    return others.isEmpty()
        ? List.of()
        : others.keySet().stream()
            .filter(it -> it != entry.ledger().number() && hasUnconfirmed(it))
            .toList();
  }

  private boolean hasUnconfirmed(int ledger) {
    Numbers numbers = others.get(ledger);
    return numbers != null && numbers.sent > numbers.confirmed;
  }

  /** Returns whether letters to this ledger itself wait for a later entry. */
  public boolean hasWorkLeft() {
    return hasUnconfirmed(entry.ledger().number());
  }

  private Letter read(int ledger, long number) {
    return Letter.readFrom(new BinaryReader(rows.get(keyOf(ledger, number)).orElseThrow()));
  }

  /** Returns the first unconfirmed letters with numbers above {@code after}, at least one. */
  public Letter.Batch unconfirmed(int ledger, long after, int maxBytes) {
    long first = Math.max(after, with(ledger).confirmed) + 1;
    List<Letter> letters = new ArrayList<>();
    int bytes = 0;
    for (long number = first; number <= with(ledger).sent; number++) {
      Letter next = withData(read(ledger, number));
      bytes += next.bytes();
      if (bytes > maxBytes && !letters.isEmpty()) {
        break;
      }
      letters.add(next);
    }
    return new Letter.Batch(entry.ledger().number(), first, letters);
  }

  /** Visits all stored letters, those for each ledger in their order. */
  public void forEach(Consumer<Letter> visitor) {
    rows.forEach(
        Table.OUTBOX.key(), (key, row) -> visitor.accept(Letter.readFrom(new BinaryReader(row))));
  }

  /** Returns the number of the last letter of another ledger that has taken effect here. */
  public long lastReceived(int ledger) {
    return others.containsKey(ledger) ? with(ledger).received : 0;
  }

  public void send(int ledger, Letter letter) {
    if (ledger == entry.ledger().number()) {
      toSelf.add(letter);
    } else {
      write(ledger, letter);
    }
  }

  private Letter withData(Letter letter) {
    if (!(letter instanceof Letter.Piece it)) {
      return letter;
    }
    LargeValue value = it.piece().value();
    int index = it.piece().index();
    return new Letter.Piece(
        new LargeValue.Piece(value, index, values.piece(value, index).get().orElseThrow()));
  }

  /** Keeps a value for a letter, and sends it ahead unless it is on its way already. */
  private void pin(int ledger, LargeValue value) {
    values.use(value, Account.toLedger(ledger), 1);
    if (ledger != entry.ledger().number() && values.users(value, Account.toLedger(ledger)) == 1) {
      for (int i = 0; i < value.pieces(); i++) {
        write(ledger, new Letter.Piece(new LargeValue.Piece(value, i, Bytes.EMPTY)));
      }
      entry.charge((long) value.pieces() * Letter.MAX_BYTES);
    }
  }

  private void unpin(int ledger, LargeValue value) {
    values.use(value, Account.toLedger(ledger), -1);
    if (ledger != entry.ledger().number() && values.users(value, Account.toLedger(ledger)) == 0) {
      write(ledger, new Letter.Unpin(value));
    }
  }

  /** Stores a piece from another ledger, and keeps its value until that ledger lets go of it. */
  public void receivePiece(int from, LargeValue.Piece piece) {
    entry.charge(piece.data().length());
    values.add(piece);
    if (piece.index() == 0) {
      values.use(piece.value(), Account.fromLedger(from), 1);
    }
  }

  private void write(int ledger, Letter letter) {
    letter.largeValue().filter(values::isWhole).ifPresent(it -> pin(ledger, it));
    BinaryWriter out = new BinaryWriter(64);
    letter.writeTo(out);
    rows.add(keyOf(ledger, ++with(ledger).sent), out.done());
  }

  /**
   * Sends the news of an end to another ledger, unless that ledger has yet to confirm {@code
   * windowBytes} of news. So a result with a million successors is never on the disk many times.
   */
  public boolean sendNews(int ledger, Letter letter, long windowBytes) {
    Numbers numbers = with(ledger);
    long underWay = numbers.confirmed < numbers.lastNews ? numbers.newsBytes : 0;
    if (underWay >= windowBytes) {
      return false;
    }
    write(ledger, letter);
    numbers.newsBytes = underWay + letter.bytes();
    numbers.lastNews = numbers.sent;
    return true;
  }

  /** Passes on the letters to this ledger itself, and those that they cause. */
  public void drain(Consumer<Letter> receiver) {
    int self = entry.ledger().number();
    while (mayGoOn() && hasWorkLeft()) {
      Letter oldest = read(self, with(self).confirmed + 1);
      confirm(self, with(self).confirmed + 1);
      receiver.accept(oldest);
    }
    while (mayGoOn() && !toSelf.isEmpty()) {
      receiver.accept(toSelf.remove());
    }
    while (!toSelf.isEmpty()) {
      write(self, toSelf.remove());
    }
  }

  private boolean mayGoOn() {
    return !entry.has(Behaviour.WORK_IN_LOTS) || entry.hasRoomInLot();
  }

  /** Passes on the letters of a batch that are next in order, and at least one of them. */
  public void receive(Letter.Batch batch, Consumer<Letter> receiver) {
    Numbers numbers = with(batch.from());
    long before = numbers.received;
    for (int i = 0; i < batch.letters().size(); i++) {
      if (batch.first() + i == numbers.received + 1 && (numbers.received == before || mayGoOn())) {
        numbers.received++;
        receiver.accept(batch.letters().get(i));
      }
    }
  }

  public void confirm(int ledger, long lastLetter) {
    Numbers numbers = with(ledger);
    while (numbers.confirmed < Math.min(lastLetter, numbers.sent)) {
      if (values.mayHaveAny()) {
        read(ledger, numbers.confirmed + 1)
            .largeValue()
            .filter(values::isWhole)
            .ifPresent(it -> unpin(ledger, it));
      }
      rows.delete(keyOf(ledger, ++numbers.confirmed));
    }
  }

  public void store() {
    while (!toSelf.isEmpty()) { // of a restore, which has no entries
      write(entry.ledger().number(), toSelf.remove());
    }
    BinaryWriter out = new BinaryWriter(32 * others.size());
    others.forEach((ledger, it) -> out.u8(ledger).i64(it.sent).i64(it.confirmed).i64(it.received));
    rows.put(NUMBERS, out.done());
    if (others.values().stream().anyMatch(it -> it.lastNews > 0)) {
      BinaryWriter windows = new BinaryWriter(32 * others.size());
      others.forEach((ledger, it) -> windows.u8(ledger).i64(it.newsBytes).i64(it.lastNews));
      rows.put(WINDOWS, windows.done());
    }
  }
}
