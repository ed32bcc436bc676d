package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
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
 * this ledger itself takes effect at the end of the entry.
 */
public final class Mail {
  private static final Key NUMBERS = Table.COUNTERS.key().plus("mail");

  /** The numbers of the latest letters between this ledger and another. */
  private static final class Numbers {
    long sent;
    long confirmed;
    long received;
  }

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final SortedMap<Integer, Numbers> others = new TreeMap<>();
  private final Deque<Letter> toSelf = new ArrayDeque<>();

  Mail(BufferedRows rows, CurrentEntry entry) {
    this.rows = rows;
    this.entry = entry;
    for (BinaryReader in = new BinaryReader(rows.get(NUMBERS).orElse(Bytes.EMPTY));
        in.hasMore(); ) {
      Numbers numbers = with(in.u8());
      numbers.sent = in.i64();
      numbers.confirmed = in.i64();
      numbers.received = in.i64();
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
        : others.keySet().stream().filter(it -> with(it).sent > with(it).confirmed).toList();
  }

  /** Returns the first unconfirmed letters with numbers above {@code after}, at least one. */
  public Letter.Batch unconfirmed(int ledger, long after, int maxBytes) {
    long first = Math.max(after, with(ledger).confirmed) + 1;
    List<Letter> letters = new ArrayList<>();
    int bytes = 0;
    for (long number = first; number <= with(ledger).sent; number++) {
      Letter next =
          Letter.readFrom(new BinaryReader(rows.get(keyOf(ledger, number)).orElseThrow()));
      bytes += next.bytes();
      if (bytes > maxBytes && !letters.isEmpty()) {
        break;
      }
      letters.add(next);
    }
    return new Letter.Batch(entry.ledger.number(), first, letters);
  }

  /** Returns the number of the last letter of another ledger that has taken effect here. */
  public long lastReceived(int ledger) {
    return others.containsKey(ledger) ? with(ledger).received : 0;
  }

  void send(int ledger, Letter letter) {
    if (ledger == entry.ledger.number()) {
      toSelf.add(letter);
    } else {
      BinaryWriter out = new BinaryWriter(64);
      letter.writeTo(out);
      rows.add(keyOf(ledger, ++with(ledger).sent), out.done());
    }
  }

  /** Passes on the letters to this ledger itself, and those that they cause. */
  void drain(Consumer<Letter> receiver) {
    while (!toSelf.isEmpty()) {
      receiver.accept(toSelf.remove());
    }
  }

  /** Passes on the letters of a batch that are next in order. */
  void receive(Letter.Batch batch, Consumer<Letter> receiver) {
    Numbers numbers = with(batch.from());
    for (int i = 0; i < batch.letters().size(); i++) {
      if (batch.first() + i == numbers.received + 1) {
        numbers.received++;
        receiver.accept(batch.letters().get(i));
      }
    }
  }

  void confirm(int ledger, long lastLetter) {
    Numbers numbers = with(ledger);
    while (numbers.confirmed < Math.min(lastLetter, numbers.sent)) {
      rows.delete(keyOf(ledger, ++numbers.confirmed));
    }
  }

  void store() {
    BinaryWriter out = new BinaryWriter(32 * others.size());
    others.forEach((ledger, it) -> out.u8(ledger).i64(it.sent).i64(it.confirmed).i64(it.received));
    rows.put(NUMBERS, out.done());
  }
}
